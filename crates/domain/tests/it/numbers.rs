//! A household's number: its spellings, and what moves, heads, corrections and upgrades do to it.

use banyan_domain::civil::household_number;
use banyan_domain::legacy::{Repair, has_drifted};
use banyan_domain::person::{RowClass, RowDoubt, RowTerms};
use banyan_domain::residence::number::canonical;
use banyan_domain::{
    FeatureLevel, Household, HouseholdId, HouseholdKey, PersonData, RelatedPerson, Relation, Text,
};

use crate::lives::Events;
use crate::lives::lists::update;
use crate::story::Registry;
use crate::upgrade_law;

#[test]
fn spellings_of_a_number_agree() {
    for (written, meant) in [
        ("101.0", "101"),
        ("'0101", "101"),
        ("h06", "H6"),
        ("HK - 007", "HK7"),
        ("00", "0"),
        ("100", "100"),
        ("01/12", "1-12"),
        ("11.2", "11-2"),
        ("#12", "#12"),
    ] {
        assert_eq!(canonical(written), meant, "{written}");
    }
    let keys = ["2", "10", "401234567", "H9", "h10"].map(HouseholdKey::of_number);
    assert!(keys.is_sorted() && keys[4] < HouseholdKey::of_unnumbered(HouseholdId(1)));
}

#[test]
fn any_text_has_one_meaning_and_different_integers_stay_apart() {
    let signs = Vec::from_iter("0012789hHkĐộ .,/-#'\u{301}".chars());
    let mut draws = Events::new(1);
    for _ in 0..20_000 {
        let length = draws.below(12);
        let text = String::from_iter((0..length).map(|_| signs[draws.below(signs.len())]));
        let meant = canonical(&text);
        for same in [meant.clone(), text.to_lowercase(), format!(" {text} ")] {
            assert_eq!(canonical(&same), meant, "{text}");
            assert!(HouseholdKey::of_number(&same) == HouseholdKey::of_number(&text));
        }
        let value = draws.below(1 << 40);
        assert_eq!(canonical(&format!("0{value}.0")), value.to_string());
    }
}

/// Household 11 with a head and an adult child, and household 12 in the same hamlet.
fn hamlet(level: FeatureLevel) -> Registry {
    let mut registry = Registry::at(level);
    for form in [
        "name: Hồ Văn Bính; sex: MALE; born: 1960; household: 11 HEAD",
        "name: Hồ Thị Ba; born: 1990; household: 11 CHILD; head: Hồ Văn Bính",
        "name: Lê Thị Tư; born: 1970; household: 12 HEAD",
    ] {
        let line = format!("RegisterPerson; {form}; lives-at: 40/412/16663/Xóm 1");
        registry.step(&line, "accepted");
    }
    registry
}

const MOVE: &str = "RegisterHousehold; pin: #1; members: #2 CHILD; place: 40/412";

/// The numbers of the head and the child, which `banyan verify` must agree with.
fn numbers(registry: &Registry) -> [String; 2] {
    [1, 2].map(|id| {
        let record = registry.record(id);
        assert_eq!(has_drifted(&registry.view, &record), Ok(false));
        household_number(&record).unwrap_or("none").to_owned()
    })
}

#[test]
fn a_number_moves_with_the_whole_household_within_its_ward() {
    let mut registry = hamlet(FeatureLevel::LATEST);
    registry.step(&format!("{MOVE}/16663/Xóm 6"), "accepted");
    assert_eq!(numbers(&registry), ["11", "11"]);
    registry.step(&format!("{MOVE}/16666/Xóm 6"), "accepted");
    assert_eq!(numbers(&registry), ["none", "none"]);

    let mut registry = hamlet(FeatureLevel::LATEST);
    let alone = "RegisterHousehold; pin: #1; place: 40/412/16663/Xóm 6";
    registry.step(alone, "accepted");
    assert_eq!(numbers(&registry), ["none", "11"]);
}

