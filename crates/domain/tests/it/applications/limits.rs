//! The limits on applications, scans, requests for agreement and correction requests.

use banyan_domain::applications::ApplicationRule::{
    AlreadyFiled, NotNow, StaleUpload, TooManyFiled, TooManyOpen, TooManyScans,
};
use banyan_domain::applications::{ASKED_MAX, ApplicationView as _, LISTED_MAX};
use banyan_domain::registers::attachments::AttachmentView as _;
use banyan_domain::registers::verify_registers;
use banyan_domain::sharing::directory::{
    CorrectionCommand, CorrectionStep, DirectoryKey, DirectoryView as _,
};
use banyan_domain::{Command, FeatureLevel, PersonId, Reason, Rejection};

use super::town::{ABSENCE, BIRTH, HOME, JOIN, Town};
use crate::fixtures::{NOON, application_id, centre, day};
use crate::words::{Given, fields};

/// Person 7 reports the death of a different stranger under each number.
fn death(number: u64) -> String {
    format!(
        "FileApplication; by: #7; application: {number}; for: RecordDeath; \
         pin: 0400507{number:05}; died: DECEASED 2026-11-20 at {HOME}"
    )
}

fn guest(number: u64, today: impl std::fmt::Display) -> String {
    format!(
        "FileApplication; by: #7; application: {number}; for: NotifyStay; pin: #5; place: {HOME}; \
         arrived: {today}; until: {today}"
    )
}

#[test]
fn five_are_open_and_ten_are_filed_in_thirty_days() {
    let mut town = Town::new();
    (1..=5).for_each(|number| town.run(&death(number)));
    town.refuses(&death(6), TooManyOpen);
    for number in 6..=10 {
        town.answer(7, &format!("WITHDRAW; application: {}", number - 5));
        town.run(&death(number));
    }
    town.answer(7, "WITHDRAW; application: 10");
    town.today = day("2026-12-21");
    town.refuses(&death(11), TooManyFiled);
    (21..=30).for_each(|number| town.run(&guest(number, "2026-12-21")));
    town.refuses(&guest(31, "2026-12-21"), TooManyFiled);
    town.today = day("2026-12-22");
    town.run(&death(11));
    town.run(&guest(31, "2026-12-22"));
}

#[test]
fn an_open_application_is_not_filed_twice_but_a_twin_is_born() {
    let mut town = Town::new();
    town.file(1, ABSENCE);
    town.refuses(
        &format!("FileApplication; by: #1; for: {ABSENCE}; application: 2"),
        AlreadyFiled,
    );
    town.refuses(
        &format!("FileApplication; by: #7; for: {JOIN}"),
        AlreadyFiled,
    );
    town.file(2, &format!("{BIRTH}; application: 2"));
    town.refuses(
        &format!("FileApplication; by: #2; for: {BIRTH}; application: 3"),
        AlreadyFiled,
    );
    town.file(
        2,
        &format!("{}; application: 3", BIRTH.replace("Thị An", "Thị Yên")),
    );
}

#[test]
fn a_full_list_drops_its_oldest_closed_application() {
    let mut town = Town::new();
    town.run(&death(1));
    for number in 2..=LISTED_MAX as u64 + 1 {
        town.today = town.today.next();
        town.run(&guest(number, town.today));
    }
    let listed = town
        .registry
        .view
        .application_ids(&DirectoryKey::FiledBy(PersonId(7)))
        .unwrap();
    assert_eq!(
        (listed.len(), &listed[..2]),
        (LISTED_MAX, &[1, 3].map(application_id)[..])
    );
}

#[test]
fn a_person_is_shown_two_hundred_open_requests() {
    let mut town = Town::new();
    for (number, applicant) in (1..=ASKED_MAX).zip(8..) {
        let registry = &mut town.registry;
        registry.step(
            &format!(
                "RegisterPerson; born: {}; salt: {number}",
                1950 + number % 50
            ),
            "accepted",
        );
        let join = JOIN.replace("#7", &format!("#{applicant}"));
        let filing =
            format!("FileApplication; by: #{applicant}; application: {number}; for: {join}");
        registry.step(&filing, "accepted");
    }
    town.file(7, &format!("{JOIN}; application: 901"));
    town.answer(8, "WITHDRAW");
    town.file(
        6,
        &format!("{}; application: 902", JOIN.replace("#7", "#6")),
    );
    let asked = [901, 902].map(|it| town.application(it).parties[0].person);
    assert_eq!(asked, [None, Some(PersonId(3))]);
}

