//! Population statistics as JSON and CSV. Ratios are derived here, from the published counts.

use schemars::JsonSchema;
use serde::Serialize;

use super::AsOf;
use crate::{csv, v1};

/// The figures of a unit and its subunits. A null count is suppressed.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Statistics {
    /// The year of births, deaths and moves.
    pub year: u32,
    /// Counts are rounded down to a multiple of this; null if they are exact.
    pub rounded_to: Option<u32>,
    pub total: Figures,
    /// A suppressed count is null.
    pub parts: Vec<Figures>,
    pub ages: Vec<AgeGroup>,
    pub flows: Vec<Flow>,
    as_of: Option<AsOf>,
}

/// A table that can be exported as CSV.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Table {
    Units,
    Ages,
    Flows,
}

impl std::str::FromStr for Table {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        match name {
            "units" => Ok(Self::Units),
            "ages" => Ok(Self::Ages),
            "flows" => Ok(Self::Flows),
            _ => Err("must be units, ages or flows"),
        }
    }
}

impl Statistics {
    pub fn of(response: &v1::GetStatisticsResponse) -> Self {
        Self {
            year: response.year,
            rounded_to: (response.rounded_to > 0).then_some(response.rounded_to),
            total: response.total.clone().unwrap_or_default().into(),
            parts: response.parts.iter().cloned().map(Figures::from).collect(),
            ages: response.ages.iter().copied().map(AgeGroup::from).collect(),
            flows: response.flows.iter().cloned().map(Flow::from).collect(),
            as_of: response.as_of.as_ref().map(AsOf::of),
        }
    }

    /// Drops the ratios that rounding of their divisor could change by more than a twentieth.
    pub fn drop_coarse_ratios(&mut self) {
        for figures in self.parts.iter_mut().chain([&mut self.total]) {
            figures.drop_coarse_ratios(self.rounded_to);
        }
    }

    /// One table with a header line and no coarse ratios. The first row of `Units` is the total.
    pub fn csv(&self, table: Table) -> String {
        let units = [&self.total].into_iter().chain(&self.parts);
        let cells = |figures: &Figures| {
            let mut figures = figures.clone();
            figures.drop_coarse_ratios(self.rounded_to);
            figures.cells()
        };
        let (header, rows): (_, Vec<_>) = match table {
            Table::Units => (Figures::HEADER, units.map(cells).collect()),
            Table::Ages => (
                AgeGroup::HEADER,
                self.ages.iter().map(AgeGroup::cells).collect(),
            ),
            Table::Flows => (Flow::HEADER, self.flows.iter().map(Flow::cells).collect()),
        };
        let mut text = format!("{header}rounded_to\n");
        for mut row in rows {
            row.push(self.rounded_to.text());
            text += &csv::line(&row);
        }
        text
    }
}

/// Declares a row once for JSON and CSV: the fields of its message, then derived percentages.
macro_rules! row {
    (
        $name:ident from $message:ident { $($field:ident: $type:ty),+ }
        $($ratio:ident = $part:ident / $whole:ident),*
    ) => {
        #[derive(Debug, Clone, Serialize, JsonSchema)]
        pub struct $name {
            $(pub $field: $type,)+
            $(pub $ratio: Option<f64>,)*
        }

        impl From<v1::$message> for $name {
            fn from(it: v1::$message) -> Self {
                Self { $($field: it.$field,)+ $($ratio: per_hundred(it.$part, it.$whole),)* }
            }
        }

        impl $name {
            const HEADER: &str = concat!($(stringify!($field), ",",)+ $(stringify!($ratio), ",",)*);

            fn cells(&self) -> Vec<String> {
                vec![$(self.$field.text(),)+ $(self.$ratio.text(),)*]
            }
        }
    };
}

type Count = Option<u64>;