#[test]
fn a_free_number_can_be_given_and_taken_back() {
    let mut registry = hamlet(FeatureLevel::LATEST);
    let head = "ChangeHead; pin: #2; members: #1 PARENT";
    registry.step(&format!("{head}; number: 12"), "RESIDENCE_REFUSED");
    registry.step(&format!("{head}; number: H6"), "accepted");
    assert_eq!(numbers(&registry), ["H6", "H6"]);
    registry.step("RevertEvent; pin: #2; event: ChangeHead", "accepted");
    assert_eq!(numbers(&registry), ["11", "11"]);

    registry.step(&format!("{MOVE}/16663/Xóm 6; number: 12"), "accepted");
    assert_eq!(numbers(&registry), ["12", "12"]);
    let neighbour = "RegisterHousehold; pin: #3; place: 40/412/16663/Xóm 7; number: 14";
    registry.step(neighbour, "accepted");
    let taken = format!("{MOVE}/16663/Xóm 7; number: 014.0");
    registry.step(&taken, "RESIDENCE_REFUSED");
}

#[test]
fn a_carried_number_must_be_free_at_the_new_address() {
    let form = "RegisterPerson; name: Vi Thị Năm; born: 1971; household: 011 HEAD";
    for command in [
        MOVE,
        "RequestMove; members: #1 HEAD, #2 CHILD; place: 40/412",
    ] {
        let mut registry = hamlet(FeatureLevel::LATEST);
        registry.step(&format!("{form}; lives-at: 40/412/16663/Xóm 6"), "accepted");
        let moves = format!("{command}/16663/Xóm 6");
        for line in [moves.clone(), format!("{moves}; number: 11")] {
            registry.step(&line, "RESIDENCE_REFUSED");
        }
        registry.step(&format!("{moves}; number: 13"), "accepted");
        assert_eq!(numbers(&registry), ["13", "13"]);
    }

    // A clash that forms have made stops neither a new head nor a move.
    let mut registry = hamlet(FeatureLevel::LATEST);
    registry.step(&format!("{form}; lives-at: 40/412/16663"), "accepted");
    registry.step("ChangeHead; pin: #2; members: #1 PARENT", "accepted");
    registry.step("ChangeHead; pin: #1; members: #2 CHILD", "accepted");
    registry.step(&format!("{MOVE}/16663/Xóm 6"), "accepted");
    assert_eq!(numbers(&registry), ["11", "11"]);
}

#[test]
fn a_new_form_joins_the_registered_household_with_its_number_and_head() {
    let home = "lives-at: 40/412/16663/Xóm 6";
    let elsewhere = "lives-at: 40/412/16663/Xóm 7";
    let moves = format!("{MOVE}/16663/Xóm 6; on: 2026-03-01");
    let numbered = "ChangeHead; pin: #1; members: #2 CHILD; on: 2026-04-01; number: 21";
    for (events, number) in [
        (vec![moves.clone()], "11"),
        (vec![format!("{moves}; number: 31")], "31"),
        (vec![moves.clone(), numbered.to_owned()], "21"),
    ] {
        for (stated, head, place, issued, joins) in [
            (number, "Hồ Văn Bính", home, "2026-06-01", true),
            (number, "Hồ Văn Bính #1", home, "2026-06-01", true),
            (number, "Hồ Văn Bính #3", home, "2026-06-01", false),
            (number, "Hồ Thị Ba", home, "2026-06-01", false),
            ("99", "Hồ Văn Bính", home, "2026-06-01", false),
            (number, "Hồ Văn Bính", elsewhere, "2026-06-01", false),
            (number, "Hồ Văn Bính", home, "2026-02-01", false),
        ] {
            let mut registry = hamlet(FeatureLevel::LATEST);
            for event in &events {
                registry.step(event, "accepted");
            }
            let form = format!(
                "RegisterPerson; name: Hồ Thị Sáu; born: 1995; issued: {issued}; {place}; \
                 household: 0{stated} CO_TENANT; head: {head}"
            );
            registry.step(&form, "accepted");
            let [ours, theirs] = [4, 1].map(|id| registry.record(id).residence?.household());
            assert_eq!(ours == theirs, joins, "{form}");
            let (member, tasks) = (registry.record(4), registry.view.tasks());
            let has_task = tasks.iter().any(|(_, whose)| *whose == member.person);
            assert_eq!(has_task, !joins, "{form}");
            assert_eq!(has_drifted(&registry.view, &member), Ok(false));
        }
    }
}

