//! Corrections of a registered street address, relation or parent, and their reversal.

use banyan_domain::legacy::has_drifted;
use banyan_domain::{FeatureLevel, HouseholdId, PersonId, Relation, RelationshipRole, View as _};

use crate::story::Registry;

const ACCEPTED: &str = "outcome: accepted";

/// Two men, a woman, and a child whose birth names the first man. All but the second man are one
/// household.
fn family(level: FeatureLevel) -> Registry {
    let mut registry = Registry::at(level);
    for line in [
        "RegisterPerson; name: Cao Văn Bình; sex: MALE; born: 1970-03-19",
        "RegisterPerson; name: Lê Văn Cường; sex: MALE; born: 1980-04-20",
        "RegisterPerson; name: Mai Thị Dung; sex: FEMALE; born: 1995-05-21",
        "RegisterBirth; name: Cao Văn Em; sex: MALE; born: 2026-01-02; father: Cao Văn Bình #1",
        "RegisterHousehold; pin: #1; place: 40/412/16666/Số 51; members: #3 CO_TENANT; on: 2026-03-05",
        "JoinHousehold; pin: #4; with: #1; relation: CHILD; on: 2026-03-06",
    ] {
        registry.step(line, ACCEPTED);
    }
    registry
}

fn streets(registry: &Registry) -> [String; 3] {
    [1, 3, 4].map(|id| {
        let home = registry.record(id).data.permanent_residence.clone();
        home.detail.unwrap().as_str().to_owned()
    })
}

#[test]
fn a_street_is_corrected_for_the_whole_household_and_is_no_move() {
    let correction = "CorrectPerson; pin: #3; lives-at: 40/412/16666/Số 15";
    family(FeatureLevel::RELEASE_0_4).step(correction, "HELD_BY_LINK");
    let mut registry = family(FeatureLevel::RELEASE_0_5);
    let residences = |registry: &Registry| [1, 3, 4].map(|id| registry.record(id).residence);
    let registered = residences(&registry);
    registry.step(
        "CorrectPerson; pin: #3; lives-at: 40/412/16663/Số 15",
        "HELD_BY_LINK",
    );
    registry.step(correction, ACCEPTED);
    assert_eq!(streets(&registry), ["Số 15"; 3]);
    assert_eq!(residences(&registry), registered);

    registry.step(
        "CorrectPerson; pin: #1; lives-at: 40/412/16666/Số 16",
        ACCEPTED,
    );
    registry.step(
        "RevertEvent; pin: #3; event: CorrectPerson",
        "REVERT_REFUSED",
    );
    registry.step("RevertEvent; pin: #1; event: CorrectPerson", ACCEPTED);
    registry.step("RevertEvent; pin: #3; event: CorrectPerson", ACCEPTED);
    assert_eq!(streets(&registry), ["Số 51"; 3]);
}

#[test]
fn a_relation_is_corrected_unless_the_records_contradict_it() {
    let mut registry = family(FeatureLevel::RELEASE_0_5);
    let relation = |registry: &Registry| {
        let household = registry.view.household(HouseholdId(1)).unwrap().unwrap();
        household.members[1].to_head.relation()
    };
    registry.step("CorrectPerson; pin: #1; relation: SIBLING", "HELD_BY_LINK");
    registry.step("CorrectPerson; pin: #4; relation: SIBLING", "HELD_BY_LINK");
    registry.step("CorrectPerson; pin: #3; relation: OTHER con dâu", ACCEPTED);
    assert_eq!(relation(&registry), Relation::Other);
    registry.step("RevertEvent; pin: #3; event: CorrectPerson", ACCEPTED);
    assert_eq!(relation(&registry), Relation::CoTenant);
}

#[test]
fn a_corrected_street_keeps_the_relation_to_an_appointed_head() {
    let relation = |registry: &Registry| {
        let member = registry.record(3);
        assert_eq!(has_drifted(&registry.view, &member), Ok(false));
        member.data.household.as_ref().unwrap().relation()
    };
    for level in [FeatureLevel::RELEASE_0_4, FeatureLevel::RELEASE_0_5] {
        let mut registry = Registry::at(level);
        for form in [
            "name: Hồ Văn Bính; sex: MALE; born: 1960; household: 11 HEAD",
            "name: Lê Thị Tư; sex: FEMALE; born: 1962; household: 11 SPOUSE; head: Hồ Văn Bính",
            "name: Hồ Thị Ba; sex: FEMALE; born: 1990; household: 11 CHILD; head: Hồ Văn Bính",
        ] {
            let line = format!("RegisterPerson; {form}; lives-at: 40/412/16663/Xóm 1");
            registry.step(&line, ACCEPTED);
        }
        registry.step(
            "ChangeHead; pin: #2; members: #1 SPOUSE, #3 CHILD",
            ACCEPTED,
        );
        assert_eq!(relation(&registry), Relation::Child);
        let correction = "CorrectPerson; pin: #3; lives-at: 40/412/16663/Xóm 2";
        registry.step(correction, ACCEPTED);
        if level == FeatureLevel::RELEASE_0_4 {
            assert_ne!(relation(&registry), Relation::Child);
            registry.tell(&[("given", "an upgrade")]);
        }
        assert_eq!(relation(&registry), Relation::Child);
    }
}

