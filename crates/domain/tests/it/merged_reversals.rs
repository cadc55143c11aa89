//! Taking back an event equals never entering it, wherever a merge and a parting fall. Parting two
//! records equals never merging them.
//!
//! The random histories merge records that mostly agree. Here the two differ in every value.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::legacy::has_drifted;
use banyan_domain::person::Past;
use banyan_domain::{
    CalendarDate, CommandName, FIELDS, PersonId, PersonVersion, TaskKind, Timestamp, View as _,
};

use crate::reversals::{enter, has_task, with_pins};
use crate::story::{Registry, standing};
use crate::words::{Given, fields};

const PERSON: &str = "name: Tạ Văn Giáp; born: 1960-02-01; sex: MALE";
const KEPT: &str = "040060700201";
const CLOSED: &str = "040060700203";
const MERGE: &str = "ReportDuplicate; pin: $man; with: $twin
    MergeRecords; pin: $man; with: $twin; as: centre named merger";
const PART: &str = "PartRecords; pin: $man; with: $twin; $second";

/// What the kept record's form adds.
const OURS: [&str; 3] = [
    "status: NEVER_MARRIED",
    "lives-at: 40/412/16663",
    "lives-at: 40/412/16663; household: HK1001 HEAD",
];
/// What the closed record's form adds, and its later events.
const THEIRS: [&str; 4] = [
    "called: Tí; reached-at: 0912345678 and ti@example.org; lives-at: 40/412/16666; married: Lê Thị Thật",
    "lives-at: 40/412/16666; household: HK1002 HEAD; status: DIVORCED_OR_WIDOWED",
    "called: Tí\nRegisterHousehold; pin: $twin; place: 40/412/16666; on: 2010-01-01",
    "called: Tí\nRegisterMarriage; pin: $twin; with: $wife; on: 2010-01-01
    RegisterHousehold; pin: $wife; members: $twin SPOUSE; place: 40/412/16666; on: 2010-01-01",
];
/// Mistakes under the kept record's PIN.
const EVENTS: [&str; 9] = [
    "CorrectPerson; pin: $man; called: Tèo",
    "CorrectPerson; pin: $man; reached-at: 0987654321 and ti@example.org",
    "ChangePerson; pin: $man; reached-at: 0987654321 and teo@example.org; on: 2020-01-01",
    "CorrectPerson; pin: $man; status: DIVORCED_OR_WIDOWED",
    "CorrectPerson; pin: $man; lives-at: 40/412/16669",
    "RegisterHousehold; pin: $man; place: 40/412/16669; on: 2020-01-01",
    "RegisterMarriage; pin: $man; with: $wife; on: 2020-01-01",
    "EndMarriage; pin: $man; with: $wife; on: 2020-01-01",
    "ChangeHead; pin: $man; members: $wife SPOUSE; on: 2020-01-01",
];

/// The closed record's forms with relatives, and its later events.
const FAMILIES: [&str; 4] = [
    "lives-at: 40/412/16666; household: HK1002 HEAD",
    "lives-at: 40/412/16672; household: HK1003 SIBLING; head: Hồ Văn Bính $other",
    "called: Tí\nRegisterMarriage; pin: $twin; with: $wife; on: 2010-01-01
    RegisterHousehold; pin: $twin; members: $wife SPOUSE; place: 40/412/16666; on: 2010-01-01",
    "called: Tí\nJoinHousehold; pin: $twin; with: $other; relation: CO_TENANT; on: 2010-01-01",
];
/// Events of the closed record's person and of their relatives.
const THEIR_EVENTS: [&str; 18] = [
    "CorrectPerson; pin: $twin; called: Tèo",
    "CorrectPerson; pin: $twin; lives-at: 40/412/16675; religion: 01",
    "CorrectPerson; pin: $other; lives-at: 40/412/16678",
    "RegisterHousehold; pin: $twin; place: 40/412/16669; on: $day",
    "RegisterHousehold; pin: $wife; place: 40/412/16669; on: $day",
    "RegisterHousehold; pin: $other; members: $twin CO_TENANT; place: 40/412/16669; on: $day",
    "JoinHousehold; pin: $twin; with: $other; relation: CO_TENANT; on: $day",
    "JoinHousehold; pin: $other; with: $wife; relation: CO_TENANT; on: $day",
    "JoinHousehold; pin: $other; with: $twin; relation: CO_TENANT; on: $day",
    "ChangeHead; pin: $wife; members: $twin SPOUSE; on: $day",
    "ChangeHead; pin: $twin; members: $other CO_TENANT; on: $day",
    "ChangeHead; pin: $other; members: $twin CO_TENANT; on: $day",
    "ChangeHead; pin: $other; members: $twin CO_TENANT, $wife CO_TENANT; on: $day",
    "RegisterMarriage; pin: $twin; with: $wife; on: $day",
    "EndMarriage; pin: $wife; with: $twin; on: $day",
    "RecordDeath; pin: $twin; died: DECEASED $day",
    "RecordDeath; pin: $wife; died: DECEASED $day",
    "RecordDeath; pin: $other; died: DECEASED $day",
];

