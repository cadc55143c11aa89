//! Population statistics, with disclosure control for callers who cannot list the persons counted.

pub(crate) mod monthly;

use std::cmp::Reverse;

use banyan_domain::law::policy::{Action, Resource, decide};
use banyan_domain::statistics::{AGE_GROUP_YEARS, AGE_GROUPS, FIRST_YEAR, Figures, Report};
use banyan_domain::values::{FaultReason, reasons};
use banyan_domain::{Actor, AreaCode, CalendarDate, FeatureLevel, Timestamp, UnitsOn, View};
use banyan_wire::v1::{self, ErrorDetail, GetStatisticsRequest, GetStatisticsResponse};

use crate::cluster::upgrade::check_enabled;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const ROUNDED_TO: u32 = 10;

/// The rule for small counts in every operation: a count is exact for a caller who may list the
/// persons counted.
#[derive(Clone, Copy)]
pub(crate) struct Precision {
    exact: bool,
}

impl Precision {
    /// For counts of an area or, with `None`, of the country.
    pub(crate) fn of(units: UnitsOn<'_>, actor: &Actor, area: Option<AreaCode>) -> Self {
        let scope = area.map_or(Resource::Scope(None), Resource::Residents);
        Self {
            exact: decide(units, actor, Action::ScanPersons, &scope).is_ok(),
        }
    }

    /// Suppression alone would leave a small count as the difference between a total and its other
    /// parts, so every count is rounded. Zero is suppressed like any other small count.
    pub(crate) fn publish(self, count: u64) -> Option<u64> {
        let step = u64::from(ROUNDED_TO);
        if self.exact {
            Some(count)
        } else {
            (count >= step).then(|| count - count % step)
        }
    }

    pub(crate) const fn rounded_to(self) -> u32 {
        if self.exact { 0 } else { ROUNDED_TO }
    }
}

/// Returns no personal data, so no access record is written.
pub(crate) async fn get_statistics(
    service: &Service,
    context: &CallContext,
    request: &GetStatisticsRequest,
) -> Result<GetStatisticsResponse, ErrorDetail> {
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    check_enabled(
        reading.read(View::features)?.level,
        FeatureLevel::RELEASE_0_2,
    )?;
    let now = CalendarDate::in_viet_nam(Timestamp(service.clock.now_ms()));
    // A registry has no date before its first command.
    let today = if reading.as_of().commit_time_ms > 0 {
        reading.day()
    } else {
        now
    };
    let mut faults = Faults::default();
    let area = faults
        .take("unit", unit_in_force(reading.units()?, &request.unit))
        .flatten();
    let year = faults
        .take("year", year(request.year, today.max(now).year()))
        .flatten();
    let year = faults.none(year.unwrap_or(today.year()))?;
    let precision = Precision::of(reading.units()?, context.actor(), area);
    let sum = || {
        let report = reading.read(|view| view.statistics(area, year, today))?;
        let publisher = Publisher {
            units: reading.units()?,
            precision,
        };
        Ok(publisher.tables(area, &report))
    };
    let tables = service.read_apart(context, sum).await?;
    Ok(GetStatisticsResponse {
        year: year.into(),
        current_year: today.year().into(),
        as_of: Some(service.close_reading(reading)?),
        ..tables
    })
}

/// A former unit is refused: it would overlap the units in force and allow more subtractions.
pub(crate) fn unit_in_force(
    units: UnitsOn<'_>,
    code: &str,
) -> Result<Option<AreaCode>, FaultReason> {
    if code.is_empty() {
        return Ok(None);
    }
    let unit = AreaCode::parse(code)?;
    match units.today(unit) {
        Some(today) if today == unit => Ok(Some(unit)),
        Some(today) => Err(reasons::UNIT_MERGED.with(&[&unit, &today])),
        None => Err(reasons::UNIT_UNKNOWN.with(&[&unit])),
    }
}

fn year(asked: u32, last: u16) -> Result<Option<u16>, FaultReason> {
    match u16::try_from(asked) {
        Ok(0) => Ok(None),
        Ok(year) if (FIRST_YEAR..=last).contains(&year) => Ok(Some(year)),
        _ => Err(reasons::REPORT_YEAR.with(&[&FIRST_YEAR, &last, &asked])),
    }
}

/// Converts a report for one caller. Which rows appear, and their order, depend only on published
/// counts.
struct Publisher<'a> {
    units: UnitsOn<'a>,
    precision: Precision,
}

