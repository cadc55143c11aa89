//! Agreement, requests for more, withdrawal, lapse and deadlines.

use banyan_domain::applications::ApplicationRule::{Changed, NotNow, Unknown};
use banyan_domain::applications::ApplicationState::{
    AwaitingAgreement, Lapsed, MoreAsked, Refused, Submitted, Withdrawn,
};
use banyan_domain::applications::ApplicationView as _;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::{EventKind, PersonId};

use super::town::{ABSENCE, BIRTH, JOIN, MARRIAGE, STAY, Town};
use crate::fixtures::day;

#[test]
fn only_those_who_are_asked_answer_and_a_decline_is_final() {
    let mut town = Town::new();
    town.file(1, STAY);
    for step in ["AGREE", "DECLINE", "WITHDRAW", "SUPPLY"] {
        town.refuses(&format!("AnswerApplication; by: #3; step: {step}"), Unknown);
    }
    town.refuses(
        "AnswerApplication; by: #2; step: AGREE; application: 2",
        Unknown,
    );
    town.refuses("AnswerApplication; by: #1; step: AGREE", NotNow);
    town.refuses("AnswerApplication; by: #2; step: WITHDRAW", NotNow);
    town.answer(2, "AGREE");
    town.refuses("AnswerApplication; by: #2; step: AGREE", NotNow);
    town.answer(5, "AGREE");
    assert_eq!(town.state(), Submitted);

    let read = town.application(1).version();
    town.answer(5, "DECLINE");
    assert_eq!(town.state(), AwaitingAgreement);
    town.refuses(&format!("{STAY}; approves: 1; expects: {read}"), Changed);
    town.refuses(&format!("{STAY}; approves: 1"), NotNow);
    town.refuses("AnswerApplication; by: #5; step: AGREE", NotNow);
}

#[test]
fn a_parent_answers_for_a_minor() {
    let mut town = Town::new();
    town.file(
        3,
        "RequestMove; members: #3 HEAD, #4 CO_TENANT; place: 01/001/00004",
    );
    town.refuses("AnswerApplication; by: #7; step: AGREE", Unknown);
    town.answer(2, "AGREE");
    assert_eq!(town.state(), Submitted);
}

#[test]
fn a_paper_consent_stands_for_one_party() {
    let mut town = Town::new();
    town.file(1, STAY);
    town.answer(5, "DECLINE");
    let paper = "DecideApplication; step: PAPER_CONSENT";
    town.refuses(&format!("{paper}; as: registrar 16663"), Unknown);
    town.refuses(&format!("{paper}; expects: 1"), Changed);
    town.refuses(&format!("{paper}; party: 2"), NotNow);
    town.run(&format!("{paper}; party: 1; as: registrar 00004"));
    town.refuses(&format!("{paper}; party: 1"), NotNow);
    assert_eq!(town.state(), AwaitingAgreement);
    town.run(&format!("{paper}; party: 0"));
    assert_eq!(town.state(), Submitted);
}

#[test]
fn a_decline_stops_that_applicants_requests_for_a_year() {
    let mut town = Town::new();
    town.file(7, JOIN);
    town.answer(3, "DECLINE");
    town.answer(7, "WITHDRAW");
    for (today, applicant, is_asked) in [
        ("2027-11-21", 7, false),
        ("2027-11-21", 6, true),
        ("2027-11-22", 7, true),
    ] {
        let mut town = Town {
            today: day(today),
            ..town.clone()
        };
        let command = JOIN.replace("#7", &format!("#{applicant}"));
        town.file(applicant, &format!("{command}; application: 2"));
        let asked = town
            .registry
            .view
            .application_ids(&DirectoryKey::AskedOf(PersonId(3)));
        assert_eq!(
            asked.unwrap().contains(&town.application(2).id),
            is_asked,
            "{today}"
        );
        let answer = town.send("AnswerApplication; by: #3; step: AGREE; application: 2");
        assert_eq!(answer.is_ok(), is_asked, "{today}");
    }
}

#[test]
fn an_answer_to_the_office_starts_its_deadline_again() {
    let mut town = Town::new();
    town.file(1, &format!("{ABSENCE}; scans: 1"));
    town.refuses("AnswerApplication; by: #1; step: SUPPLY; scans: 2", NotNow);
    town.refuses("DecideApplication; step: INVITE", NotNow);
    town.decide("ASK; reason: the employer's letter");
    assert_eq!(
        (town.state(), town.application(1).until),
        (MoreAsked, day("2026-12-02"))
    );
    town.today = day("2026-11-27");
    town.answer(1, "SUPPLY; scans: 2");
    let supplied = town.application(1);
    assert_eq!(
        (supplied.state, supplied.until, supplied.scans.len()),
        (Submitted, day("2026-11-30"), 2)
    );
}

