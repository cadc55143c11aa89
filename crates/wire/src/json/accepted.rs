//! The JSON form of an accepted write.

use schemars::JsonSchema;
use serde::Serialize;

use super::effects::Effects;
use super::{Finding, Person, cards, findings};
use crate::v1;

/// An accepted write.
#[derive(Serialize, JsonSchema)]
pub struct Accepted {
    outcome: &'static str,
    dry_run: bool,
    /// This is the stored outcome of an earlier attempt with the same key.
    replayed: bool,
    key: String,
    /// For a relationship, the person who was named first.
    #[serde(skip_serializing_if = "Option::is_none")]
    person_id: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pin: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<u32>,
    /// The number of a change of units, which has no person or version.
    #[serde(skip_serializing_if = "Option::is_none")]
    reform: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    stay: Option<u64>,
    /// For a notice: each guest's stay, in the order of the guests.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stays: Vec<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    late: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    card: Option<cards::Outcome>,
    /// The directory change waits for a second officer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pending: Option<bool>,
    /// What accounts cannot use through the changed entry until a second officer approves them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    waiting: Vec<v1::WaitingGrant>,
    /// Stored warnings. A merge reports its conflicts as `MERGE_CONFLICT`.
    findings: Vec<Finding>,
    /// For a registration: the records that are probably of the same person.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    candidates: Vec<Person>,
    /// For a dry run.
    #[serde(skip_serializing_if = "Option::is_none")]
    effects: Option<Effects>,
    position: u64,
    term: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    token: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<String>,
}

impl Accepted {
    pub fn of(outcome: &v1::Outcome, accepted: &v1::Accepted, key: String, dry_run: bool) -> Self {
        Self {
            outcome: "accepted",
            dry_run,
            replayed: outcome.replayed,
            key,
            person_id: (accepted.person_id != 0).then_some(accepted.person_id),
            pin: (!accepted.pin.is_empty()).then(|| accepted.pin.clone()),
            version: (accepted.version != 0).then_some(accepted.version),
            reform: (accepted.reform != 0).then_some(accepted.reform),
            stay: (accepted.stay != 0).then_some(accepted.stay),
            stays: accepted.stays.clone(),
            pending: accepted.pending.then_some(true),
            waiting: accepted.waiting.clone(),
            late: accepted.late.then_some(true),
            card: accepted.card.as_ref().map(cards::Outcome::of),
            findings: findings(&accepted.findings),
            candidates: accepted.candidates.iter().map(Person::of).collect(),
            effects: accepted.effects.as_ref().map(Effects::of),
            position: outcome.position,
            term: outcome.term,
            token: super::token(&outcome.token),
            time: super::timestamp(outcome.time_ms),
        }
    }
}
