//! What the registry answers, held against what a village knows.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use banyan_wire::v1;

use super::LiveError;
use super::facts::Facts;
use super::offices::Offices;
use super::village::{Past, Person, Village};
use crate::cluster::access::until_answered;

/// Numbers that one call may ask for.
const AT_ONCE: usize = 1_000;
/// Short stays that an answer names.
const SHORT_STAYS_TOLD: usize = 500;
/// A node that was away may have to catch up.
const ANSWERED_WITHIN: Duration = Duration::from_secs(120);

/// Asks a node for everybody, as of the newest answer that the village has seen.
pub(super) async fn now(offices: &Offices, village: &Village, node: &str) -> Result<(), LiveError> {
    let session = v1::Session {
        token: village.token.clone().into(),
    };
    let mut asked: Vec<&str> = Vec::new();
    let by_pin: BTreeMap<&str, &Person> = village
        .people
        .iter()
        .map(|person| (person.facts.pin.as_str(), person))
        .collect();
    asked.extend(by_pin.keys());
    while !asked.is_empty() {
        let pins: Vec<String> = asked
            .iter()
            .take(AT_ONCE)
            .map(ToString::to_string)
            .collect();
        let request = v1::GetPersonsRequest {
            pins,
            consistency: Some(v1::Consistency {
                level: Some(v1::consistency::Level::Session(session.clone())),
                forward: false,
            }),
            purpose: "audit".to_owned(),
            inferred: false,
        };
        let answers = again(async || {
            let request = request.clone();
            Box::pin(offices.centre.get_persons(Some(node), request)).await
        });
        let answers = answers.await?.answer.answers;
        if answers.is_empty() {
            offices.tally.mismatch(format!("{node} answered nothing"));
            break;
        }
        for (pin, answer) in asked.iter().zip(&answers) {
            let Some(person) = by_pin.get(pin) else {
                continue;
            };
            let found = answer.person.as_ref();
            compare(offices, (person.record, "now"), Some(&person.facts), found);
        }
        asked.drain(..answers.len());
    }
    Ok(())
}

/// For which years somebody's household is asked for. Each answer reads the records of all who live there.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Households {
    EveryYear,
    /// The person's first year, and each in which something has happened to the person or the household.
    WhenChanged,
}

/// Asks for somebody as known at the end of each year, and tells how long each read of the record took.
pub(super) async fn then(
    offices: &Offices,
    person: &Person,
    years: &[i64],
    households: Households,
) -> Result<Vec<Duration>, LiveError> {
    // An old number leads to the same record.
    let pin = person.former.as_ref().unwrap_or(&person.facts.pin);
    let mut latencies = Vec::with_capacity(years.len());
    for (year, &known_at_ms) in years.iter().enumerate() {
        let past = person.past.iter().rev().find(|past| past.year <= year);
        let request = v1::GetPersonRequest {
            number: Some(v1::get_person_request::Number::Pin(pin.clone())),
            purpose: "audit".to_owned(),
            known_at_ms,
            ..v1::GetPersonRequest::default()
        };
        let mut took = Duration::ZERO;
        let read = again(async || {
            let started = Instant::now();
            let read = Box::pin(offices.centre.get_person(request.clone())).await;
            took = started.elapsed();
            read
        });
        let found = read.await?.answer.person;
        latencies.push(took);
        let when = format!("at the end of year {year}");
        let whose = (person.record, when.as_str());
        compare(offices, whose, past.map(|past| &past.facts), found.as_ref());
        if households == Households::EveryYear || past.is_some_and(|past| past.year == year) {
            household(offices, whose, (pin, known_at_ms), past).await?;
        }
    }
    Ok(latencies)
}

async fn household(
    offices: &Offices,
    (record, when): (u64, &str),
    (pin, known_at_ms): (&str, i64),
    past: Option<&Past>,
) -> Result<(), LiveError> {
    let request = v1::GetResidenceRequest {
        pin: pin.to_owned(),
        purpose: "audit".to_owned(),
        known_at_ms,
        ..v1::GetResidenceRequest::default()
    };
    let read = again(async || Box::pin(offices.centre.get_residence(None, request.clone())).await);
    let residence = read.await?.answer.residence.unwrap_or_default();
    let visited: Vec<(u64, String, bool)> = residence
        .short_stays
        .into_iter()
        .map(|stay| {
            (
                stay.stay,
                stay.place.unwrap_or_default().province,
                stay.late,
            )
        })
        .collect();
    // The newest come first, and of many only those.
    let visits = past.map_or(&[][..], |past| &past.visits).iter().rev();
    if !visits.take(SHORT_STAYS_TOLD).eq(&visited) {
        let what = format!("record {record}, {when}: the short stays differ");
        offices.tally.mismatch(what);
    }
    let household = residence.household.unwrap_or_default();
    let found: Vec<(String, i32)> = household
        .members
        .into_iter()
        .map(|member| (member.pin, member.relation))
        .collect();
    if past.map_or(&[][..], |past| &past.household) != found {
        let what = format!("record {record}, {when}: the household differs");
        offices.tally.mismatch(what);
    }
    Ok(())
}

fn compare(
    offices: &Offices,
    (record, when): (u64, &str),
    expected: Option<&Facts>,
    found: Option<&v1::PersonVersion>,
) {
    let what = match (expected, found) {
        (None, None) => return,
        (Some(expected), Some(found)) if found.person_id == record => {
            let differ = expected.differ(&Facts::of(found));
            if differ.is_empty() {
                return;
            }
            differ.join(", ")
        }
        (_, Some(_)) => "the response is for another person, or too early".to_owned(),
        (Some(_), None) => "no person was found".to_owned(),
    };
    offices
        .tally
        .mismatch(format!("record {record}, {when}: {what}"));
}

/// Reads until a node has answered: one that was away may lag.
async fn again<T>(
    read: impl AsyncFnMut() -> Result<T, banyan_client::CallError>,
) -> Result<T, LiveError> {
    let answered = until_answered(ANSWERED_WITHIN, read).await;
    answered.map_err(|source| LiveError::Call {
        what: "a record could not be read",
        source,
    })
}
