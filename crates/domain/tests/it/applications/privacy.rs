//! The law that an applicant learns nothing about the strangers whom they name.
//!
//! One random series of the applicant's steps runs in several registries, which differ in what is
//! true of the strangers. Everything that the applicant gets must be the same in all of them.

use std::collections::BTreeSet;

use banyan_domain::applications::{
    Application, ApplicationAction, ApplicationId, ApplicationRule, ApplicationState,
    ApplicationView as _, Procedure,
};
use banyan_domain::{Accepted, EventKind, PersonVersion, Rejection};

use super::town::{CITY, HOME, Town};
use crate::lives::Events;

const MAN: &str = "040090700001";
const WOMAN: &str = "040190700002";
const STEPS: u64 = 40;

/// What is true of a stranger, whose PIN is `$`. The first has no record.
const FATES: [&str; 8] = [
    "",
    "lives-at: 40/412/16663",
    "lives-at: 40/412/16663\nRegisterHousehold; pin: $; place: 40/412/16663",
    "lives-at: 01/001/00004\nRegisterHousehold; pin: $; place: 01/001/00004",
    "lives-at: 01/001/00004\nJoinHousehold; pin: $; with: #5; relation: CO_TENANT",
    "lives-at: 40/412/16663\nRecordDeath; pin: $; died: DECEASED 2026-01-01",
    "lives-at: 40/412/16663\nRequestVoid; pin: $\nVoidRecord; pin: $",
    "lives-at: 40/412/16663\nEndResidence; pin: $; how: SETTLED_ABROAD",
];

/// What person 2 applies for. `$` is either stranger, and `@` either ward.
const FILINGS: [&str; 13] = [
    "RequestMove; members: #2 HEAD, $ HEAD; place: @; until: 2028-01-01",
    "RegisterStay; pin: #2; place: @; from: 2026-12-01; until: 2028-01-01; called: Tú; host: $",
    "RegisterStay; pin: $; place: @; from: 2026-12-01; until: 2028-01-01; procedure: RENEWAL",
    "EndStay; pin: #2; members: $ HEAD",
    "RequestMove; members: #2 HEAD, $ SIBLING; place: @",
    "RequestMove; members: #2 CO_TENANT, #4 CO_TENANT; with: $; ward: @",
    "JoinHousehold; pin: #2; with: $; relation: CO_TENANT; ward: @",
    "RegisterHousehold; pin: $; members: #2 SIBLING; place: @; procedure: SPLIT",
    "DeclareAbsence; pin: $; from: 2026-12-01; until: 2028-01-01",
    "RegisterBirth; registered-at: @; mother: Mai Thị Dung #2; father: Tạ Văn Tú $; joins: $ CHILD",
    "RecordDeath; pin: $; died: DECEASED 2026-11-20 at @",
    "RegisterMarriage; pin: #2; with: $; at: @",
    "NotifyStay; pin: $; members: #4 HEAD; place: @; arrived: 2026-11-22; until: 2026-11-25",
];

/// Everything that the applicant has after a step.
#[derive(Debug, PartialEq)]
struct Seen {
    result: Option<Result<Accepted, Rejection>>,
    list: Vec<(Application, Vec<ApplicationAction>)>,
    events: Vec<(ApplicationId, ApplicationState)>,
    record: PersonVersion,
    /// The short stays of the applicant's child, who is reported together with a stranger.
    stays: usize,
}

fn applications(town: &Town) -> Vec<Application> {
    town.registry
        .view
        .filed_by(&town.registry.record(2))
        .unwrap()
}

fn seen(town: &Town, result: Option<Result<Accepted, Rejection>>) -> Seen {
    let view = &town.registry.view;
    let events = view
        .events()
        .iter()
        .filter(|it| it.kind == EventKind::ApplicationChanged);
    let shown = |it: &Application| (it.as_applicant_sees_it(), it.applicant_actions());
    Seen {
        result,
        list: applications(town).iter().map(shown).collect(),
        events: events
            .map(|it| view.application_event(it.sequence).unwrap().unwrap())
            .collect(),
        record: town.registry.record(2),
        stays: view.short_stays().filter(|it| it.person.get() == 4).count(),
    }
}

