//! What the derivation of a family must not take for a fact, at the latest level and by an upgrade.

use banyan_domain::legacy::has_drifted;
use banyan_domain::person::{Past, read};
use banyan_domain::{
    CalendarDate, FeatureLevel, LinkEnding, PersonId, Relation, RelationshipRole, TaskKind,
    Timestamp, View as _,
};

use crate::fixtures::today;
use crate::story::Registry;
use crate::upgrade_law;

const HOME: &str = "lives-at: 40/412/16663/Số 5; issued: 2020-06-01";
const COURT: &str = "basis: COURT_DECISION; document: COURT_DECISION 1";
const DEATH: &str = "RecordDeath; pin: #2; died: DECEASED 2026-08-01";

fn enter(registry: &mut Registry, line: &str) {
    let line = line.replace('#', "of person ");
    registry.send_line(&line).outcome.result.expect(&line);
    assert_no_drift(registry);
}

fn assert_no_drift(registry: &Registry) {
    for id in 1..registry.view.counters().unwrap().next_person {
        let has_drifted = has_drifted(&registry.view, &registry.record(id));
        assert_eq!(has_drifted, Ok(false), "person {id}");
    }
}

/// The results of a history at the latest level, and at level 4 with an upgrade afterwards.
fn told(lines: &[&str]) -> [Registry; 2] {
    [FeatureLevel::LATEST, FeatureLevel::RELEASE_0_4].map(|level| {
        let mut registry = Registry::at(level);
        for line in lines {
            enter(&mut registry, line);
        }
        if level != FeatureLevel::LATEST {
            let before = registry.view.clone();
            registry.tell(&[("given", "an upgrade")]);
            upgrade_law::check(&before, &registry.view).unwrap();
            assert_no_drift(&registry);
        }
        registry
    })
}

fn relation(registry: &Registry, id: u64) -> Relation {
    let home = registry.record(id).residence.unwrap().household().unwrap();
    let household = registry.view.household(home).unwrap().unwrap();
    let mut seats = household.members.iter();
    let seat = seats.find(|seat| seat.person == PersonId(id));
    seat.unwrap().to_head.relation()
}

fn head() -> String {
    format!("RegisterPerson; name: Tạ Văn Giáp; born: 1960; sex: MALE; household: HK1 HEAD; {HOME}")
}

fn listed(words: &str, relation: &str) -> String {
    format!("RegisterPerson; {words}; household: HK1 {relation}; head: Tạ Văn Giáp; {HOME}")
}

#[test]
fn a_contradicted_relation_is_shown_as_member_whoever_entered_it() {
    for (words, entered) in [
        ("born: 1962; status: NEVER_MARRIED", "SPOUSE"),
        ("born: 1962; sex: MALE", "SPOUSE"),
        ("born: 1962; married: Vũ Văn Khác", "SPOUSE"),
        ("born: 1965", "CHILD"),
        ("born: 1990; father: Vũ Văn Khác", "CHILD"),
        ("born: 1955", "PARENT"),
        ("born: 1975", "GRANDCHILD"),
    ] {
        let words = format!("name: Lê Thị Ất; {words}");
        let (form, alone) = (listed(&words, entered), format!("RegisterPerson; {words}"));
        let join = format!("JoinHousehold; pin: #2; with: #1; relation: {entered}");
        let (by_form, by_office) = (told(&[&head(), &form]), told(&[&head(), &alone, &join]));
        for registry in by_form.iter().chain(&by_office) {
            assert_eq!(relation(registry, 2), Relation::Other, "{words}");
        }
    }
}

#[test]
fn a_later_link_does_not_bring_back_a_contradicted_relation_on_a_past_day() {
    for (words, entered, event) in [
        (
            "born: 1962; status: NEVER_MARRIED",
            Relation::Spouse,
            "RegisterMarriage",
        ),
        ("born: 1990", Relation::Sibling, "RecogniseParent"),
    ] {
        let mut registry = Registry::default();
        let form = listed(&format!("name: Lê Thị Ất; {words}"), entered.label());
        let event = format!("{event}; pin: #2; with: #1; on: 2024-01-01");
        for line in [&head(), &form, &event] {
            enter(&mut registry, line);
        }
        let past = Past {
            view: &registry.view,
            day: CalendarDate::new(2022, 1, 1).unwrap(),
            known_at: Timestamp(i64::MAX),
        };
        let data = past.person(PersonId(2)).unwrap().unwrap().data;
        assert_ne!(data.household.as_ref().unwrap().relation(), entered);
    }
}

#[test]
fn a_childs_spouse_is_no_child_while_that_link_holds() {
    let son = listed("name: Tạ Văn Bính; born: 1990; sex: MALE", "CHILD");
    let bride = "RegisterPerson; name: Lê Thị Ất; born: 1992; sex: FEMALE";
    let join = "JoinHousehold; pin: #3; with: #1; relation: CHILD";
    let wedding = "RegisterMarriage; pin: #2; with: #3";
    for mut registry in told(&[&head(), &son, bride, wedding, join]) {
        let relations = [2, 3].map(|id| relation(&registry, id));
        assert_eq!(relations, [Relation::Child, Relation::Other]);
        let removal = "CorrectPerson; pin: #2; household: HK1 CO_TENANT; head: Tạ Văn Giáp";
        enter(&mut registry, removal);
        assert_eq!(relation(&registry, 3), Relation::Child);
    }
}