fn then(registry: &Registry, lines: &str) -> Registry {
    let mut registry = registry.clone();
    enter(&mut registry, lines);
    registry
}

fn attempt(registry: &Registry, line: &str) -> Result<Registry, String> {
    let line = with_pins(line);
    let mut registry = registry.clone();
    let (time, envelope) = registry.next(&Given(&fields(&line)));
    let result = registry.decide(time, &envelope).outcome.result;
    result.map(|_| registry).map_err(|it| it.to_string())
}

/// Enters an event, unless it is refused or changes nothing.
fn mistake(registry: &Registry, event: &str) -> Option<(Registry, PersonVersion)> {
    let wrong = attempt(registry, &format!("{event}; document: COURT_DECISION 7")).ok()?;
    let made = wrong.view.version(PersonId(2)).unwrap().unwrap();
    let is_event = standing(&wrong.view, made.person).contains(&&made);
    is_event.then_some((wrong, made))
}

/// Takes back the mistake, in the record that has it now.
fn revert(registry: &Registry, mistake: &PersonVersion) -> Result<Registry, String> {
    let is_mistake = |it: &PersonVersion| it.provenance.document == mistake.provenance.document;
    let (pin, version) = [(2, KEPT), (3, CLOSED)]
        .into_iter()
        .find_map(|(person, pin)| {
            let events = standing(&registry.view, PersonId(person));
            let event = events.into_iter().find(|it| is_mistake(it))?;
            Some((pin, event.version.get()))
        })
        .expect("the mistake stands in one record");
    let line = format!("RevertEvent; pin: {pin}; event: {version}; document: COURT_DECISION 9");
    attempt(registry, &line)
}

/// Takes back a mistake in merged records. If the refusal names the merge, parts them first.
fn as_advised(merged: &Registry, mistake: &PersonVersion) -> Result<Registry, String> {
    match revert(merged, mistake) {
        Err(it) if it.contains("first: MergeRecords") || it.contains("was merged") => {
            revert(&then(merged, PART), mistake).map(|it| then(&it, MERGE))
        }
        direct => direct,
    }
}

/// Returns what differs between two registries, today or on a past day.
fn differences(one: &Registry, other: &Registry) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let exists = |it: &PersonId| one.view.version(*it).unwrap().is_some();
    for person in (1..).map(PersonId).take_while(exists) {
        for day in ["2015-01-01", "2022-01-01", "today"] {
            let [one, other] = [one, other].map(|it| {
                let (view, known_at) = (&it.view, Timestamp(i64::MAX));
                let now = view.version(person).unwrap().unwrap();
                assert!(now.is_closed() || has_drifted(view, &now) == Ok(false));
                let record = CalendarDate::parse(day).map_or(now, |day| {
                    let past = Past {
                        view,
                        day,
                        known_at,
                    };
                    past.person(person).unwrap().unwrap()
                });
                let household = record.residence.and_then(|it| it.household());
                // A household that is entered again gets a new number, so compare its members.
                let seats = household.map(|id| {
                    let members = view.household(id).unwrap().unwrap().members;
                    let living = members.into_iter().filter(|it| !it.gone);
                    BTreeMap::from_iter(living.map(|it| (it.person, it.to_head)))
                });
                (record, seats)
            });
            let differs = |field| one.0.data.value(field) != other.0.data.value(field);
            let fields = FIELDS.iter().filter(|it| differs(it.field));
            let home = (one.1 != other.1).then_some("seat");
            let names = fields.map(|it| it.name).chain(home);
            found.extend(
                names
                    .filter(|_| !one.0.is_closed())
                    .map(|it| format!("{it} of {person} on {day}")),
            );
        }
    }
    found
}

