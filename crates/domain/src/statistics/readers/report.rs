//! Sums stored rows into the figures of a unit and its subunits.

use std::collections::BTreeMap;

use crate::indexes::Measure;
use crate::statistics::{Cell, Counts, Period, RowKey, Scope};
use crate::units::Area;
use crate::{AreaCode, Locality, ProvinceCode, Sex, UnitsOn, ViewFault};

/// The width of an age group.
pub const AGE_GROUP_YEARS: u16 = 5;
/// The number of age groups. The last is 85 and over.
pub const AGE_GROUPS: usize = 18;
/// The age from which a card is compulsory (Law 26/2023/QH15 Art. 19).
const CARD_AGE: u16 = 14;

/// The figures of one unit.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[expect(missing_docs, reason = "docs/guides/statistics.md defines the figures")]
pub struct Figures {
    pub population: i64,
    pub male: i64,
    pub female: i64,
    pub births: i64,
    pub deaths: i64,
    pub moved_in: i64,
    pub moved_out: i64,
    pub card_age: i64,
    pub card_holders: i64,
    pub incomplete: i64,
    pub with_findings: i64,
    pub open_duplicates: i64,
    /// The movements of each month of the year, in the order of [`Movement::ALL`](crate::statistics::Movement::ALL).
    pub months: [[i64; 4]; 12],
}

/// The exact statistics of a unit or of the country.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Report {
    /// The whole unit.
    pub total: Figures,
    /// Each direct subunit in force, and under `None` the addresses that lie in none of them.
    pub parts: BTreeMap<Option<AreaCode>, Figures>,
    /// Male and female residents by age group.
    pub ages: [[i64; 2]; AGE_GROUPS],
    /// Moves into and out of the unit, by province of origin and of destination.
    pub flows: BTreeMap<(AreaCode, AreaCode), i64>,
}

impl Report {
    /// Sums the report of `area`, with the ages reached in `this_year`. `localities` lists all
    /// that have rows, and `rows` reads a scope's cohorts and one year's events.
    ///
    /// The country is summed from the provinces' rows. A locality is then read only if it lies
    /// outside the province that it names, for example after a reform moved its ward.
    ///
    /// # Errors
    /// Those of `rows`.
    pub fn sum(
        units: UnitsOn<'_>,
        area: Option<AreaCode>,
        this_year: u16,
        localities: impl IntoIterator<Item = Locality>,
        rows: impl Fn(Scope) -> Result<Vec<(RowKey, Counts)>, ViewFault>,
    ) -> Result<Self, ViewFault> {
        let parts = Area::new(units, area).parts();
        let parts = parts.map(Some).chain([None]);
        let mut sum = Sum {
            units,
            area,
            this_year,
            report: Self {
                parts: parts.map(|part| (part, Figures::default())).collect(),
                ..Self::default()
            },
        };
        let mut provinces = BTreeMap::new();
        for locality in localities {
            if area.is_some_and(|area| !locality.lies_in(units, area)) {
                continue;
            }
            let (scope, part) = (Scope::Locality(locality), locality.part_of(units, area));
            if area.is_some() {
                sum.add(part, &rows(scope)?, 1);
                continue;
            }
            let named = *provinces
                .entry(scope.province())
                .or_insert_with_key(|it| sum.today(*it));
            if named != part {
                let rows = rows(scope)?;
                sum.add(named, &rows, -1);
                sum.add(part, &rows, 1);
            }
        }
        for (province, part) in provinces {
            sum.add(part, &rows(Scope::Province(province))?, 1);
        }
        Ok(sum.report)
    }
}

struct Sum<'a> {
    units: UnitsOn<'a>,
    area: Option<AreaCode>,
    this_year: u16,
    report: Report,
}

impl Sum<'_> {
    fn today(&self, province: Option<ProvinceCode>) -> Option<AreaCode> {
        self.units.today(AreaCode::Province(province?))
    }

    fn add(&mut self, part: Option<AreaCode>, rows: &[(RowKey, Counts)], sign: i64) {
        let mut figures = self.report.parts.remove(&part).unwrap_or_default();
        for (RowKey(scope, Period::Cohort(year) | Period::Events(year)), counts) in rows {
            let oldest = self.this_year.saturating_sub(*year);
            for &(cell, count) in counts {
                let count = sign * i64::from(count);
                match cell {
                    Cell::Residents(offset, sex @ (Sex::Male | Sex::Female)) => {
                        let group = oldest.saturating_sub(offset.into()) / AGE_GROUP_YEARS;
                        let group = usize::from(group).min(AGE_GROUPS - 1);
                        self.report.ages[group][usize::from(sex == Sex::Female)] += count;
                    }
                    Cell::MovedIn(other) | Cell::MovedOut(other) => {
                        let ends = self.today(scope.province()).zip(self.today(Some(other)));
                        // The two provinces may have merged since.
                        let Some((here, there)) = ends.filter(|(here, there)| here != there) else {
                            continue;
                        };
                        if cell == Cell::MovedIn(other) {
                            *self.report.flows.entry((there, here)).or_default() += count;
                        } else if self.area.is_some() {
                            *self.report.flows.entry((here, there)).or_default() += count;
                        }
                    }
                    _ => {}
                }
                figures.add(cell, oldest, count);
                self.report.total.add(cell, oldest, count);
            }
        }
        self.report.parts.insert(part, figures);
    }
}

impl Figures {
    /// `oldest` is the age of those born in the cohort's first year.
    fn add(&mut self, cell: Cell, oldest: u16, count: i64) {
        let age = |offset: u8| oldest.saturating_sub(offset.into());
        let only_if = |holds: bool| if holds { count } else { 0 };
        match cell {
            Cell::Residents(offset, sex) => {
                self.population += count;
                self.male += only_if(sex == Sex::Male);
                self.female += only_if(sex == Sex::Female);
                self.card_age += only_if(age(offset) >= CARD_AGE);
            }
            Cell::CardHolders(offset, last_age) => {
                self.card_holders += only_if((CARD_AGE..=last_age.into()).contains(&age(offset)));
            }
            Cell::Quality(measure) => {
                self.incomplete += only_if(measure == Measure::INCOMPLETE);
                self.with_findings += only_if(measure == Measure::WITH_FINDINGS);
                self.open_duplicates += only_if(measure == Measure::OPEN_DUPLICATE);
            }
            Cell::Births => self.births += count,
            Cell::Deaths => self.deaths += count,
            Cell::MovedIn(_) => self.moved_in += count,
            Cell::MovedOut(_) => self.moved_out += count,
            Cell::Monthly(month, movement) => {
                if let Some(month) = self.months.get_mut(usize::from(month).wrapping_sub(1)) {
                    month[movement as usize - 1] += count;
                }
            }
        }
    }
}