row! {
    Figures from UnitFigures {
        unit: String, name: String, population: Count, male: Count, female: Count,
        births: Count, deaths: Count, moved_in: Count, moved_out: Count,
        card_age: Count, card_holders: Count,
        incomplete: Count, with_findings: Count, open_duplicates: Count
    }
    sex_ratio = male / female,
    card_coverage = card_holders / card_age,
    incomplete_share = incomplete / population
}
row! { AgeGroup from AgeGroup { from_age: u32, to_age: Option<u32>, male: Count, female: Count } }
row! {
    Flow from MigrationFlow {
        origin: String, origin_name: String, destination: String, destination_name: String,
        moves: u64
    }
}

row! {
    MonthlyFigures from MonthlyFigures {
        unit: String, name: String, opening: i64, births: i64, deaths: i64, moved_in: i64,
        moved_out: i64, closing: i64
    }
}

/// A month's changes to the population of a unit and its subunits.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MonthlyReport {
    pub total: MonthlyFigures,
    pub parts: Vec<MonthlyFigures>,
    as_of: Option<AsOf>,
}

impl MonthlyReport {
    pub fn of(response: &v1::GetMonthlyReportResponse) -> Self {
        Self {
            total: response.total.clone().unwrap_or_default().into(),
            parts: response
                .parts
                .iter()
                .cloned()
                .map(MonthlyFigures::from)
                .collect(),
            as_of: response.as_of.as_ref().map(AsOf::of),
        }
    }

    /// The header, a row for each subunit, and the total.
    pub fn rows(&self) -> Vec<Vec<String>> {
        let header = MonthlyFigures::HEADER
            .split_terminator(',')
            .map(str::to_owned)
            .collect();
        let rows = self
            .parts
            .iter()
            .chain([&self.total])
            .map(MonthlyFigures::cells);
        [header].into_iter().chain(rows).collect()
    }
}

impl Figures {
    fn drop_coarse_ratios(&mut self, rounded_to: Option<u32>) {
        let least = u64::from(rounded_to.unwrap_or(0)) * 20;
        for (ratio, whole) in [
            (&mut self.sex_ratio, self.female),
            (&mut self.card_coverage, self.card_age),
            (&mut self.incomplete_share, self.population),
        ] {
            *ratio = ratio.filter(|_| whole >= Some(least));
        }
    }

    /// Whether this is the row of addresses in no subunit, and it has nothing to show.
    pub fn is_empty_remainder(&self) -> bool {
        let counts = [
            self.population,
            self.births,
            self.deaths,
            self.moved_in,
            self.moved_out,
        ];
        self.unit.is_empty() && counts.into_iter().flatten().all(|count| count == 0)
    }
}

impl AgeGroup {
    /// For example `20–24` or `85+`.
    pub fn label(&self) -> String {
        match self.to_age {
            Some(to) => format!("{}–{to}", self.from_age),
            None => format!("{}+", self.from_age),
        }
    }
}

/// Rounds to one decimal place.
fn per_hundred(part: Count, whole: Count) -> Option<f64> {
    let whole = whole.filter(|whole| *whole > 0)?;
    Some((part? as f64 * 1000.0 / whole as f64).round() / 10.0)
}

trait CsvCell {
    fn text(&self) -> String;
}

impl<T: ToString> CsvCell for Option<T> {
    fn text(&self) -> String {
        self.as_ref().map(T::to_string).unwrap_or_default()
    }
}

macro_rules! plain_cells {
    ($($type:ty),+) => {$(
        impl CsvCell for $type {
            fn text(&self) -> String {
                self.to_string()
            }
        }
    )+};
}
plain_cells!(String, u32, u64, i64);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_omits_ratios_of_small_rounded_counts() {
        for (rounded_to, female, is_shown) in [(10, 20, false), (10, 200, true), (0, 20, true)] {
            let statistics = Statistics::of(&v1::GetStatisticsResponse {
                rounded_to,
                total: Some(v1::UnitFigures {
                    male: Some(female / 2 * 3),
                    female: Some(female),
                    ..Default::default()
                }),
                ..Default::default()
            });
            assert_eq!(statistics.csv(Table::Units).contains(",150,"), is_shown);
        }
    }
}