/// What the applicant does not do: parties may decline, offices refuse reports, and timers run.
fn others_act(town: &mut Town, hidden: &mut Events) {
    for application in applications(town) {
        let which = format!("application: {}", application.id.as_bytes()[9]);
        for party in application.parties.iter().filter_map(|it| it.person) {
            if hidden.below(4) == 0 {
                town.send(&format!(
                    "AnswerApplication; by: #{party}; step: DECLINE; {which}"
                ))
                .ok();
            }
        }
        if application.is_report() && application.state.is_pending() && hidden.below(8) == 0 {
            town.decide(&format!("REFUSE; {which}"));
        } else if let Some((step, _)) = application.timer().filter(|it| it.1 < town.today) {
            town.decide(&format!("{}; {which}", step.label()));
        }
    }
}

fn history(start: &Town, seed: u64, fates: [usize; 2]) -> Vec<Seen> {
    let mut town = start.clone();
    for (pin, sex, fate) in [(MAN, "MALE", fates[0]), (WOMAN, "FEMALE", fates[1])] {
        if fate > 0 {
            let form = format!(
                "RegisterPerson; pin: $; sex: {sex}; born: 1990; {}",
                FATES[fate]
            );
            town.run(&form.replace('$', pin));
        }
    }
    let (mut random, mut hidden) = (Events::new(seed), Events::new(!seed ^ fates[0] as u64));
    let step = |number: u64| {
        let line = match random.below(10) {
            0 => {
                town.today = town.today.days_later([1, 12, 95][random.below(3)]);
                None
            }
            1..=3 => {
                let earlier = number - random.below(number.min(6) as usize) as u64;
                Some(format!(
                    "AnswerApplication; step: WITHDRAW; application: {earlier}"
                ))
            }
            _ => {
                let command = FILINGS[random.below(FILINGS.len() + 2).min(FILINGS.len() - 1)]
                    .replace('$', [MAN, WOMAN][random.below(2)])
                    .replace('@', [HOME, CITY][random.below(2)]);
                let scans = if random.below(3) == 0 {
                    number.to_string()
                } else {
                    String::new()
                };
                Some(format!(
                    "FileApplication; for: {command}; application: {number}; scans: {scans}"
                ))
            }
        };
        let result = line.map(|line| town.send(&format!("{line}; by: #2; portal: national")));
        others_act(&mut town, &mut hidden);
        seen(&town, result)
    };
    (1..=STEPS).map(step).collect()
}

#[test]
fn the_applicant_gets_the_same_whatever_is_true_of_the_others() {
    let mut start = Town::new();
    start.run(&format!(
        "RegisterStay; pin: #2; place: {CITY}; from: 2026-06-01; until: 2028-01-01"
    ));
    let (mut filed, mut refusals) = (BTreeSet::new(), Vec::new());
    for seed in 0..12 {
        let expected = history(&start, seed, [0, 0]);
        for fate in 1..FATES.len() {
            let fates = [fate, (fate + seed as usize) % FATES.len()];
            for (step, pair) in history(&start, seed, fates)
                .iter()
                .zip(&expected)
                .enumerate()
            {
                assert_eq!(pair.0, pair.1, "seed {seed}, fates {fates:?}, step {step}");
            }
        }
        for seen in expected {
            filed.extend(seen.list.iter().map(|it| it.0.filing.procedure));
            refusals.extend(seen.result.and_then(Result::err));
        }
    }
    // The other two name no stranger unless they are refused.
    let missing = Vec::from_iter(Procedure::ALL.iter().filter(|it| !filed.contains(*it)));
    assert_eq!(missing, [&Procedure::Renewal, &Procedure::Absence]);
    for rule in [ApplicationRule::TooManyOpen, ApplicationRule::AlreadyFiled] {
        assert!(
            refusals.contains(&rule.into()),
            "no history reached {rule:?}"
        );
    }
}
