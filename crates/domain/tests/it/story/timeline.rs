//! Blocks that read the past instead of submitting a command.
//!
//! ```text
//! given: the counts of YEAR                  each locality's residents today and events of the year
//! given: person N on DATE...                 the name and ward that were true on each date
//! ```

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::statistics::{Cell, Census, Period, RowKey, Scope};
use banyan_domain::{
    CalendarDate, Domicile, Locality, MemoryView, PersonId, View as _, WardCode, true_on,
};

pub(super) fn read(view: &MemoryView, words: &str) -> Option<String> {
    let lines = match &Vec::from_iter(words.split(' '))[..] {
        ["the", "counts", "of", year] => counts(view, year.parse().unwrap()),
        ["person", id, "on", days @ ..] => {
            let versions = Vec::from_iter(view.history(PersonId(id.parse().unwrap())).cloned());
            Vec::from_iter(days.iter().map(|day| {
                let data = true_on(&versions, CalendarDate::parse(day).unwrap())
                    .unwrap()
                    .data;
                format!(
                    "{day}: {}, {}",
                    data.name.full(),
                    ward(&data.permanent_residence.ward)
                )
            }))
        }
        _ => return None,
    };
    Some(lines.join("\n"))
}

fn ward(code: &Option<WardCode>) -> &str {
    code.as_ref().map_or("no ward", WardCode::as_str)
}

fn counts(view: &MemoryView, year: u16) -> Vec<String> {
    assert_equals_recount(view);
    let localities = view.versions().map(|it| Domicile::of(&it.data).locality);
    let mut lines = Vec::new();
    for locality in BTreeSet::from_iter(localities.chain([Locality::default()])) {
        let residents = view.residents(&locality).unwrap();
        let listed = view.domiciles().filter(|it| it.0.locality == locality);
        assert_eq!(listed.count(), residents as usize);
        let mut line = format!("{}: {residents} residents", ward(&locality.ward));
        let row = RowKey(Scope::Locality(locality), Period::Events(year));
        for (cell, count) in view.statistics_row(&row).unwrap() {
            line += &match cell {
                Cell::Monthly(month, it) => format!(", {count} {} in month {month}", it.label()),
                Cell::MovedIn(it) => format!(", {count} from {}", it.as_str()),
                Cell::MovedOut(it) => format!(", {count} to {}", it.as_str()),
                _ => format!(", {count} {cell:?}"),
            };
        }
        lines.push(line);
    }
    lines
}

fn assert_equals_recount(view: &MemoryView) {
    let census = Census(view.features().unwrap().level);
    let mut rows = BTreeMap::<RowKey, BTreeMap<Cell, u32>>::new();
    for versions in Vec::from_iter(view.versions()).chunk_by(|one, next| one.person == next.person)
    {
        for fact in census.facts(view, versions).unwrap() {
            for row in fact.rows() {
                *rows.entry(row).or_default().entry(fact.cell).or_default() += 1;
            }
        }
    }
    for (row, counts) in rows {
        assert_eq!(view.statistics_row(&row).unwrap(), Vec::from_iter(counts));
    }
}
