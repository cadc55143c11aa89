//! An assumed value stays marked until a source changes or states it.

use banyan_domain::PersonField::{Ethnicity, Father, Nationalities, PermanentResidence};
use banyan_domain::legacy::has_drifted;
use banyan_domain::person::{RowTerms, RowVerdict, inferred};
use banyan_domain::registers::has_parental_access;
use banyan_domain::{FeatureLevel, PersonData, PersonField, Text};

use crate::fixtures::today;
use crate::lives::lists::update;
use crate::story::Registry;

const HOME: &str = "lives-at: 40/412/16663/Số 5";
const MAN: &str = "RegisterPerson; name: Tạ Văn Giáp; born: 1960-02-03; sex: MALE";

fn enter(registry: &mut Registry, line: &str) {
    let sent = registry.send_line(&line.replace('#', "of person "));
    sent.outcome.result.expect(line);
}

fn unstated(registry: &Registry, person: u64) -> Vec<PersonField> {
    let record = registry.record(person);
    assert_eq!(has_drifted(&registry.view, &record), Ok(false));
    let fields = inferred(&registry.view, &record).unwrap();
    fields.into_iter().map(|(field, _)| field).collect()
}

fn row(registry: &Registry, terms: RowTerms, edit: impl Fn(&mut PersonData)) -> RowVerdict {
    let record = registry.record(1);
    let mut data = PersonData::clone(&record.data);
    edit(&mut data);
    update(&registry.view, record.pin.unwrap(), data, terms)
}

#[test]
fn a_change_or_confirmation_removes_the_mark_and_its_reversal_restores_it() {
    let mut registry = Registry::default();
    let form = format!("{MAN}; ethnicity: 01; assumed: nationalities ethnicity father");
    enter(&mut registry, &form);
    for words in ["ethnicity: 02", "confirm: ethnicity"] {
        enter(&mut registry, &format!("CorrectPerson; pin: #1; {words}"));
        assert_eq!(unstated(&registry, 1), [Nationalities], "{words}");
        enter(&mut registry, "RevertEvent; pin: #1; event: CorrectPerson");
        assert_eq!(unstated(&registry, 1), [Ethnicity, Nationalities]);
    }
}

#[test]
fn level_four_stores_no_mark() {
    let mut registry = Registry::at(FeatureLevel::RELEASE_0_4);
    enter(&mut registry, &format!("{MAN}; assumed: nationalities"));
    assert!(registry.record(1).entered.unwrap().assumed.is_empty());
}

#[test]
fn a_listed_father_can_be_confirmed() {
    let mut registry = Registry::default();
    enter(
        &mut registry,
        &format!("{MAN}; household: HK1 HEAD; {HOME}"),
    );
    let child = "RegisterPerson; name: Tạ Minh An; born: 1990-01-02; household: HK1 CHILD";
    enter(
        &mut registry,
        &format!("{child}; head: Tạ Văn Giáp; {HOME}"),
    );
    let shown = registry.record(2).data;
    assert_eq!(unstated(&registry, 2), [Father]);
    enter(&mut registry, "CorrectPerson; pin: #2; confirm: father");
    assert!(unstated(&registry, 2).is_empty() && registry.record(2).data == shown);
    enter(&mut registry, "RevertEvent; pin: #2; event: CorrectPerson");
    assert_eq!(unstated(&registry, 2), [Father]);
}

/// Record 1 heads the household, and is listed with record 3. That child's form names record 2.
fn stepfamily(level: FeatureLevel) -> Registry {
    let mut registry = Registry::at(level);
    let head = "RegisterPerson; name: Tạ Văn Giáp; born: 1980-02-03; sex: MALE";
    let child = "RegisterPerson; name: Vũ Minh An; born: 2015-01-02; mother: Lê Thị Ất #2";
    for line in [
        format!("{head}; household: HK1 HEAD; {HOME}"),
        "RegisterPerson; name: Lê Thị Ất; born: 1985-04-05; sex: FEMALE".to_owned(),
        format!("{child}; household: HK1 CHILD; head: Tạ Văn Giáp; {HOME}"),
    ] {
        enter(&mut registry, &line);
    }
    registry
}

#[test]
fn a_listed_father_has_no_access_until_a_source_states_him() {
    let access = |registry: &Registry| {
        let child = registry.record(3);
        [1, 2].map(|id| {
            has_parental_access(&registry.view, &registry.record(id), &child, today()).unwrap()
        })
    };
    assert_eq!(
        access(&stepfamily(FeatureLevel::RELEASE_0_4)),
        [false, true]
    );
    for entry in [
        "CorrectPerson; pin: #3; confirm: father",
        "RecogniseParent; pin: #3; with: #1; on: 2016-01-01",
    ] {
        let mut registry = stepfamily(FeatureLevel::LATEST);
        assert_eq!(access(&registry), [false, true]);
        enter(&mut registry, entry);
        assert_eq!(access(&registry), [true, true], "{entry}");
    }
}

#[test]
fn from_level_five_a_listed_father_does_not_spare_the_mothers_consent() {
    let line = "RegisterHousehold; pin: of person 1; members: of person 3 CHILD; \
                place: 40/412/16663/Số 9; consent: no";
    let is_accepted = |level| stepfamily(level).send_line(line).outcome.result.is_ok();
    let levels = [FeatureLevel::RELEASE_0_4, FeatureLevel::LATEST];
    assert_eq!(levels.map(is_accepted), [true, false]);
}

#[test]
fn a_cell_confirms_unless_it_is_exported() {
    let mut registry = Registry::default();
    enter(&mut registry, &format!("{MAN}; assumed: nationalities"));
    let stated = row(&registry, RowTerms::default(), |_| ());
    assert_eq!(stated.correction.unwrap().confirm, [Nationalities]);
    let exported = RowTerms {
        is_exported: true,
        ..RowTerms::default()
    };
    assert!(row(&registry, exported, |_| ()).correction.is_none());
}

#[test]
fn replacements_are_told_from_additions_and_a_flag_only_fills() {
    let mut registry = Registry::default();
    enter(&mut registry, &format!("{MAN}; {HOME}"));
    let edit = |data: &mut PersonData| {
        data.permanent_residence.detail = Text::new("Số 7").ok();
        data.ethnicity = banyan_domain::Ethnicity::new("01").ok();
    };
    let cells = row(&registry, RowTerms::default(), edit);
    assert_eq!(cells.changed, ["ethnicity", "permanent_residence"]);
    assert_eq!(cells.replaced, ["permanent_residence"]);
    let flags = RowTerms {
        assumed: vec![Ethnicity, PermanentResidence],
        ..RowTerms::default()
    };
    let flags = row(&registry, flags, edit);
    assert_eq!(flags.changed, ["ethnicity"]);
    assert_eq!(flags.correction.unwrap().assumed, [Ethnicity]);
}