impl Publisher<'_> {
    fn count(&self, count: i64) -> Option<u64> {
        self.precision.publish(u64::try_from(count).unwrap_or(0))
    }

    fn name(&self, unit: AreaCode) -> String {
        self.units.name(unit).unwrap_or_default().to_owned()
    }

    fn tables(&self, area: Option<AreaCode>, report: &Report) -> GetStatisticsResponse {
        let mut parts = Vec::from_iter(report.parts.iter().map(|(unit, it)| self.row(*unit, it)));
        // The first row is the remainder. Without subunits it only repeats the total.
        match parts.len() {
            0 | 1 => parts.clear(),
            _ => parts.rotate_left(1),
        }
        let width = u32::from(AGE_GROUP_YEARS);
        let ages = (0..)
            .zip(report.ages)
            .map(|(group, [male, female])| v1::AgeGroup {
                from_age: group * width,
                to_age: (group + 1 < AGE_GROUPS as u32).then_some((group + 1) * width - 1),
                male: self.count(male),
                female: self.count(female),
            });
        let mut flows = Vec::from_iter(report.flows.iter().filter_map(|(&(from, to), &moves)| {
            Some(v1::MigrationFlow {
                moves: self.count(moves)?,
                origin: from.to_string(),
                origin_name: self.name(from),
                destination: to.to_string(),
                destination_name: self.name(to),
            })
        }));
        flows.sort_by_key(|flow| Reverse(flow.moves));
        let above = std::iter::successors(area, |unit| self.units.above(*unit)).skip(1);
        let mut parents = Vec::from_iter(above.filter_map(|it| crate::units::told(self.units, it)));
        parents.reverse();
        GetStatisticsResponse {
            total: Some(self.row(area, &report.total)),
            parts,
            ages: ages.collect(),
            flows,
            rounded_to: self.precision.rounded_to(),
            parents,
            ..GetStatisticsResponse::default()
        }
    }

    fn row(&self, unit: Option<AreaCode>, figures: &Figures) -> v1::UnitFigures {
        v1::UnitFigures {
            unit: unit.map(|unit| unit.to_string()).unwrap_or_default(),
            name: unit.map(|unit| self.name(unit)).unwrap_or_default(),
            population: self.count(figures.population),
            male: self.count(figures.male),
            female: self.count(figures.female),
            births: self.count(figures.births),
            deaths: self.count(figures.deaths),
            moved_in: self.count(figures.moved_in),
            moved_out: self.count(figures.moved_out),
            card_age: self.count(figures.card_age),
            card_holders: self.count(figures.card_holders),
            incomplete: self.count(figures.incomplete),
            with_findings: self.count(figures.with_findings),
            open_duplicates: self.count(figures.open_duplicates),
        }
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::Units;

    use super::*;

    /// Two provinces, each with as many men and arrivals as residents.
    fn published(counts: [i64; 2]) -> GetStatisticsResponse {
        let [one, other] = ["01", "40"].map(|code| AreaCode::parse(code).unwrap());
        let figures = |count| Figures {
            population: count,
            male: count,
            moved_in: count,
            ..Figures::default()
        };
        let mut report = Report {
            total: figures(counts[0] + counts[1]),
            ..Report::default()
        };
        report.parts.insert(None, Figures::default());
        for (at, ends) in [(one, other), (other, one)].into_iter().enumerate() {
            report.parts.insert(Some(ends.1), figures(counts[at]));
            report
                .flows
                .extend((counts[at] > 0).then_some((ends, counts[at])));
            report.ages[at][0] = counts[at];
        }
        Publisher {
            units: Units::first_list(),
            precision: Precision { exact: false },
        }
        .tables(None, &report)
    }

    #[test]
    fn a_total_and_the_other_part_leave_at_least_nine_values_for_a_small_count() {
        let responses = Vec::from_iter(
            (0..10).map(|small| Vec::from_iter((0..40).map(|other| published([small, other])))),
        );
        for response in responses.iter().flatten() {
            assert!(
                responses
                    .iter()
                    .filter(|all| all.contains(response))
                    .count()
                    >= 9
            );
        }
    }

    #[test]
    fn the_order_of_flows_reveals_nothing_that_rounding_hides() {
        assert_eq!(published([21, 27]), published([27, 21]));
        assert_eq!(published([21, 27]).flows[1].moves, 20);
    }
}