#[test]
fn a_closed_application_takes_no_further_step() {
    for (closing, state) in [
        ("AnswerApplication; by: #7; step: WITHDRAW", Withdrawn),
        ("DecideApplication; step: REFUSE", Refused),
    ] {
        let mut town = Town::new();
        town.file(7, JOIN);
        town.answer(3, "AGREE");
        town.run(closing);
        assert_eq!(town.state(), state);
        town.today = day("2027-11-22");
        town.refuses(&format!("{JOIN}; approves: 1"), NotNow);
        for step in "ASK REFUSE INVITE PAPER_CONSENT LAPSE EXPIRE_SCANS APPROVE COMPLETE".split(' ')
        {
            town.refuses(&format!("DecideApplication; step: {step}"), NotNow);
        }
        for step in [
            "#7; step: WITHDRAW",
            "#7; step: SUPPLY",
            "#3; step: DECLINE",
        ] {
            town.refuses(&format!("AnswerApplication; by: {step}"), NotNow);
        }
    }
}

#[test]
fn only_an_approval_approves() {
    let mut town = Town::new();
    town.file(1, ABSENCE);
    town.refuses("DecideApplication; step: APPROVE", NotNow);
    town.refuses("DecideApplication; step: COMPLETE", NotNow);
}

#[test]
fn an_application_lapses_only_after_a_citizens_last_day() {
    let (agree, lapse) = (
        "AnswerApplication; by: #6; step: AGREE",
        "DecideApplication; step: LAPSE",
    );
    for (steps, last_day) in [
        (String::new(), "2026-12-02"),
        (
            format!("{agree}\nDecideApplication; step: ASK"),
            "2026-12-02",
        ),
        (
            format!("{agree}\nDecideApplication; step: INVITE"),
            "2027-01-21",
        ),
    ] {
        let mut town = Town::new();
        town.file(7, MARRIAGE);
        town.run(&steps);
        town.today = day(last_day);
        town.refuses(lapse, NotNow);
        town.today = town.today.next();
        town.run(lapse);
        assert_eq!(town.state(), Lapsed);
    }
    let mut town = Town::new();
    town.file(1, ABSENCE);
    town.today = day("2027-11-22");
    town.refuses(lapse, NotNow);
}

#[test]
fn deadlines_skip_days_off_and_the_late_afternoon() {
    let birth = BIRTH.split_once("; joins").unwrap().0;
    for (command, today, minutes, due) in [
        (birth, "2026-11-23", 179, "2026-11-23"),
        (birth, "2026-11-23", 180, "2026-11-25"),
        (birth, "2026-11-24", 0, "2026-11-25"),
        (birth, "2026-11-27", 180, "2026-11-30"),
        (birth, "2026-11-28", 0, "2026-11-30"),
        (ABSENCE, "2026-11-25", 180, "2026-11-26"),
        (ABSENCE, "2026-12-31", 0, "2027-01-04"),
        (ABSENCE, "2027-02-03", 0, "2027-02-11"),
    ] {
        let mut town = Town {
            today: day(today),
            minutes,
            ..Town::new()
        };
        town.file(1, command);
        assert_eq!(town.application(1).until, day(due), "{today} +{minutes}");
    }
}

#[test]
fn only_a_portals_application_has_events_and_only_for_a_new_state() {
    let mut town = Town::new();
    town.file(1, &format!("{ABSENCE}; application: 2"));
    town.file(1, &format!("{STAY}; portal: national"));
    town.answer(2, "AGREE");
    town.answer(5, "AGREE; portal: national");
    town.run("RecordDeath; pin: #1; died: DECEASED 2026-11-22");
    let view = &town.registry.view;
    let events = view
        .events()
        .iter()
        .filter(|it| it.kind == EventKind::ApplicationChanged);
    let told = events.map(|it| view.application_event(it.sequence).unwrap().unwrap());
    let id = town.application(1).id;
    assert_eq!(
        Vec::from_iter(told),
        [AwaitingAgreement, Submitted, Lapsed].map(|it| (id, it))
    );
    assert!(
        view.events()
            .iter()
            .zip(1..)
            .all(|(event, at)| event.sequence.get() == at)
    );
}
