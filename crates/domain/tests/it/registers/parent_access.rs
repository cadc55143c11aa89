//! Who has a parent's access to a child's documents, through the events of a family.

use banyan_domain::registers::has_parental_access;
use banyan_domain::{CalendarDate, FeatureLevel};

use super::{office::Office, restore, result};
use crate::fixtures::today;

/// Record 1 is the mother of record 3. Record 2 is her duplicate, 4 the child's, and 5 a man.
const FAMILY: &str = "RegisterPerson; born: 2015-06-01; lives-at: 40/412/16663
RegisterPerson; born: 2015-06-01; lives-at: 40/412/16666
RegisterPerson; born: 1980-01-02; sex: MALE; lives-at: 40/412/16663
RecogniseParent; pin: #3; with: #1; on: 2016-01-01";
const BAR: &str = "BarParent; pin: #3; with: #1";
const LIFT: &str = "LiftParentBar; pin: #3; with: #1";
const ADOPT: &str = "RegisterAdoption; pin: #3; with: #5; on: 2020-01-01";

/// Each pair of parent and child with access.
fn access(office: &Office, day: CalendarDate) -> String {
    let pairs = (1..=5).flat_map(|parent| (1..=5).map(move |child| (parent, child)));
    let allowed = pairs.filter(|(parent, child)| {
        let (parent, child) = (office.record(*parent), office.record(*child));
        has_parental_access(&office.registry.view, &parent, &child, day).unwrap()
    });
    Vec::from_iter(allowed.map(|(parent, child)| format!("{parent}>{child}"))).join(" ")
}

fn family(level: FeatureLevel, steps: &[&str]) -> Office {
    let mut office = Office::at(level);
    for step in [FAMILY].iter().chain(steps) {
        office.run(step).unwrap_or_else(|it| panic!("{step}: {it}"));
    }
    office
}

#[test]
fn access_follows_the_family_and_the_bars() {
    let [[mothers, part_mothers], [children, part_children]] =
        ["pin: #2; with: #1", "pin: #4; with: #3"].map(|pair| {
            [
                format!("ReportDuplicate; {pair}\nMergeRecords; {pair}; as: centre named two"),
                format!("PartRecords; {pair}"),
            ]
        });
    let cases: &[(&[&str], &str)] = &[
        (&[], "1>3"),
        (&[BAR], ""),
        (&[BAR, LIFT], "1>3"),
        (&[BAR, LIFT, BAR], ""),
        (&[&mothers, &children], "2>4"),
        (&[BAR, &mothers, &children], ""),
        (&[BAR, &mothers, &children, LIFT], "2>4"),
        (&[&mothers, BAR, &part_mothers], ""),
        (&[&children, BAR, &part_children], ""),
        (&[ADOPT], "5>3"),
        (
            &["RegisterMarriage; with: #5; on: 2019-01-01", ADOPT],
            "1>3 5>3",
        ),
        (
            &[ADOPT, "EndAdoption; pin: #3; with: #5; on: 2022-01-01"],
            "1>3",
        ),
        (&["AppointGuardian; pin: #3; with: #5; on: 2022-01-01"], ""),
        (&["EndParentage; pin: #3; with: #1; on: 2022-01-01"], ""),
        (&["RecordDeath; died: DECEASED 2026-11-22"], ""),
        (&["RecordDeath; pin: #3; died: DECEASED 2026-11-22"], "1>3"),
    ];
    for (steps, expected) in cases {
        let office = family(FeatureLevel::LATEST, steps);
        assert_eq!(access(&office, today()), *expected, "{steps:?}");
    }
}

#[test]
fn access_needs_level_4_and_ends_on_the_eighteenth_birthday() {
    assert_eq!(access(&family(FeatureLevel::RELEASE_0_3, &[]), today()), "");
    let office = family(FeatureLevel::LATEST, &[]);
    let on = |day| access(&office, CalendarDate::parse(day).unwrap());
    assert_eq!(["2033-05-31", "2033-06-01"].map(on), ["1>3", ""]);
}

#[test]
fn only_a_parent_is_barred_and_only_once() {
    for (steps, rule) in [
        ([BAR, "BarParent; pin: #3; with: #5"], "NotAParent"),
        ([BAR, BAR], "AlreadyBarred"),
        ([BAR, "LiftParentBar; pin: #3; with: #5"], "NotBarred"),
    ] {
        assert_eq!(
            result(FeatureLevel::LATEST, &[FAMILY, steps[0], steps[1]]),
            rule
        );
    }
}

#[test]
fn a_restore_keeps_a_bar_and_does_not_repeat_a_lifting() {
    let (office, report) = restore(FAMILY, BAR);
    assert_eq!(
        (&*report, &*access(&office, today())),
        ("parent R1 barred", "")
    );
    let (office, _) = restore(&format!("{FAMILY}\n{BAR}"), LIFT);
    assert_eq!(access(&office, today()), "");
    let (office, _) = restore(FAMILY, &format!("{BAR}\n{LIFT}"));
    assert_eq!(access(&office, today()), "1>3");
}
