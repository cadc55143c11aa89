//! No limit on candidates changes a result without a finding.

use banyan_domain::values::limits::TERM_RECORDS_MAX;
use banyan_domain::{FeatureLevel, FindingCode, PersonId, TaskKind};

use crate::reversals::has_task;
use crate::story::Registry;

const CROWD: u64 = TERM_RECORDS_MAX as u64 + 1;
const LEVELS: [FeatureLevel; 2] = [FeatureLevel::RELEASE_0_4, FeatureLevel::RELEASE_0_5];

/// The fields in which a record reports a limit.
pub(crate) fn limits_of(registry: &Registry, person: u64) -> Vec<String> {
    let findings = registry.record(person).findings.into_iter();
    let limits = findings.filter(|it| it.code == FindingCode::TooManyCandidates);
    limits.map(|it| it.field).collect()
}

/// Registers a woman whom only the household number tells from her namesakes.
fn namesake(registry: &mut Registry, number: u64) {
    let line = format!(
        "RegisterPerson; name: Lê Thị Hoa; born: 1950; lives-at: 40/412/16663; \
         household: HK{number} HEAD; salt: {number}"
    );
    registry.step(&line, "accepted");
}

#[test]
fn a_duplicate_is_found_behind_many_namesakes() {
    for (level, duplicate) in LEVELS.into_iter().zip([None, Some(PersonId(20))]) {
        let mut registry = Registry::at(level);
        (1..=20)
            .chain([20])
            .for_each(|it| namesake(&mut registry, it));
        assert_eq!(registry.record(21).possible_duplicate(), duplicate);
        assert!(!has_task(&registry, TaskKind::TooManyCandidates));
    }
}

#[test]
fn namesakes_beyond_the_limit_give_a_task_until_it_is_reviewed() {
    let mut registry = Registry::default();
    (1..=CROWD).for_each(|it| namesake(&mut registry, it));
    assert!(!has_task(&registry, TaskKind::TooManyCandidates));
    let last = CROWD + 1;
    namesake(&mut registry, last);
    registry.step(
        &format!("NameOfficer; pin: #{last}; acts-as: hoa@central"),
        "accepted",
    );
    assert_eq!(limits_of(&registry, last), ["name"]);
    assert!(has_task(&registry, TaskKind::TooManyCandidates));
    registry.step(&format!("CorrectPerson; pin: #{last}"), "accepted");
    assert!(!has_task(&registry, TaskKind::TooManyCandidates));
}

#[test]
fn a_person_whom_too_many_forms_name_gets_a_finding() {
    const MOTHER: &str = "040162700202";
    for (level, fields) in LEVELS.into_iter().zip([vec![], vec!["links"]]) {
        let mut registry = Registry::at(level);
        for salt in 0..=CROWD {
            let child = format!(
                "RegisterPerson; name: Tạ Minh An; born: 1990-01-02; \
                 mother: Lê Thị Ất {MOTHER}; salt: {salt}"
            );
            registry.step(&child, "accepted");
        }
        // The search for the last child's duplicates has found enough, and so missed nothing.
        assert!(!has_task(&registry, TaskKind::TooManyCandidates));
        let mother = format!("RegisterPerson; pin: {MOTHER}; name: Lê Thị Ất; born: 1962-03-02");
        registry.step(&mother, "accepted");
        assert_eq!(limits_of(&registry, CROWD + 2), fields);
    }
}