fn is_doubted(registry: &Registry, id: u64) -> bool {
    let (record, day) = (registry.record(id), CalendarDate::new(2026, 11, 22));
    let reading = read(&registry.view, &record, day.unwrap()).unwrap();
    let tasks = record.tasks();
    let has_task = tasks
        .iter()
        .any(|task| task.kind == TaskKind::FormsDisagree);
    assert_eq!(reading.doubts("marital_status"), has_task);
    assert!(record.links.is_empty());
    has_task
}

#[test]
fn the_survivor_of_an_implied_couple_is_doubted_until_an_entry_settles_it() {
    let father = "name: Tạ Văn Cả; born: 1930; sex: MALE; status: MARRIED";
    let mother = "name: Lê Thị Ất; born: 1932; sex: FEMALE; status: MARRIED";
    let forms = [head(), listed(father, "PARENT"), listed(mother, "PARENT")];
    let moves = "RegisterHousehold; pin: #3; place: 40/412/16666";
    let annulment = format!("AnnulDeath; pin: #2; {COURT}");
    for events in [&[DEATH][..], &[DEATH, moves], &[moves, DEATH]] {
        let mut lines = Vec::from_iter(forms.iter().map(String::as_str));
        lines.extend(events);
        for registry in told(&lines) {
            assert!(is_doubted(&registry, 3), "{events:?}");
            for entry in [
                annulment.as_str(),
                "CorrectPerson; pin: #3; status: DIVORCED_OR_WIDOWED",
                "CorrectPerson; pin: #3; married: Vũ Văn Khác",
            ] {
                let mut registry = registry.clone();
                enter(&mut registry, entry);
                assert!(!is_doubted(&registry, 3), "{events:?}, {entry}");
            }
        }
    }
}

#[test]
fn a_marriage_that_was_over_before_the_death_certifies_no_widow() {
    for (status, is_widow) in [("MARRIED", true), ("DIVORCED_OR_WIDOWED", false)] {
        let mut registry = Registry::default();
        let wife = "RegisterPerson; name: Lê Thị Ất; born: 1962; married: Tạ Văn Giáp";
        let husband = "RegisterPerson; name: Tạ Văn Giáp; born: 1960; sex: MALE";
        for line in [
            format!("{wife}; status: {status}; today: 2026-01-05"),
            format!("{husband}; married: Lê Thị Ất #1; today: 2026-01-05"),
            DEATH.to_owned(),
        ] {
            enter(&mut registry, &line);
        }
        let reading = read(&registry.view, &registry.record(1), today()).unwrap();
        let end = reading.stated_marriage_end(&registry.view).unwrap();
        assert_eq!(end.is_some(), is_widow, "{status}");
    }
}

#[test]
fn an_adoption_ends_a_guardianship_for_as_long_as_it_counts() {
    let people = [
        "RegisterPerson; name: Lư Văn Lâm; born: 2019-07-09; sex: MALE",
        "RegisterPerson; name: Lư Thị Mùi; born: 1960",
        "RegisterPerson; name: Lê Thị Ất; born: 1980",
    ];
    let appoint = "AppointGuardian; pin: #1; with: #2; on: 2025-11-01";
    let adopt = "RegisterAdoption; pin: #1; with: #3; on: 2026-06-01";
    let state = |registry: &Registry| {
        let ward = registry.record(1);
        let mut links = ward.links.iter();
        let link = links.find(|link| link.tie == RelationshipRole::Guardian);
        let end = link.unwrap().ended.as_ref();
        let end = end.map(|end| (end.how, end.date.latest().month()));
        (end, ward.data.legal_representative.is_some())
    };
    let amend = |registry: &mut Registry, date: &str| {
        let words = format!("pin: #1; event: RegisterAdoption{date}");
        enter(registry, &format!("RequestRevert; {words}"));
        let decision = format!("RevertEvent; {words}; as: centre named third@central");
        enter(registry, &decision);
    };
    for events in [[appoint, adopt], [adopt, appoint]] {
        for mut registry in told(&[&people[..], &events[..]].concat()) {
            assert_eq!(state(&registry), (Some((LinkEnding::Adoption, 6)), false));
            amend(&mut registry, "; on: 2026-04-01");
            assert_eq!(state(&registry), (Some((LinkEnding::Adoption, 4)), false));
            amend(&mut registry, "");
            assert_eq!(state(&registry), (None, true));
        }
    }
}

#[test]
fn a_corrected_birth_date_moves_the_links_of_the_birth() {
    for registry in told(&[
        "RegisterPerson; name: Lê Thị Ất; born: 1990",
        "RegisterBirth; name: Lê Thị Bé; born: 2026-01-01; mother: Lê Thị Ất #1",
        "CorrectPerson; pin: #2; born: 2026-11-01",
    ]) {
        for id in [1, 2] {
            let since = registry.record(id).links[0].since;
            assert_eq!(since, CalendarDate::new(2026, 11, 1).unwrap());
        }
    }
}
