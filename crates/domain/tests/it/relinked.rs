//! Stated relatives whom the upgrade to level 4 loses, and whom the upgrade to level 5 restores.

use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::{FeatureLevel, PersonId, RelationshipRole as Role, View as _};

use crate::story::Registry;
use crate::upgrade_law;

const CHILD: &str = "RegisterPerson; name: Tạ Văn Con; born: 2010-01-02; sex: MALE";
const PARTING: &str = "PartRecords; pin: #4; with: #3";

fn enter(registry: &mut Registry, lines: &[&str]) {
    for line in lines {
        let line = line.replace('#', "of person ");
        registry.send_line(&line).outcome.result.expect(&line);
    }
}

fn at_level_4(lines: &[&str]) -> Registry {
    let mut registry = Registry::at(FeatureLevel::RELEASE_0_3);
    enter(&mut registry, lines);
    registry.tell(&[("given", "an upgrade to level 4")]);
    registry
}

/// Upgrades to the latest level, and returns whether that has restored any relative.
fn upgrade(registry: &mut Registry) -> bool {
    let before = registry.view.clone();
    registry.tell(&[("given", "an upgrade")]);
    for id in 1..registry.view.counters().unwrap().next_person {
        assert_eq!(has_drifted(&registry.view, &registry.record(id)), Ok(false));
    }
    let repairs = upgrade_law::check(&before, &registry.view).unwrap();
    repairs.contains_key(&Repair::RelativeRelinked)
}

fn is_linked(registry: &Registry, one: u64, tie: Role, other: u64) -> bool {
    let mut links = registry.record(one).links.into_iter();
    links.any(|link| link.holds() && (link.tie, link.person) == (tie, PersonId(other)))
}

/// Record 4, whose form adds `words`, has taken its mother 2 from the form of record 3.
fn merged(words: &str) -> Registry {
    let registry = at_level_4(&[
        "RegisterPerson; name: Tạ Văn Cha; born: 1980; sex: MALE",
        "RegisterPerson; name: Lê Thị Mẹ; born: 1982; sex: FEMALE",
        &format!("{CHILD}; mother: Lê Thị Mẹ #2"),
        "RecogniseParent; pin: #3; with: #1; on: 2020-01-02",
        &format!("{CHILD}{words}"),
        "ReportDuplicate; pin: #4; with: #3",
        "MergeRecords; pin: #4; with: #3; as: centre named merger",
    ]);
    assert!(!is_linked(&registry, 4, Role::Parent, 2));
    registry
}

/// The form of person 2 named person 1, whose death has been annulled since.
fn returned() -> Registry {
    let registry = at_level_4(&[
        "RegisterPerson; name: Tạ Văn Chồng; born: 1980; sex: MALE; married: Lê Thị Vợ",
        "RecordDeath; pin: #1; died: DECEASED 2026-08-01",
        "RegisterPerson; name: Lê Thị Vợ; born: 1982; sex: FEMALE; married: Tạ Văn Chồng #1",
        "AnnulDeath; pin: #1; basis: COURT_DECISION; document: COURT_DECISION 1",
    ]);
    assert!(!is_linked(&registry, 2, Role::Spouse, 1));
    registry
}

#[test]
fn a_merged_parent_returns_until_the_records_are_parted() {
    for words in ["; mother: Lê Thị Mẹ", ""] {
        let mut registry = merged(words);
        let own = registry.record(4).data.mother.clone();
        assert!(upgrade(&mut registry));
        assert!(is_linked(&registry, 4, Role::Parent, 2));
        let mother = registry.record(4).data.mother.clone().unwrap();
        assert_eq!(mother.pin, registry.record(2).pin);

        enter(&mut registry, &[PARTING]);
        assert_eq!(registry.record(4).data.mother, own);
        assert!(!is_linked(&registry, 4, Role::Parent, 2));
        assert!(is_linked(&registry, 3, Role::Parent, 2));
    }
}

#[test]
fn a_merged_parent_does_not_return_against_a_later_entry() {
    for line in [PARTING, "CorrectPerson; pin: #4; mother: Hà Thị Khác"] {
        let mut registry = merged("; mother: Lê Thị Mẹ");
        enter(&mut registry, &[line]);
        assert!(!upgrade(&mut registry), "{line}");
    }
}

#[test]
fn a_marriage_returns_after_an_annulled_death() {
    let mut registry = returned();
    assert!(upgrade(&mut registry));
    for (one, other) in [(1, 2), (2, 1)] {
        assert!(is_linked(&registry, one, Role::Spouse, other));
        let spouse = registry.record(one).data.spouse.clone().unwrap();
        assert_eq!(spouse.pin, registry.record(other).pin);
    }
}

#[test]
fn a_marriage_does_not_return_against_a_later_entry() {
    let man = "RegisterPerson; name: Hà Văn Khác; born: 1981; sex: MALE";
    let void = ["RequestVoid; pin: #1", "VoidRecord; pin: #1"];
    for lines in [
        &["CorrectPerson; pin: #2; status: NEVER_MARRIED"][..],
        &["CorrectPerson; pin: #1; married: Hà Thị Khác"],
        &[man, "RegisterMarriage; pin: #2; with: #3; on: 2026-09-01"],
        &void,
    ] {
        let mut registry = returned();
        enter(&mut registry, lines);
        assert!(!upgrade(&mut registry), "{lines:?}");
    }
}
