//! Online applications, from filing to approval. Steps use the words of [`crate::story`].

mod life_cycle;
mod limits;
mod privacy;
mod steps;
mod town;

use banyan_domain::applications::ApplicationRule::{
    Changed, HeadChanged, NamedTwice, NoHousehold, NoStay, NoWard, NotEntitled, NotNow,
    OtherCommand, OtherPersons, Unknown,
};
use banyan_domain::applications::ApplicationState::{
    Approved, AwaitingAgreement, Invited, Lapsed, Received, Refused, Submitted, Transferred,
};
use banyan_domain::applications::PartyRole::{self, Head, Host, Member, Parent, Partner};
use banyan_domain::applications::{ApplicationId, Figures, Procedure};
use banyan_domain::law::policy::Denial;
use banyan_domain::legacy::has_drifted;
use banyan_domain::outbox::Tracking;
use banyan_domain::{CommandName, FeatureLevel, PersonId, Rejection, View as _};
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use crate::fixtures::day;
use crate::words::place;
use town::{ABSENCE, BIRTH, CITY, HOME, JOIN, MARRIAGE, MOVE, SPLIT, STAY, Town};

struct Case {
    procedure: Procedure,
    applicant: u64,
    command: &'static str,
    /// Who is asked, in order.
    parties: &'static [(PartyRole, u64)],
    ward: &'static str,
    /// The deadline if everybody agrees on Sunday 22 November. The 24th is a holiday.
    due: &'static str,
}

#[rustfmt::skip]
const CASES: &[Case] = &[
    Case { procedure: Procedure::TemporaryResidence, applicant: 1, command: STAY, parties: &[(Member, 2), (Host, 5)], ward: CITY, due: "2026-11-26" },
    Case { procedure: Procedure::Renewal, applicant: 6, command: "RegisterStay; pin: #6; place: 01/001/00004; from: 2026-12-02; until: 2027-12-01", parties: &[], ward: CITY, due: "2026-11-26" },
    Case { procedure: Procedure::EndOfStay, applicant: 6, command: "EndStay; pin: #6", parties: &[], ward: CITY, due: "2026-11-25" },
    Case { procedure: Procedure::Move, applicant: 7, command: JOIN, parties: &[(Head, 3)], ward: HOME, due: "2026-12-02" },
    Case { procedure: Procedure::Move, applicant: 1, command: MOVE, parties: &[(Member, 2)], ward: CITY, due: "2026-12-02" },
    Case { procedure: Procedure::Split, applicant: 1, command: SPLIT, parties: &[(Member, 2), (Head, 3)], ward: HOME, due: "2026-11-30" },
    Case { procedure: Procedure::Absence, applicant: 1, command: ABSENCE, parties: &[], ward: HOME, due: "2026-11-23" },
    Case { procedure: Procedure::Birth, applicant: 2, command: BIRTH, parties: &[(Head, 3)], ward: HOME, due: "2026-11-23" },
    Case { procedure: Procedure::Birth, applicant: 6, command: "RegisterBirth; registered-at: 40/412/16666; mother: Vũ Thị Hoa #6; father: Hồ Văn Khoa #7", parties: &[(Parent, 7)], ward: "40/412/16666", due: "2026-11-23" },
    Case { procedure: Procedure::Death, applicant: 7, command: "RecordDeath; pin: #5; died: DECEASED 2026-11-20 at 01/001/00004", parties: &[], ward: CITY, due: "2026-11-23" },
    Case { procedure: Procedure::Marriage, applicant: 7, command: MARRIAGE, parties: &[(Partner, 6)], ward: HOME, due: "2026-11-30" },
];