#[test]
fn an_update_reports_another_number_for_a_registered_household() {
    for (event, same) in [("16663/Xóm 6; number: 21", "021"), ("16666/Xóm 6", "#1")] {
        let mut registry = hamlet(FeatureLevel::LATEST);
        registry.step(&format!("{MOVE}/{event}"), "accepted");
        let head = registry.record(1);
        let class = |number: &str| {
            let mut data = PersonData::clone(&head.data);
            let number = Text::new(number).ok();
            let household = Household::new(number, Relation::Head, None, None, Vec::new());
            data.household = Some(household.unwrap());
            update(&registry.view, head.pin.unwrap(), data, RowTerms::default()).class
        };
        assert!(!matches!(
            class(same),
            RowClass::Ambiguous(..) | RowClass::Stale
        ));
        assert!(!matches!(class("11"), RowClass::Ambiguous(..)));
        assert!(matches!(
            class("99"),
            RowClass::Ambiguous(RowDoubt::RegisteredNumber, _)
        ));
    }
}

#[test]
fn an_update_reports_another_head_or_relation_in_a_registered_household() {
    let mut registry = hamlet(FeatureLevel::LATEST);
    let moves = "RegisterHousehold; pin: #3; members: #2 CO_TENANT; place: 40/412/16666/Xóm 6";
    registry.step(moves, "accepted");
    let member = registry.record(2);
    let class = |relation: Relation, head: Option<u64>| {
        let head = head.map(|id| RelatedPerson {
            name: registry.record(id).data.name.clone(),
            pin: None,
            cmnd: None,
            nationality: None,
        });
        let mut data = PersonData::clone(&member.data);
        data.household = Some(Household::new(None, relation, None, head, Vec::new()).unwrap());
        update(
            &registry.view,
            member.pin.unwrap(),
            data,
            RowTerms::default(),
        )
    };
    assert!(!matches!(
        class(Relation::CoTenant, Some(3)).class,
        RowClass::Ambiguous(..) | RowClass::Stale
    ));
    assert_eq!(class(Relation::Child, Some(1)).outdated, ["household"]);
    for (relation, head) in [
        (Relation::Sibling, Some(3)),
        (Relation::CoTenant, Some(1)),
        (Relation::Head, None),
    ] {
        assert!(
            matches!(
                class(relation, head).class,
                RowClass::Ambiguous(RowDoubt::RegisteredRelation, _)
            ),
            "{relation:?}"
        );
    }
}

#[test]
fn correcting_the_heads_form_renumbers_the_household() {
    let mut registry = hamlet(FeatureLevel::LATEST);
    registry.step("CorrectPerson; pin: #1; household: 21 HEAD", "accepted");
    assert_eq!(numbers(&registry), ["21", "21"]);
}

#[test]
fn the_upgrade_restores_a_number_that_moves_within_the_ward_dropped() {
    for (ward, expected, repaired) in [("16663", "11", Some(&2)), ("16666", "none", None)] {
        let mut registry = hamlet(FeatureLevel::RELEASE_0_4);
        registry.step(&format!("{MOVE}/16663/Xóm 6"), "accepted");
        registry.step(&format!("{MOVE}/{ward}/Xóm 7"), "accepted");
        assert_eq!(numbers(&registry), ["none", "none"]);
        let before = registry.view.clone();
        registry.tell(&[("given", "an upgrade")]);
        assert_eq!(numbers(&registry), [expected, expected]);
        let counts = upgrade_law::check(&before, &registry.view).unwrap();
        assert_eq!(counts.get(&Repair::HouseholdNumberKept), repaired);
    }
}
