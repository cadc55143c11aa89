//! Move requests. Steps use the words of [`crate::story`], separated by `; `.

use banyan_domain::residence::moves::MoveState::{
    self, Completed, Lapsed, Open, Refused, Withdrawn,
};
use banyan_domain::residence::moves::{MoveView as _, MoverState};
use banyan_domain::{CalendarDate, PersonVersion, View as _};

use crate::story::Registry;
use crate::words::place;

const NEW_HOME: &str = "01/001/00004";
const OK: &str = "outcome: accepted";
const OUTSIDE: &str = "outside the actor's area";
const CLOSED: &str = "no longer open";
const COUPLE: &str = "members: #1 HEAD, #2 SPOUSE";

struct Town(Registry);

impl Town {
    /// Persons 1 to 3 are a household in ward 16663, 4 lives in 16666, and 5 is a head in 00004.
    fn new() -> Self {
        let mut town = Self(Registry::default());
        let old = "40/412/16663";
        for (home, born) in [old, old, old, "40/412/16666", NEW_HOME].iter().zip(1980..) {
            town.step(
                &format!("RegisterPerson; born: {born}; lives-at: {home}"),
                OK,
            );
        }
        let family = "pin: #1; members: #2 SPOUSE, #3 SIBLING; on: 2020-01-01";
        town.step(&format!("RegisterHousehold; {family}; place: {old}"), OK);
        town.step(
            &format!("RegisterHousehold; pin: #5; place: {NEW_HOME}"),
            OK,
        );
        town
    }

    #[track_caller]
    fn step(&mut self, words: &str, expected: &str) {
        self.0.step(words, expected);
    }

    #[track_caller]
    fn request(&mut self, words: &str, expected: &str) {
        self.step(
            &format!("RequestMove; {words}; as: registrar 00004; place: {NEW_HOME}"),
            expected,
        );
    }

    #[track_caller]
    fn answer(&mut self, command: &str, ward: &str, expected: &str) {
        self.step(
            &format!("{command}; pin: #1; number: 1; as: registrar {ward}"),
            expected,
        );
    }

    fn person(&self, person: u64) -> PersonVersion {
        self.0.record(person)
    }

    fn records(&self) -> [PersonVersion; 5] {
        [1, 2, 3, 4, 5].map(|person| self.person(person))
    }

    fn state(&self) -> MoveState {
        self.0.view.move_request(1).unwrap().unwrap().state
    }

    fn household_of(&self, person: u64) -> Vec<u64> {
        let household = self.person(person).residence.unwrap().household().unwrap();
        let household = self.0.view.household(household).unwrap().unwrap();
        household.living().map(|it| it.person.get()).collect()
    }
}

#[test]
fn nothing_changes_until_every_old_ward_has_confirmed() {
    let mut town = Town::new();
    let before = town.records();
    town.request(&format!("{COUPLE}, #4 SIBLING; on: 2026-11-01"), OK);
    town.step("CorrectPerson; pin: #1; as: registrar 00004", OUTSIDE);
    for ward in ["00004", "16669"] {
        town.answer("ConfirmMove", ward, OUTSIDE);
    }
    town.answer("ConfirmMove; reason: has left", "16666", OK);
    let reason = town.0.view.move_request(1).unwrap().unwrap().reason;
    assert_eq!(reason.unwrap().as_str(), "has left");
    town.answer("ConfirmMove", "16666", "no person in the request waits");
    assert_eq!((town.state(), town.records()), (Open, before));

    town.answer("ConfirmMove", "16663", "HEAD_MISSING");
    assert_eq!(town.state(), Completed);
    assert_eq!(
        (town.household_of(1), town.household_of(3)),
        (vec![1, 2, 4], vec![3])
    );
    assert_eq!(town.person(4).data.permanent_residence, place(NEW_HOME));
    assert_eq!(town.person(4).since, CalendarDate::parse("2026-11-01").ok());
    town.answer("WithdrawMove", "00004", CLOSED);
}

#[test]
fn a_refusal_or_withdrawal_frees_everybody() {
    for (answer, by, not_by, state) in [
        ("RefuseMove", "16663", "00004", Refused),
        ("WithdrawMove", "00004", "16663", Withdrawn),
    ] {
        let mut town = Town::new();
        let before = town.records();
        town.request(COUPLE, OK);
        town.request("members: #2 HEAD", "already in an open move request");
        town.answer(answer, not_by, OUTSIDE);
        town.answer(
            &format!("{answer}; pin: #3"),
            by,
            "no move request with that number",
        );
        town.answer(answer, by, OK);
        town.answer("ConfirmMove", "16663", CLOSED);
        assert_eq!((town.state(), town.records()), (state, before));
        town.request("members: #2 HEAD", OK);
    }
}

#[test]
fn a_family_joins_a_household_unless_that_has_changed() {
    for (meanwhile, expected, members) in [
        ("CorrectPerson; pin: #5; called: Tí", OK, vec![5, 1, 2]),
        (
            "RegisterHousehold; pin: #5; place: 42",
            "has changed",
            vec![1, 2, 3],
        ),
        (
            "RecordDeath; pin: #5; died: DECEASED 2026-11-22",
            "has changed",
            vec![1, 2, 3],
        ),
    ] {
        let mut town = Town::new();
        town.request("members: #1 SIBLING, #2 SIBLING; with: #5", OK);
        town.step(meanwhile, OK);
        town.answer("ConfirmMove", "16663", expected);
        assert_eq!(town.household_of(1), members);
    }
}