#[test]
fn every_procedure_waits_for_its_parties_and_its_office() {
    for case in CASES {
        let (mut town, command) = (Town::new(), case.command);
        let (records, procedure) = (town.records(), case.procedure.label());
        let office = format!("as: registrar {}", &case.ward[7..]);
        let approval = format!("{command}; approves: 1; {office}");
        town.file(
            case.applicant,
            &format!("{command}; procedure: {procedure}"),
        );
        let parties = town.application(1).parties;
        let asked = parties.iter().map(|it| (it.role, it.person.unwrap().get()));
        assert_eq!(Vec::from_iter(asked), case.parties, "{command}");
        for (_, party) in case.parties {
            assert_eq!(town.state(), AwaitingAgreement, "{command}");
            town.refuses(&approval, NotNow);
            town.answer(*party, "AGREE");
        }
        let filed = town.application(1);
        assert_eq!(
            (filed.state, filed.until, filed.filing.place),
            (Submitted, day(case.due), place(case.ward)),
            "{command}"
        );
        if case.procedure == Procedure::Marriage {
            town.refuses(&approval, NotNow);
            town.decide("INVITE");
            assert_eq!(town.state(), Invited);
        }
        town.refuses(
            &format!("{command}; approves: 1; as: registrar 16669"),
            Unknown,
        );
        let read = town.application(1).version();
        assert_eq!(town.records(), records, "{command}");

        town.run(&approval);
        if command.starts_with("RequestMove") {
            assert_eq!(
                (town.state(), town.records()),
                (Transferred, records.clone())
            );
            town.run("ConfirmMove; pin: #1; number: 1; as: registrar 16663");
        }
        assert_eq!(town.state(), Approved, "{command}");
        assert_ne!(town.records(), records, "{command}");
        town.refuses(&format!("{approval}; expects: {read}"), Changed);
        town.refuses(&approval, NotNow);
        let figures = town.figures();
        assert_eq!(
            (figures.filed, figures.decided, figures.registered_online),
            (1, 1, 1)
        );
        assert_eq!(
            figures.registered,
            Town::new().figures().registered + 1,
            "{command}"
        );
    }
    let is_covered = |it: &&Procedure| CASES.iter().any(|case| case.procedure == **it);
    let others = Vec::from_iter(Procedure::ALL.iter().filter(|it| !is_covered(it)));
    assert_eq!(others, [&Procedure::Guests]);
}

#[test]
fn a_report_of_guests_is_entered_at_once_unless_a_guest_is_refused() {
    let visit = "NotifyStay; place: 40/412/16663/Số 1; arrived: 2026-11-22; until: 2026-11-25";
    let mut town = Town::new();
    town.file(1, &format!("{visit}; pin: #5"));
    let stays = Vec::from_iter(town.registry.view.short_stays());
    let host = stays[0].host.as_ref().unwrap().pin;
    assert_eq!((stays.len(), stays[0].person), (1, PersonId(5)));
    assert_eq!(
        (town.state(), host),
        (Received, town.registry.record(1).pin)
    );
    town.refuses("AnswerApplication; by: #1; step: WITHDRAW", NotNow);

    let mut town = Town::new();
    let unknown = "pin: 040090700001";
    town.refuses(
        &format!("FileApplication; by: #5; for: {visit}; pin: #1"),
        NotEntitled,
    );
    let too_long = format!("FileApplication; by: #1; until: 2027-03-01; for: {visit}; {unknown}");
    let refusal = town.send(&too_long);
    assert!(
        matches!(refusal, Err(Rejection::ResidenceRefused { .. })),
        "{refusal:?}"
    );
    town.file(1, &format!("{visit}; {unknown}"));
    assert_eq!(
        (town.state(), town.registry.view.short_stays().count()),
        (Submitted, 0)
    );
    // The office corrects the guest's PIN.
    town.run(&format!(
        "{visit}; pin: #5; approves: 1; as: registrar 16663"
    ));
    assert_eq!(
        (town.state(), town.registry.view.short_stays().count()),
        (Approved, 1)
    );
}

