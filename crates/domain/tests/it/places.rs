//! A place has the date of the document that entered it, and any successor of a split ward can
//! settle a home there. Steps use the words of [`crate::story`], separated by `; `.

use banyan_domain::units::{NamedPlace, PlaceOf};
use banyan_domain::{CalendarDate, FeatureLevel, PersonField, PersonId, View as _};

use crate::story::Registry;

const OLD: &str = "40/412/16669";
const NEW: &str = "40/412/16700";
const OK: &str = "outcome: accepted";
const DENIED: &str = "NOT_ALLOWED";

struct Town(Registry);

impl Town {
    /// Two persons live in a ward that then gives a part away. Only the first has a household.
    fn at_level(level: u32) -> Self {
        let mut town = Self(Registry::at(FeatureLevel(level)));
        let old = "issued: 2021-03-04";
        town.step(
            &format!("RegisterPerson; born: 1970; registered-at: {OLD}; lives-at: {OLD}; {old}"),
            OK,
        );
        town.step(
            &format!("RegisterPerson; born: 1980; lives-at: {OLD}; {old}"),
            OK,
        );
        town.step(
            &format!("RegisterHousehold; pin: #1; place: {OLD}; on: 2021-03-04; {old}"),
            OK,
        );
        town.step(
            "ReformUnits; since: 2026-01-01; units: 16700 Phường Mẫu in 412 <- + 16669",
            OK,
        );
        town
    }

    #[track_caller]
    fn step(&mut self, words: &str, expected: &str) {
        self.0.step(words, expected);
    }

    fn named(&self, person: u64, of: PlaceOf) -> NamedPlace<'_> {
        let view = &self.0.view;
        let list = view
            .units()
            .unwrap()
            .on(CalendarDate::parse("2027-01-01").unwrap());
        let person = view.version(PersonId(person)).unwrap().unwrap();
        of.named(view, list, &person).unwrap()
    }

    fn is_settled(&self, person: u64) -> bool {
        self.named(person, PlaceOf::HOME).successors.is_empty()
    }
}

#[test]
fn each_successor_settles_a_home_and_then_the_other_cannot() {
    let register = |at: &str| {
        format!(
            "RegisterHousehold; pin: #1; place: {at}; as: registrar {}",
            &at[7..]
        )
    };
    for (first, second) in [(OLD, NEW), (NEW, OLD)] {
        let mut town = Town::at_level(4);
        assert!(!town.is_settled(1));
        town.step(&register("40/412/16663"), DENIED);
        for _retry in 0..2 {
            town.step(
                &format!("{}; key: 77; document: RESIDENCE_FORM 7", register(first)),
                "accepted",
            );
        }
        assert!(town.is_settled(1));
        town.step(&register(second), DENIED);
    }
    Town::at_level(3).step(&register(NEW), DENIED);
}

#[test]
fn a_successor_corrects_the_address_and_nothing_else() {
    let mut town = Town::at_level(4);
    let correct = "CorrectPerson; pin: #2; as: registrar 16700";
    town.step(
        &format!("{correct}; lives-at: {NEW}; ethnicity: 02"),
        DENIED,
    );
    town.step(&format!("{correct}; lives-at: 40/412/16663"), DENIED);
    town.step(&format!("{correct}; lives-at: {NEW}"), OK);
    assert!(town.is_settled(2));
}

#[test]
fn other_changes_and_new_members_settle_nothing() {
    let mut town = Town::at_level(4);
    town.step("CorrectPerson; pin: #1; ethnicity: 02", OK);
    town.step("JoinHousehold; pin: #2; with: #1; relation: SIBLING", OK);
    assert!(!town.is_settled(1) && !town.is_settled(2));
}

#[test]
fn a_birthplace_keeps_its_name_beside_a_new_home_with_the_same_codes() {
    let mut town = Town::at_level(4);
    let birth = PlaceOf::Field(PersonField::BirthRegistrationPlace);
    let name = town.named(1, birth).recorded[0].1.to_owned();
    town.step(
        "ReformUnits; since: 2026-02-01; units: 16669 Phường Mới <- 16669",
        OK,
    );
    town.step(&format!("RegisterHousehold; pin: #1; place: {OLD}"), OK);
    assert_eq!(town.named(1, birth).recorded[0].1, name);
    assert_eq!(town.named(1, PlaceOf::HOME).recorded[0].1, "Phường Mới");
}
