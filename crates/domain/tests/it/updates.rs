//! Versions name the update from a list that made them.

use std::num::NonZeroU64;

use banyan_domain::mistakes::update_entries;
use banyan_domain::{FeatureLevel, ImportId, PersonId};

use crate::story::Registry;
use crate::words::{Given, fields};

const UPDATE: ImportId = ImportId(NonZeroU64::MIN);
const MAN: &str = "RegisterPerson; name: Tạ Văn Giáp; born: 1960-02-03; sex: MALE";

fn enter(registry: &mut Registry, line: &str, update: Option<ImportId>) {
    let line = line.replace('#', "of person ");
    let (time, mut envelope) = registry.next(&Given(&fields(&line)));
    envelope.command = envelope.command.in_update(update);
    let result = registry.decide(time, &envelope).outcome.result;
    result.expect(&line);
}

fn standing(registry: &Registry) -> Vec<bool> {
    let entries = update_entries(&registry.view, PersonId(1), UPDATE).unwrap();
    assert!(entries.windows(2).all(|it| it[0].sequence > it[1].sequence));
    entries.iter().map(|it| it.stands).collect()
}

#[test]
fn corrections_and_confirmations_stand_until_they_are_taken_back() {
    let mut registry = Registry::default();
    enter(
        &mut registry,
        &format!("{MAN}; assumed: nationalities"),
        None,
    );
    for (words, update) in [
        ("ethnicity: 02", Some(UPDATE)),
        ("confirm: nationalities", Some(UPDATE)),
        ("religion: 01", None),
    ] {
        enter(
            &mut registry,
            &format!("CorrectPerson; pin: #1; {words}"),
            update,
        );
    }
    assert_eq!(standing(&registry), [true, true]);
    enter(
        &mut registry,
        "RevertEvent; pin: #1; event: 3",
        Some(UPDATE),
    );
    assert_eq!(standing(&registry), [false, true]);
    enter(&mut registry, "RevertEvent; pin: #1; event: 2", None);
    assert_eq!(standing(&registry), [false, false]);
}

#[test]
fn level_four_stores_no_update() {
    let mut registry = Registry::at(FeatureLevel::RELEASE_0_4);
    enter(&mut registry, MAN, None);
    enter(
        &mut registry,
        "CorrectPerson; pin: #1; ethnicity: 02",
        Some(UPDATE),
    );
    assert!(registry.record(1).revision.update.is_none());
}
