//! A merged record reads on every past day like one record that had both records' events.

use std::collections::BTreeSet;

use banyan_domain::legacy::has_drifted;
use banyan_domain::person::Past;
use banyan_domain::{
    CalendarDate, FeatureLevel, PersonId, PersonVersion, Timestamp, View as _, differing,
};

use crate::reversals::enter;
use crate::story::Registry;

const SEEDS: u64 = 150;
/// Each has one event, in March.
const YEARS: [u16; 4] = [2020, 2021, 2022, 2023];
const WARDS: [&str; 4] = ["16666", "16669", "16672", "16675"];
const NAMES: [&str; 4] = ["Tí", "Tèo", "Cu", "Bi"];
const KEPT: PersonId = PersonId(1);
const CLOSED: PersonId = PersonId(2);
const MERGE: &str = "ReportDuplicate; pin: $man; with: $twin
    MergeRecords; pin: $man; with: $twin; as: centre named merger";
const PART: &str = "PartRecords; pin: $man; with: $twin; $second";

/// A life's events, each with the PIN of the record that got it.
fn events(seed: u64) -> Vec<(&'static str, String)> {
    let mut rest = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 16;
    let mut below = |limit: u64| {
        let drawn = rest % limit;
        rest /= limit;
        drawn
    };
    let mut is_single = true;
    Vec::from_iter(YEARS.into_iter().enumerate().map(|(at, year)| {
        let day = format!("{year}-03-10");
        let event = match below(6) {
            0 => format!("ChangePerson; called: {}; on: {day}", NAMES[at]),
            1 => {
                format!("ChangePerson; reached-at: 091234567{at} and {year}@example.org; on: {day}")
            }
            2 => format!("RegisterStay; place: 40/412/16678; from: {day}; until: {year}-09-30"),
            3 if std::mem::take(&mut is_single) => {
                format!("RegisterMarriage; foreigner: Kim Min Su; on: {day}")
            }
            _ => format!("RegisterHousehold; place: 40/412/{}; on: {day}", WARDS[at]),
        };
        (if below(2) == 0 { "$man" } else { "$twin" }, event)
    }))
}

/// Enters the events into two records, or all into the first.
fn lived(level: FeatureLevel, seed: u64, has_two: bool) -> Registry {
    let mut registry = Registry::at(level);
    let pins = if has_two {
        &["$man", "$twin"][..]
    } else {
        &["$man"][..]
    };
    for pin in pins {
        let form = format!("RegisterPerson; pin: {pin}; $form; status: NEVER_MARRIED");
        enter(&mut registry, &form);
    }
    for (pin, event) in events(seed) {
        let pin = if has_two { pin } else { "$man" };
        enter(&mut registry, &format!("{event}; pin: {pin}"));
    }
    registry
}

fn current(registry: &Registry, person: PersonId) -> PersonVersion {
    registry.view.version(person).unwrap().unwrap()
}

/// The fields that differ between two registries on the days before and after each event.
fn past_differences(one: &Registry, other: &Registry, person: PersonId) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for (year, day) in YEARS.into_iter().flat_map(|year| [(year, 9), (year, 10)]) {
        let day = CalendarDate::new(year, 3, day).unwrap();
        let [(ours, our_seats), (theirs, their_seats)] = [one, other].map(|registry| {
            let past = Past {
                view: &registry.view,
                day,
                known_at: Timestamp(i64::MAX),
            };
            let record = past.person(person).unwrap().unwrap();
            let home = record.residence.and_then(|it| it.household());
            let home = home.and_then(|id| past.household(id).unwrap());
            let seats = home.iter().flat_map(|it| it.living());
            let seats = Vec::from_iter(seats.map(|it| (it.person, it.to_head.clone())));
            (record, seats)
        });
        let seat = (our_seats != their_seats).then_some("seat");
        let fields = differing(&ours.data, &theirs.data).chain(seat);
        found.extend(fields.map(|field| format!("{field} on {day}")));
    }
    found
}