#[test]
fn a_reversal_leaves_no_trace_around_a_merge() {
    let (mut broken, mut reverted) = (Vec::new(), BTreeSet::new());
    for (ours, theirs) in OURS.iter().flat_map(|it| THEIRS.map(|other| (it, other))) {
        let forms = format!(
            "RegisterPerson; pin: $wife; name: Lê Thị Ất; born: 1962-03-02
            RegisterPerson; pin: $man; {PERSON}; {ours}
            RegisterPerson; pin: $twin; {PERSON}; {theirs}"
        );
        let start = then(&Registry::default(), &forms);
        let merged = then(&start, MERGE);
        let parted = then(&merged, PART);
        for event in EVENTS {
            let mut check = |order: &str, result: Result<Registry, String>, right: &Registry| {
                let found = result.map(|it| differences(&it, right));
                if found != Ok(BTreeSet::new()) {
                    broken.push(format!("{ours} | {theirs} | {event} | {order}: {found:?}"));
                }
            };
            if let Some((wrong, made)) = mistake(&merged, event) {
                reverted.insert(made.provenance.command);
                let result = revert(&then(&wrong, PART), &made);
                check("merge, mistake, parting, reversal", result, &parted);
                let again = then(&then(&wrong, PART), MERGE);
                let result = as_advised(&again, &made);
                check(
                    "merge, mistake, parting, merge, reversal",
                    result,
                    &then(&parted, MERGE),
                );
                let result = revert(&wrong, &made).map(|it| then(&it, PART));
                check("merge, mistake, reversal, parting", result, &parted);
            }
            if let Some((wrong, made)) = mistake(&start, event) {
                let wrong = then(&wrong, MERGE);
                let result = revert(&then(&wrong, PART), &made);
                check("mistake, merge, parting, reversal", result, &parted);
                let result = as_advised(&wrong, &made);
                check("mistake, merge, reversal", result, &merged);
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    let names = EVENTS.map(|it| it.split(';').next().unwrap());
    let is_reverted = |name: &str| reverted.iter().any(|it: &CommandName| it.label() == name);
    assert!(names.into_iter().all(is_reverted), "{reverted:?}");
}

#[test]
fn a_parting_leaves_no_trace_of_the_merge() {
    let (mut broken, mut compared) = (Vec::new(), BTreeSet::new());
    for (ours, (at, theirs)) in OURS
        .iter()
        .flat_map(|it| FAMILIES.iter().enumerate().map(move |other| (it, other)))
    {
        let wife = match at {
            0 => "lives-at: 40/412/16666; household: HK1002 SPOUSE; head: Tạ Văn Giáp $twin",
            _ => "status: NEVER_MARRIED",
        };
        let (form, events) = theirs.split_once('\n').unwrap_or((theirs, ""));
        let forms = format!(
            "RegisterPerson; pin: $wife; name: Lê Thị Ất; born: 1962-03-02; {wife}
            RegisterPerson; pin: $man; {PERSON}; {ours}
            RegisterPerson; pin: $twin; {PERSON}; {form}
            RegisterPerson; pin: $other; name: Hồ Văn Bính; born: 1961-02-01; sex: MALE; lives-at: 40/412/16672; household: HK1003 HEAD
            {events}"
        );
        let start = then(&Registry::default(), forms.trim());
        let merged = then(&start, MERGE);
        let after = |registry: &Registry, lines: &[&String]| {
            let mut lines = lines.iter();
            lines.try_fold(registry.clone(), |it, line| attempt(&it, line).ok())
        };
        let [firsts, seconds] =
            ["2020-01-01", "2024-01-01"].map(|day| THEIR_EVENTS.map(|it| it.replace("$day", day)));
        let pairs = firsts
            .iter()
            .flat_map(|it| seconds.iter().map(move |other| vec![it, other]));
        for mut lines in firsts.iter().map(|it| vec![it]).chain(pairs) {
            let Some((apart, merged)) = after(&start, &lines).zip(after(&merged, &lines)) else {
                continue;
            };
            let parted = then(&merged, PART);
            let mut found = differences(&parted, &apart);
            let task = has_task(&parted, TaskKind::EventsToAssign);
            let events = format!("{lines:?}");
            compared.extend(lines.iter().map(|it| it.replace("2024", "2020")));
            // The closed record's events are entered again, after those of the relatives.
            lines.reverse();
            if let Some(reordered) = after(&start, &lines).filter(|_| !found.is_empty()) {
                found = &found & &differences(&parted, &reordered);
            }
            // On a past day the seat must be right, but the form may have its later words.
            found.retain(|it| !it.starts_with("household") || it.ends_with("today"));
            // A newcomer's host is unknown, and a move needs a living head. An officer decides.
            let is_limit = |it: &&String| {
                it.starts_with("JoinHousehold; pin: $other")
                    || it.starts_with("RecordDeath; pin: $other")
            };
            let is_assigned = task && lines.iter().any(is_limit);
            if !found.is_empty() && !is_assigned {
                broken.push(format!("{ours} | {at} | {events} | task {task}: {found:?}"));
            }
        }
    }
    assert!(broken.is_empty(), "{}", broken.join("\n"));
    assert_eq!(compared.len(), THEIR_EVENTS.len());
}