#[test]
fn filing_checks_the_applicant_and_what_they_typed() {
    let mut town = Town::new();
    for (applicant, command, rule) in [
        (7, ABSENCE, NotEntitled),
        (
            3,
            "DeclareAbsence; pin: #4; from: 2026-11-22; until: 2026-12-22",
            NotEntitled,
        ),
        (3, BIRTH, NotEntitled),
        (1, MARRIAGE, NotEntitled),
        (
            1,
            "RecordDeath; pin: #1; died: DECEASED 2026-11-20 at 40/412/16663",
            NotEntitled,
        ),
        (1, "RecordDeath; pin: #3; died: DECEASED 2026-11-20", NoWard),
        (
            1,
            "RecordDeath; pin: #3; died: MISSING 2026-11-20; procedure: DEATH",
            OtherCommand,
        ),
        (
            1,
            "RecordDeath; pin: record 3; died: DECEASED 2026-11-20",
            OtherCommand,
        ),
        (1, "EndResidence; pin: #1; procedure: MOVE", OtherCommand),
        (1, "RegisterHousehold; pin: #1; place: 42", NoWard),
        (1, "EndStay; pin: #1", NoStay),
        (
            7,
            "RegisterMarriage; pin: #7; with: #7; at: 40/412/16663",
            NamedTwice,
        ),
        (
            7,
            "RegisterHousehold; pin: #7; place: 40/412/16663; procedure: SPLIT",
            NoHousehold,
        ),
        (
            2,
            "RegisterBirth; mother: Mai Thị Dung #2; joins: #5 CHILD",
            OtherCommand,
        ),
        (
            2,
            "RegisterBirth; mother: Mai Thị Dung #2; joins: #2 CHILD; registered-at: 01/001/00004",
            NoHousehold,
        ),
    ] {
        town.refuses(
            &format!("FileApplication; by: #{applicant}; for: {command}"),
            rule,
        );
    }
    let unborn = town.send(&format!(
        "FileApplication; by: #2; born: 2026-11-23; for: {BIRTH}"
    ));
    assert!(matches!(unborn, Err(Rejection::DateInFuture { .. })));
    let at_the_counter = town.send(&format!(
        "FileApplication; by: #1; as: centre; for: {ABSENCE}"
    ));
    assert!(matches!(at_the_counter, Err(Rejection::NotAllowed { .. })));

    town.file(
        2,
        "DeclareAbsence; pin: #4; from: 2026-11-22; until: 2026-12-22",
    );
    assert_eq!(town.state(), Submitted, "a parent applies for a minor");
}

#[test]
fn an_approval_corrects_details_but_not_persons() {
    let mut town = Town::new();
    town.file(1, MOVE);
    town.answer(2, "AGREE");
    let request = format!("RequestMove; approves: 1; place: {CITY}");
    town.refuses(
        &format!("{request}; members: #1 HEAD, #4 CHILD"),
        OtherPersons,
    );
    town.refuses(
        &format!("{request}; members: #1 HEAD, #2 SPOUSE, #3 PARENT"),
        OtherPersons,
    );
    town.refuses(&format!("{MOVE}; with: #5; approves: 1"), OtherPersons);
    town.refuses(
        &format!("{MOVE}; until: 2027-06-01; approves: 1"),
        OtherCommand,
    );
    town.run(&format!(
        "RegisterHousehold; pin: #2; members: #1 SPOUSE, #4 CHILD; place: {CITY}/Số 9; approves: 1"
    ));
    let home = town.registry.record(1).data.permanent_residence.clone();
    assert_eq!(
        (town.state(), home),
        (Approved, place(&format!("{CITY}/Số 9")))
    );
}

#[test]
fn an_agreement_does_not_bind_a_new_head() {
    let mut town = Town::new();
    town.file(7, JOIN);
    town.answer(3, "AGREE");
    town.run("ChangeHead; pin: #1; members: #2 SPOUSE, #3 PARENT, #4 CHILD");
    town.refuses(&format!("{JOIN}; approves: 1"), HeadChanged);
    town.decide("PAPER_CONSENT");
    town.run(&format!("{JOIN}; approves: 1"));
}

#[test]
fn a_parent_must_still_speak_for_the_child_at_the_approval() {
    let absence = ABSENCE.replace("#1", "#4");
    let mut town = Town::new();
    town.file(2, &absence);
    town.run("BarParent; pin: #4; with: #2");
    town.refuses(&format!("{absence}; approves: 1"), NotEntitled);
    town.run("LiftParentBar; pin: #4; with: #2");
    town.run(&format!("{absence}; approves: 1"));
}