/// Each locality's movements in each year. Reading them also compares all counts with a recount.
fn movements(registry: &mut Registry) -> Vec<String> {
    let mut lines = Vec::new();
    for year in YEARS {
        let counts = registry.tell(&[("given", format!("the counts of {year}").as_str())]);
        lines.extend(counts.lines().filter_map(|line| {
            let (ward, rest) = line.split_once(':')?;
            Some(format!("{ward} in {year}: {}", rest.split_once(", ")?.1))
        }));
    }
    lines
}

#[test]
fn a_merged_record_reads_and_counts_like_one_record() {
    for seed in 0..SEEDS {
        let story = format!("seed {seed}: {:?}", events(seed));
        let mut whole = lived(FeatureLevel::LATEST, seed, false);
        let mut merged = lived(FeatureLevel::LATEST, seed, true);
        enter(&mut merged, MERGE);
        let (ours, theirs) = (current(&merged, KEPT), current(&whole, KEPT));
        let fields = Vec::from_iter(differing(&ours.data, &theirs.data));
        assert!(fields.is_empty(), "{story}: {fields:?}");
        assert_eq!(has_drifted(&merged.view, &ours), Ok(false), "{story}");
        let found = past_differences(&merged, &whole, KEPT);
        assert!(found.is_empty(), "{story}: {found:?}");
        assert_eq!(movements(&mut merged), movements(&mut whole), "{story}");
    }
}

#[test]
fn a_merge_at_level_four_reads_alike_and_is_recounted_by_the_upgrade() {
    for seed in 0..SEEDS {
        let story = format!("seed {seed}: {:?}", events(seed));
        let mut whole = lived(FeatureLevel::RELEASE_0_4, seed, false);
        let mut merged = lived(FeatureLevel::RELEASE_0_4, seed, true);
        enter(&mut merged, MERGE);
        let found = past_differences(&merged, &whole, KEPT);
        assert!(found.is_empty(), "{story}: {found:?}");
        // The counts must also verify under the old rules.
        movements(&mut merged);
        merged.tell(&[("given", "an upgrade")]);
        assert_eq!(movements(&mut merged), movements(&mut whole), "{story}");
    }
}

#[test]
fn parting_restores_the_past_and_the_counts_of_both_records() {
    for seed in 0..SEEDS {
        let story = format!("seed {seed}: {:?}", events(seed));
        let mut apart = lived(FeatureLevel::LATEST, seed, true);
        let mut parted = apart.clone();
        enter(&mut parted, MERGE);
        enter(&mut parted, PART);
        for person in [KEPT, CLOSED] {
            let (ours, theirs) = (current(&parted, person), current(&apart, person));
            assert!(
                ours.data == theirs.data && ours.residence == theirs.residence,
                "{story}"
            );
            let found = past_differences(&parted, &apart, person);
            assert!(found.is_empty(), "{story}: {found:?}");
        }
        assert_eq!(movements(&mut parted), movements(&mut apart), "{story}");
    }
}

#[test]
fn a_merged_change_supersedes_a_late_entry_until_the_parting() {
    let mut registry = Registry::default();
    let called = |registry: &Registry| {
        let name = current(registry, KEPT).data.other_name.clone();
        name.unwrap().as_str().to_owned()
    };
    enter(
        &mut registry,
        "RegisterPerson; pin: $man; $form
        RegisterPerson; pin: $twin; $form
        ChangePerson; pin: $twin; called: Tí; on: 2022-01-01",
    );
    enter(&mut registry, MERGE);
    enter(
        &mut registry,
        "ChangePerson; pin: $man; called: Tèo; on: 2020-01-01",
    );
    assert_eq!(called(&registry), "Tí");
    enter(&mut registry, PART);
    assert_eq!(called(&registry), "Tèo");
}
