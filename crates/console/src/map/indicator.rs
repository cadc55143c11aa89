//! The figures that the page shows, and how each is written.

use banyan_wire::json::statistics::{Figures, Statistics};

use crate::Page;
use crate::i18n::Language;

/// A message key and the figure that it labels.
pub(super) struct Indicator(pub(super) &'static str, Source);

enum Source {
    Count(fn(&Figures) -> Option<u64>),
    /// A count of events in the selected year.
    Yearly(fn(&Figures) -> Option<u64>),
    Ratio(fn(&Figures) -> Option<f64>),
    Percent(fn(&Figures) -> Option<f64>),
}

pub(super) static INDICATORS: [Indicator; 10] = [
    Indicator("map.population", Source::Count(|it| it.population)),
    Indicator("map.births", Source::Yearly(|it| it.births)),
    Indicator("map.deaths", Source::Yearly(|it| it.deaths)),
    Indicator("map.moved_in", Source::Yearly(|it| it.moved_in)),
    Indicator("map.moved_out", Source::Yearly(|it| it.moved_out)),
    Indicator("map.sex_ratio", Source::Ratio(|it| it.sex_ratio)),
    Indicator("map.card_coverage", Source::Percent(|it| it.card_coverage)),
    Indicator("map.incomplete", Source::Percent(|it| it.incomplete_share)),
    Indicator("map.with_findings", Source::Count(|it| it.with_findings)),
    Indicator(
        "map.open_duplicates",
        Source::Count(|it| it.open_duplicates),
    ),
];

impl Indicator {
    /// Its name in URLs.
    pub(super) fn name(&self) -> &'static str {
        self.0.rsplit('.').next().unwrap_or_default()
    }

    pub(super) fn title(&self, page: &Page, year: u32) -> String {
        match self.1 {
            Source::Yearly(_) => page.tf("map.in_year", &[&page.t(self.0), &year]),
            _ => page.tf("map.today", &[&page.t(self.0)]),
        }
    }

    /// Other figures are known only for today.
    pub(super) fn is_yearly(&self) -> bool {
        matches!(self.1, Source::Yearly(_))
    }

    pub(super) fn value(&self, figures: &Figures) -> Option<f64> {
        match self.1 {
            Source::Count(get) | Source::Yearly(get) => get(figures).map(|it| it as f64),
            Source::Ratio(get) | Source::Percent(get) => get(figures),
        }
    }

    pub(super) fn text(&self, page: &Page, statistics: &Statistics, value: Option<f64>) -> String {
        let text = match (&self.1, value) {
            (Source::Count(_) | Source::Yearly(_), _) => {
                return count(page, statistics, value.map(|it| it as u64));
            }
            (_, None) => return "–".to_owned(),
            (Source::Ratio(_), Some(value)) => format!("{value:.1}"),
            (Source::Percent(_), Some(value)) => format!("{value:.1}%"),
        };
        match page.language {
            Language::English => text,
            Language::Vietnamese => text.replace('.', ","),
        }
    }
}

/// A count, or the bound of a suppressed one.
pub(super) fn count(page: &Page, statistics: &Statistics, count: Option<u64>) -> String {
    match count {
        Some(count) => page.number(count),
        None => format!("<{}", statistics.rounded_to.unwrap_or_default()),
    }
}