#[test]
fn an_application_shows_that_its_registration_was_taken_back() {
    let death = "RecordDeath; pin: #5; died: DECEASED 2026-11-20 at 01/001/00004";
    let birth = BIRTH.split_once("; joins").unwrap().0;
    for (command, undoing) in [
        (ABSENCE, "RevertEvent; pin: #1; event: DeclareAbsence"),
        (
            death,
            "AnnulDeath; pin: #5; basis: COURT_DECISION; document: COURT_DECISION 1",
        ),
        (birth, "RequestVoid; pin: #8\nVoidRecord; pin: #8"),
    ] {
        let mut town = Town::new();
        town.file(1, command);
        town.today = day("2026-11-23");
        town.run(&format!("{command}; approves: 1"));
        let approved = town.application(1);
        assert_eq!(
            approved.is_taken_back(&town.registry.view),
            Ok(false),
            "{command}"
        );
        town.today = day("2026-11-25");
        town.run(undoing);
        assert_eq!(
            approved.is_taken_back(&town.registry.view),
            Ok(true),
            "{command}"
        );
    }
}

#[test]
fn officers_do_not_decide_for_their_own_family() {
    let death = "RecordDeath; pin: #7; died: DECEASED 2026-11-20 at 40/412/16663";
    let mut town = Town::new();
    town.run("NameOfficer; pin: #2; acts-as: dung@ward");
    town.file(1, death);
    for step in [
        &format!("{death}; approves: 1"),
        "DecideApplication; step: REFUSE",
    ] {
        let denial = Denial::OwnAffair;
        let result = town.send(&format!("{step}; as: registrar 16663 named dung@ward"));
        assert_eq!(result, Err(Rejection::NotAllowed { denial }), "{step}");
    }
}

#[test]
fn the_end_of_a_move_request_closes_its_application() {
    for (step, state) in [
        ("ConfirmMove; as: registrar 16663", Approved),
        ("RefuseMove; as: registrar 16663", Refused),
        ("WithdrawMove; as: registrar 00004", Refused),
        ("RecordDeath; died: DECEASED 2026-11-22", Lapsed),
    ] {
        let mut town = Town::new();
        town.file(1, MOVE);
        town.answer(2, "AGREE");
        town.run(&format!("{MOVE}; approves: 1; as: registrar 00004"));
        town.refuses("AnswerApplication; by: #1; step: WITHDRAW", NotNow);
        town.refuses("AnswerApplication; by: #2; step: DECLINE", NotNow);
        town.run(&format!("{step}; pin: #2; number: 1; reason: has not left"));
        // The reason is written for the other ward, not for the applicant.
        let last = town.application(1).history.pop().unwrap();
        assert_eq!((town.state(), last.note), (state, None));
        let has_moved = town.registry.record(1).data.permanent_residence == place(CITY);
        assert_eq!(has_moved, state == Approved, "{step}");
    }
}

#[test]
fn a_birth_whose_residence_is_refused_registers_nothing() {
    let mut town = Town::new();
    town.file(2, BIRTH);
    town.decide("PAPER_CONSENT");
    town.run("RecordDeath; pin: #3; died: DECEASED 2026-11-22");
    let (records, filed) = (town.records(), town.application(1));
    let next = |town: &Town| {
        let counters = town.registry.view.counters().unwrap();
        (counters.next_person, counters.next_event, town.figures())
    };
    let before = next(&town);
    // Nobody joins a household that has no head.
    let refusal = town.send(&format!(
        "{BIRTH}; approves: 1; document: BIRTH_CERTIFICATE 77"
    ));
    assert!(
        matches!(refusal, Err(Rejection::ResidenceRefused { .. })),
        "{refusal:?}"
    );
    assert_eq!(
        (town.records(), town.application(1), next(&town)),
        (records, filed, before)
    );

    let (alone, _) = BIRTH.split_once("; joins").unwrap();
    town.run(&format!(
        "{alone}; approves: 1; document: BIRTH_CERTIFICATE 77"
    ));
    assert_eq!(
        (town.state(), town.registry.record(8).residence),
        (Approved, None)
    );
}