#[test]
fn a_member_who_returns_to_a_household_has_the_relation_on_their_form() {
    let seat = |words: &str| format!("household: {words}; head: Cao Văn Bình");
    let corrected = |words: &str| format!("CorrectPerson; pin: #2; {}", seat(words));
    let relation = |registry: &Registry| {
        let household = registry.view.household(HouseholdId(1)).unwrap().unwrap();
        Some(household.members.get(1)?.to_head.relation())
    };
    for steps in [
        vec![String::from("RevertEvent; pin: #2; event: CorrectPerson")],
        vec![corrected("11 SIBLING")],
        // With a wrong number, the member has no household in between.
        vec![corrected("99 CO_TENANT"), corrected("11 SIBLING")],
    ] {
        let mut registry = Registry::at(FeatureLevel::RELEASE_0_5);
        for form in [
            String::from("name: Cao Văn Bình; sex: MALE; born: 1970; household: 11 HEAD"),
            format!("name: Cao Thị Dung; born: 1975; {}", seat("11 SIBLING")),
        ] {
            let line = format!("RegisterPerson; {form}; lives-at: 40/412/16666/Số 51");
            registry.step(&line, ACCEPTED);
        }
        registry.step("CorrectPerson; pin: #2; relation: CO_TENANT", ACCEPTED);
        assert_eq!(relation(&registry), Some(Relation::CoTenant));
        for step in &steps {
            registry.step(step, ACCEPTED);
        }
        assert_eq!(relation(&registry), Some(Relation::Sibling), "{steps:?}");
    }
}

#[test]
fn a_wrong_father_is_replaced_only_from_a_document_that_names_the_parents() {
    let mut registry = family(FeatureLevel::RELEASE_0_5);
    let is_father = |registry: &Registry, id| {
        let links = registry.record(id).links;
        let mut children = links.iter().filter(|it| it.tie == RelationshipRole::Child);
        children.any(|it| it.person == PersonId(4) && it.ended.is_none())
    };
    let fathers = |registry: &Registry| [1, 2].map(|id| is_father(registry, id));
    let certified = |line: &str| format!("{line}; document: BIRTH_CERTIFICATE 7");
    let correction = "CorrectPerson; pin: #4; father: Lê Văn Cường #2";
    registry.step(correction, "HELD_BY_LINK");
    registry.step(&certified(correction), ACCEPTED);
    assert_eq!(fathers(&registry), [false, true]);

    let reversal = "RevertEvent; pin: #4; event: CorrectPerson";
    let by_form = format!("{reversal}; document: UPDATE_FORM 8");
    registry.step(&by_form, "DOCUMENT_INSUFFICIENT");
    registry.step(&certified(reversal), ACCEPTED);
    assert_eq!(fathers(&registry), [true, false]);
}

#[test]
fn a_correction_that_restores_a_fathers_former_name_is_refused() {
    for (level, outcome) in [
        (FeatureLevel::RELEASE_0_4, ACCEPTED),
        (FeatureLevel::RELEASE_0_5, "HELD_BY_LINK"),
    ] {
        let mut registry = family(level);
        registry.step("CorrectPerson; pin: #1; name: Cao Văn Bính", ACCEPTED);
        registry.step("CorrectPerson; pin: #4; father: Cao Văn Bình #1", outcome);
        let with_more = "CorrectPerson; pin: #4; father: Cao Văn Bình #1; called: Tí";
        registry.step(with_more, outcome);
    }
}

#[test]
fn a_command_that_would_change_nothing_is_refused() {
    let stay = "RegisterStay; pin: #2; place: 01/001/00004; from: 2026-10-01; until: 2027-10-01";
    for (level, outcome) in [
        (FeatureLevel::RELEASE_0_4, ACCEPTED),
        (FeatureLevel::RELEASE_0_5, "NOTHING_TO_CHANGE"),
    ] {
        let mut registry = family(level);
        for line in [
            "CorrectPerson; pin: #2; called: Tí",
            "ChangePerson; pin: #2; religion: 01; on: 2026-06-01",
            "NameOfficer; pin: #2; acts-as: cuong@central",
            stay,
        ] {
            registry.step(line, ACCEPTED);
            registry.step(line, outcome);
        }
    }
}