#[test]
fn an_upload_is_the_applicants_own_fresh_and_used_once() {
    let mut town = Town::new();
    let scans = |count: u32| Vec::from_iter((1..=count).map(|it| it.to_string())).join(" ");
    let filing = format!("FileApplication; by: #1; for: {ABSENCE}");
    town.refuses(&format!("{filing}; scans: {}", scans(21)), TooManyScans);
    town.refuses(&format!("{filing}; scans: 1 1"), StaleUpload);
    town.file(1, &format!("{ABSENCE}; scans: {}", scans(20)));
    town.decide("ASK");
    town.refuses(
        "AnswerApplication; by: #1; step: SUPPLY; scans: 21",
        TooManyScans,
    );
    town.answer(1, "WITHDRAW");
    let again = format!("{filing}; application: 2");
    town.refuses(&format!("{again}; scans: 1"), StaleUpload);

    let command = |town: &mut Town, line: &str| {
        let line = line.replace('#', "of person ");
        town.registry.next(&Given(&fields(&line))).1
    };
    let Command::Application(theirs) =
        command(&mut town, &format!("{}; scans: 1", death(3))).command
    else {
        unreachable!("it is a filing");
    };
    let mut own = command(&mut town, &again);
    if let Command::Application(own) = &mut own.command {
        own.scans = theirs.scans;
    }
    assert_eq!(
        town.registry.decide(NOON, &own).outcome.result,
        Err(StaleUpload.into())
    );
    town.minutes = 25 * 60;
    town.refuses(&format!("{again}; scans: 99"), StaleUpload);
}

#[test]
fn scans_expire_ninety_days_after_the_closing() {
    let (mut town, expiry) = (Town::new(), "DecideApplication; step: EXPIRE_SCANS");
    town.file(1, &format!("{ABSENCE}; scans: 1"));
    let scan = town.application(1).scans[0].id;
    town.today = day("2027-03-01");
    town.refuses(expiry, NotNow);
    town.run(&format!("{ABSENCE}; approves: 1"));
    town.today = day("2027-05-30");
    town.refuses(expiry, NotNow);
    assert!(town.registry.view.attachment(scan).unwrap().is_some());
    town.today = day("2027-05-31");
    town.run(expiry);
    assert!(town.registry.view.attachment(scan).unwrap().is_none());
    assert_eq!(
        (town.application(1).scans.len(), town.application(1).timer()),
        (0, None)
    );
}

fn correction(town: &mut Town, text: &str, step: CorrectionStep) -> Result<(), Rejection> {
    let command = Command::CorrectionRequest(Box::new(CorrectionCommand {
        pin: town.registry.record(1).pin.unwrap(),
        text: Reason::new(text).unwrap(),
        step,
    }));
    let result = town.registry.send(centre(), command).map(drop);
    let registers = verify_registers(&town.registry.view, || true).unwrap();
    assert!(registers.iter().all(|it| it.1), "{registers:?}");
    result
}

#[test]
fn five_correction_requests_are_open_and_are_resolved_in_any_order() {
    let request = |town: &mut Town, text: &str| correction(town, text, CorrectionStep::Request);
    let resolve = |town: &mut Town, number| {
        correction(
            town,
            "corrected",
            CorrectionStep::Resolve {
                number,
                upheld: true,
            },
        )
    };
    let mut town = Town::new();
    request(&mut town, "name").unwrap();
    assert_eq!(
        request(&mut town, "name"),
        Err(Rejection::CorrectionPending)
    );
    let mut earlier = town.clone();
    earlier.registry.view.set_level(FeatureLevel::RELEASE_0_4);
    assert_eq!(
        request(&mut earlier, "date"),
        Err(Rejection::CorrectionPending)
    );

    for text in ["date", "sex", "father", "mother"] {
        request(&mut town, text).unwrap();
    }
    assert_eq!(
        request(&mut town, "religion"),
        Err(Rejection::CorrectionPending)
    );
    resolve(&mut town, 3).unwrap();
    assert_eq!(resolve(&mut town, 3), Err(Rejection::CorrectionNotOpen));
    request(&mut town, "religion").unwrap();
    let mut open = vec![1, 2, 4, 5, 6];
    for number in [6, 1, 4, 5, 2] {
        resolve(&mut town, number).unwrap();
        open.retain(|it| *it != number);
        let stored = town.registry.view.open_corrections(PersonId(1)).unwrap();
        assert_eq!(Vec::from_iter(stored.iter().map(|it| it.number)), open);
    }
}
