//! Measures the share of new rows that are queried in a country of 100 million.
//!
//! The sample has as many persons as such a country has for one day of the calendar, and its persons
//! of one birth year count as born on one day. Full birth dates so meet their real number of
//! namesakes, and nothing is extrapolated. Dates without a day would meet 365 times those of the
//! sample, so they get only an upper bound. The frequencies of names are the generator's.
#![allow(clippy::print_stdout, reason = "the figures are the result")]

use std::collections::BTreeMap;

use banyan_domain::person::Description;
use banyan_domain::{PersonData, PersonField as Field, Units};
use banyan_import::forms::Format;
use banyan_wire::person::person_data_from_wire;
use banyan_wire::v1::command::Kind;

use super::{rows, written};

const DAYS: u32 = 365;
const COUNTRY: u64 = 100_000_000;

/// What a row states besides name, birth date and sex, and the fields that it lacks. The records
/// state everything.
const KINDS: [(&str, &[Field]); 5] = [
    ("everything", &[]),
    (
        "parents, household",
        &[Field::BirthRegistrationPlace, Field::Spouse],
    ),
    (
        "birthplace, household",
        &[Field::Father, Field::Mother, Field::Spouse],
    ),
    (
        "household",
        &[
            Field::Father,
            Field::Mother,
            Field::Spouse,
            Field::BirthRegistrationPlace,
        ],
    ),
    (
        "nothing",
        &[
            Field::Father,
            Field::Mother,
            Field::Spouse,
            Field::BirthRegistrationPlace,
            Field::Household,
        ],
    ),
];

/// The persons of each name and birth year: those with a day, and those without.
fn groups() -> [Vec<Vec<PersonData>>; 2] {
    let (bytes, _) = written(COUNTRY / u64::from(DAYS), 1, 0.0, Format::Csv);
    let mut groups: [BTreeMap<_, Vec<_>>; 2] = Default::default();
    for row in rows(&bytes, Format::Csv) {
        let Some(Kind::RegisterPerson(form)) = row.content.unwrap().kind else {
            panic!("a form registers a person")
        };
        let data = person_data_from_wire(&form.data.unwrap(), "").unwrap();
        let key = (data.name.full().to_lowercase(), data.birth_date.year());
        let group = groups[usize::from(data.birth_date.day().is_none())].entry(key);
        group.or_default().push(data);
    }
    groups.map(|it| it.into_values().collect())
}

/// For each person as a row, the number of other persons' records that are not ruled out.
fn matches(groups: &[Vec<PersonData>], lacks: &[Field]) -> Vec<usize> {
    let mut counts = Vec::new();
    for group in groups {
        for (at, data) in group.iter().enumerate() {
            let row = Description {
                data,
                inferred: lacks,
            };
            let stays = |(other, data): &(usize, &PersonData)| {
                let record = Description {
                    data,
                    inferred: &[],
                };
                *other != at && !row.rules_out(record, Units::first_list())
            };
            counts.push(group.iter().enumerate().filter(stays).count());
        }
    }
    counts
}

#[test]
#[ignore = "a measurement"]
fn share_of_new_rows_that_are_queried() {
    let [with_day, year_only] = groups();
    let [dated, undated] = [&with_day, &year_only].map(|it| it.iter().map(Vec::len).sum::<usize>());
    println!("{dated} persons with a full birth date, {undated} with only a year");
    println!("the row states         | queried, full date | at most, year only");
    for (kind, lacks) in KINDS {
        let counts = matches(&with_day, lacks);
        let share = counts.iter().filter(|it| **it > 0).count() as f64 / dated as f64;
        let pairs: usize = matches(&year_only, lacks).iter().sum();
        // Three more pairs than were seen allow for those that so small a sample can miss.
        let bound = f64::from(DAYS) * (pairs + 3) as f64 / undated as f64;
        let (share, bound) = (100.0 * share, 100.0 * bound.min(1.0));
        println!("{kind:<22} | {share:>17.2}% | {bound:>17.0}%");
    }
}
