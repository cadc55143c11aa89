//! Versions name the update from a list that made them.

use std::num::NonZeroU64;

use banyan_domain::mistakes::update_entries;
use banyan_domain::person::{Classifier, RowTerms};
use banyan_domain::{
    Command, Ethnicity, FeatureLevel, IdempotencyKey, ImportId, Numbering, PersonData, PersonId,
    RegisterPerson, Text, Timestamp,
};

use crate::fixtures::{envelope, today};
use crate::lives::lists;
use crate::one_pin::Country;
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

/// Whether an undated list enters an ethnic group into the first record.
fn is_entered(registry: &Registry, ethnicity: &str) -> bool {
    let (view, record) = (&registry.view, registry.record(1));
    let mut data = PersonData::clone(&record.data);
    data.ethnicity = Ethnicity::new(ethnicity).ok();
    let form = RegisterPerson {
        data: data.into(),
        number: Numbering::Issued(record.pin.unwrap()),
        death: None,
        assumed: Vec::new(),
    };
    let mut sent = envelope(987_654, 0, Command::RegisterPerson(Box::new(form)));
    sent.key = IdempotencyKey::new(Timestamp(1), [0; 10]);
    let terms = RowTerms {
        update: Text::new("a list").ok(),
        ..RowTerms::default()
    };
    let country = Country {
        view,
        may_read: true,
        is_partial: false,
    };
    let classifier = Classifier::new(view, country, today()).unwrap();
    let verdict = classifier.classify(&sent, &terms).unwrap().unwrap();
    verdict.correction.is_some()
}

#[test]
fn a_reversal_bars_only_the_value_that_an_officer_took_back() {
    for (update, undo) in [
        (None, None),
        (Some(UPDATE), None),
        (Some(UPDATE), Some(UPDATE)),
    ] {
        let mut registry = Registry::default();
        enter(&mut registry, MAN, None);
        enter(
            &mut registry,
            "CorrectPerson; pin: #1; ethnicity: 02",
            update,
        );
        assert!(!is_entered(&registry, "03"));
        enter(&mut registry, "RevertEvent; pin: #1; event: 2", undo);
        assert!(is_entered(&registry, "03"));
        assert_eq!(is_entered(&registry, "02"), undo.is_some());
    }
}

#[test]
fn a_spouses_former_pin_is_outdated_after_a_divorce_is_taken_back() {
    let mut registry = Registry::default();
    for line in [
        MAN,
        "RegisterPerson; name: Lê Thị Ất; born: 1962-04-05; sex: FEMALE",
        "RegisterMarriage; pin: #1; with: #2; on: 2005-06-01",
    ] {
        enter(&mut registry, line, None);
    }
    let listed = registry.record(1);
    for line in [
        "EndMarriage; pin: #1; with: #2; on: 2010-01-01",
        "CorrectPerson; pin: #2; born: 1961-04-05",
        "ReestablishPin; pin: #2",
        "RevertEvent; pin: #1; event: EndMarriage; document: COURT_DECISION 99",
    ] {
        enter(&mut registry, line, None);
    }
    let spouse = registry.record(1).data.spouse.clone().unwrap();
    assert_eq!(spouse.pin, registry.record(2).pin);
    let (pin, row) = (listed.pin.unwrap(), PersonData::clone(&listed.data));
    let verdict = lists::update(&registry.view, pin, row, RowTerms::default());
    assert_eq!(verdict.outdated, ["spouse"]);
    assert!(verdict.changed.is_empty());
}