#[test]
fn a_newborns_residence_is_an_event_of_its_own() {
    for undoing in [
        "RevertEvent; pin: #8; event: JoinHousehold",
        "EndResidence; pin: #8; how: ANNULLED",
        "RequestVoid; pin: #8\nVoidRecord; pin: #8",
    ] {
        let mut town = Town::new();
        town.file(2, BIRTH);
        town.answer(3, "AGREE");
        town.run(&format!("{BIRTH}; approves: 1; as: registrar 16663"));
        let versions = town.registry.view.history(PersonId(8));
        let made = versions.map(|it| (it.provenance.command, it.provenance.position.index));
        let commands = [CommandName::RegisterBirth, CommandName::JoinHousehold];
        assert_eq!(
            Vec::from_iter(made),
            commands.map(|it| (it, town.registry.index()))
        );
        assert_eq!(town.household_of(3), [3, 1, 2, 4, 8]);

        town.run(undoing);
        assert_eq!(town.household_of(3), [3, 1, 2, 4], "{undoing}");
        let child = town.registry.record(8);
        let parents = child.links.iter().filter(|it| it.holds()).count();
        assert_eq!(parents, if child.is_voided() { 0 } else { 2 }, "{undoing}");
        for person in [1, 2, 3].map(|id| town.registry.record(id)) {
            assert_eq!(has_drifted(&town.registry.view, &person), Ok(false));
        }
    }
}

#[test]
fn a_marriage_at_the_counter_closes_both_applications_and_counts_once() {
    let mut town = Town::new();
    let registered = town.figures().registered;
    town.file(7, MARRIAGE);
    town.file(
        6,
        &format!("RegisterMarriage; pin: #6; with: #7; at: {HOME}; application: 2"),
    );
    town.run(MARRIAGE);
    assert_eq!([1, 2].map(|it| town.application(it).state), [Approved; 2]);
    assert_eq!(town.figures().registered, registered + 1);
}

#[test]
fn the_figures_count_the_offices_own_working_days() {
    let mut town = Town::new();
    let registered = town.figures().registered;
    town.file(1, ABSENCE);
    town.file(7, &format!("{JOIN}; application: 2"));
    town.today = day("2026-11-26");
    town.run(&format!("{ABSENCE}; approves: 1"));
    town.answer(3, "AGREE; application: 2");
    town.today = day("2026-11-30");
    town.decide("REFUSE; application: 2");
    town.run(JOIN);
    let expected = Figures {
        filed: 2,
        decided: 2,
        refused: 1,
        late: 1,
        working_days: 3 + 2,
        registered: registered + 2,
        registered_online: 1,
    };
    assert_eq!(town.figures(), expected);
}

#[test]
fn nothing_is_filed_approved_or_counted_below_level_five() {
    let mut town = Town::new();
    let figures = town.figures();
    town.registry.view.set_level(FeatureLevel::RELEASE_0_4);
    let refusal = town.send(&format!("FileApplication; by: #1; for: {ABSENCE}"));
    assert!(matches!(refusal, Err(Rejection::DirectoryRefused { .. })));
    town.refuses(&format!("{ABSENCE}; approves: 1"), Unknown);
    town.run(ABSENCE);
    assert_eq!(town.figures(), figures);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn a_tracking_number_is_read_as_people_type_it(bytes: [u8; 10], junk: String) {
        let id = ApplicationId::from_bytes(bytes);
        let text = id.to_string();
        let sloppy = text.to_lowercase().replace('0', "o").replace('1', "l").replace('-', " ");
        for typed in [&text, &text[2..], &sloppy, &text.replace('-', ""), &text[2..].replace('-', "")] {
            prop_assert_eq!(ApplicationId::parse(typed).unwrap(), id);
        }
        let queued = Tracking::from_bytes(bytes).to_string();
        for wrong in [&text[..20], &format!("{text}0"), &format!("{}U", &text[..20]), &queued] {
            prop_assert!(ApplicationId::parse(wrong).is_err());
        }
        let _ = ApplicationId::parse(&junk);
    }
}