#[test]
fn visitors_keep_their_home_and_renew_without_a_confirmation() {
    let mut town = Town::new();
    let until = |town: &Town| town.person(2).data.temporary_residence.as_ref()?.until();
    town.request(&format!("{COUPLE}; until: 2026-11-30"), "30 days");
    town.request(&format!("{COUPLE}; until: 2027-03-01"), OK);
    assert_eq!(until(&town), None);
    town.answer("ConfirmMove", "16663", OK);
    town.request(&format!("{COUPLE}; until: 2027-09-01"), OK);
    assert_eq!(until(&town), CalendarDate::parse("2027-09-01").ok());
    assert_eq!(town.household_of(1), [1, 2, 3]);
}

#[test]
fn a_request_lapses_when_one_of_its_records_is_overtaken() {
    let merge = "RegisterPerson; born: 1981\nReportDuplicate; as: registrar 40; pin: #6; with: #2\n\
                 MergeRecords; pin: #6; with: #2";
    for (steps, state) in [
        (
            "RecordDeath; pin: #2; died: DECEASED 2026-11-22",
            MoverState::Gone,
        ),
        (
            "RegisterHousehold; pin: #1; members: #2 SPOUSE; place: 42",
            MoverState::Moved,
        ),
        (
            "EndResidence; pin: #2; how: SETTLED_ABROAD",
            MoverState::Moved,
        ),
        (
            "RequestVoid; pin: #2\nVoidRecord; pin: #2",
            MoverState::RecordChanged,
        ),
        (merge, MoverState::RecordChanged),
    ] {
        let mut town = Town::new();
        town.request(COUPLE, OK);
        steps.lines().for_each(|step| town.step(step, OK));
        let request = town.0.view.move_request(1).unwrap().unwrap();
        assert_eq!(
            (request.state, request.movers[1].state),
            (Lapsed, state),
            "{steps}"
        );
        town.answer("ConfirmMove", "16663", CLOSED);
        town.request("members: #1 HEAD", OK);
    }
}

#[test]
fn a_request_lapses_when_the_ground_of_an_exemption_goes() {
    let absence = format!(
        "DeclareAbsence; case: MOVING; place: {NEW_HOME}; from: 2026-11-22; until: 2026-12-22"
    );
    let elsewhere = absence.replace(NEW_HOME, "01/001/00001");
    for (ground, undone) in [
        (&*absence, "EndAbsence"),
        (&*absence, &*elsewhere),
        ("EndResidence", "RegisterHousehold; place: 40"),
    ] {
        let mut town = Town::new();
        town.step(&format!("{ground}; pin: #4"), OK);
        town.request("members: #1 HEAD, #4 SIBLING", OK);
        town.step(&format!("{undone}; pin: #4"), OK);
        assert_eq!(town.state(), Lapsed, "{undone}");
    }
}

#[test]
fn a_request_survives_a_new_pin_and_a_reform() {
    let mut town = Town::new();
    town.request(COUPLE, OK);
    town.step("CorrectPerson; pin: #1; born: 1979", OK);
    town.step("ReestablishPin; pin: #1", OK);
    for units in ["16669 in 412 <- 16669 16663", "00001 in 001 <- 00001 00004"] {
        town.step(
            &format!("ReformUnits; since: 2026-11-22; units: {units}"),
            OK,
        );
    }
    town.answer("ConfirmMove", "16669", OK);
    town.step(
        "CorrectPerson; pin: #2; called: Tí; as: registrar 00001",
        OK,
    );
}

#[test]
fn a_request_is_checked_without_revealing_the_record() {
    let mut town = Town::new();
    town.request("members: #1 HEAD, #1 SPOUSE", "named twice");
    town.request("members: #1 HEAD, 040090000000 SPOUSE", "MEMBER_NOT_FOUND");
    town.request("members: #1 SIBLING; with: #2", OUTSIDE);
    town.request("members: #4 HEAD; consent: no", "RESIDENCE_REFUSED");
    town.request(&format!("{COUPLE}; place: 42"), OUTSIDE);
    // Only the old ward learns since when they live there.
    town.request(&format!("{COUPLE}; on: 2019-01-01"), OK);
    town.answer("ConfirmMove", "16663", "present residence");
}

#[test]
fn a_retry_is_authorised_again_and_moves_nobody_twice() {
    let mut town = Town::new();
    town.request(&format!("{COUPLE}; key: ask"), OK);
    town.answer("ConfirmMove; key: yes", "16663 named lan@ward", OK);
    let moved = town.records();
    town.request(&format!("{COUPLE}; key: ask"), OK);
    town.answer("ConfirmMove; key: yes", "16663 named lan@ward", OK);
    town.answer("ConfirmMove; key: yes", "42 named lan@ward", OUTSIDE);
    assert_eq!(
        (town.records(), town.0.view.last_move().unwrap()),
        (moved, 1)
    );
}

#[test]
fn officers_do_not_confirm_their_own_move() {
    let mut town = Town::new();
    town.step("NameOfficer; pin: #2; acts-as: lan@ward", OK);
    town.request(COUPLE, OK);
    town.answer("ConfirmMove", "16663 named lan@ward", "their own record");
}

#[test]
fn requests_need_level_three() {
    let mut town = Town::new();
    town.0
        .view
        .set_level(banyan_domain::FeatureLevel::RELEASE_0_2);
    town.request(COUPLE, "must be finalized");
}
