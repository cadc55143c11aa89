//! The JSON form of queued commands.

use schemars::JsonSchema;
use serde::Serialize;

use super::data::Host;
use super::guests::NotifiedGuest;
use super::{Data, Death, Document, Finding, Person, Place, date, findings, timestamp, word};
use crate::cards::given;
use crate::errors::Code;
use crate::person::birth_data;
use crate::v1::{self, ErrorDetail, command::Kind, outcome};

/// A write that is in the node's outbox. It is not registered, and may still be rejected.
#[derive(Serialize, JsonSchema)]
pub struct Queued {
    outcome: &'static str,
    key: String,
    item: OutboxItem,
}

#[derive(Serialize, JsonSchema)]
pub struct OutboxPage {
    items: Vec<OutboxItem>,
    /// Send it as `after` to get the next page.
    next: Option<u64>,
    node: String,
    cut_off: bool,
    waiting: u64,
    needs_review: u64,
    oldest_waiting: Option<String>,
    limit: u64,
    /// Every member's counts, if they were requested from a voter.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    nodes: Vec<NodeOutbox>,
}

/// One member's outbox. The counts are null if the member does not respond.
#[derive(Serialize, JsonSchema)]
pub struct NodeOutbox {
    node: String,
    site: String,
    /// Waiting, needing review, or with an undelivered withdrawal.
    open: Option<u64>,
    waiting: Option<u64>,
    needs_review: Option<u64>,
    oldest_open: Option<String>,
    /// When a member that does not respond last gave its counts, if it ever did.
    unknown_since: Option<String>,
    /// The open items at that time, if there were any.
    open_then: Option<u64>,
}

impl NodeOutbox {
    pub fn of(outbox: &v1::NodeOutbox) -> Self {
        let status = outbox.status.as_ref();
        Self {
            node: outbox.node.clone(),
            site: outbox.site.clone(),
            open: status.map(|it| it.open),
            waiting: status.map(|it| it.waiting),
            needs_review: status.map(|it| it.needs_review),
            oldest_open: status.and_then(|it| timestamp(it.oldest_open_ms)),
            unknown_since: timestamp(outbox.unknown_since_ms),
            open_then: outbox.last_status.as_ref().and_then(|it| given(it.open)),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct OutboxItem {
    tracking: String,
    /// `waiting`, `accepted`, `needs_review` or `withdrawn`.
    state: String,
    /// Why the item needs review or is delayed.
    reason: Option<String>,
    kind: String,
    officer: String,
    office: String,
    area: String,
    node: Option<String>,
    intake: Option<String>,
    settled: Option<String>,
    attempt: u32,
    reviewed_by: Option<String>,
    /// The centre may have decided it, so it cannot be withdrawn yet.
    maybe_sent: bool,
    /// A file or another node may deliver it, so the centre must confirm a withdrawal.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    exported: bool,
    person_name: Option<String>,
    /// Only for a single item, from the node that holds it.
    entered: Option<OutboxEntry>,
    accepted: Option<OutboxResult>,
    error: Option<OutboxError>,
    /// The reason for a withdrawal.
    note: Option<String>,
    /// PINs of the child that a restore or recovery discarded. Replace documents that carry one.
    discarded_pins: Vec<String>,
    candidates: Vec<Person>,
}

/// What the officer entered.
#[derive(Default, Serialize, JsonSchema)]
struct OutboxEntry {
    document: Option<Document>,
    /// The person who died, stays or is absent.
    pin: Option<String>,
    birth: Option<Data>,
    death: Option<Death>,
    place: Option<Place>,
    from: Option<String>,
    arrived: Option<String>,
    /// The guests of a short stay, unless `pin` names the only one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    guests: Vec<NotifiedGuest>,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
    until: Option<String>,
}

#[derive(Serialize, JsonSchema)]
struct OutboxResult {
    person_id: Option<u64>,
    pin: Option<String>,
    stay: Option<u64>,
    /// Each guest's stay, in the order of the guests.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    stays: Vec<u64>,
    late: bool,
    findings: Vec<Finding>,
}

#[derive(Serialize, JsonSchema)]
struct OutboxError {
    code: String,
    name: String,
    message: String,
}

impl Queued {
    /// # Errors
    /// The key belongs to a withdrawn item, which will never be registered.
    pub fn of(item: &v1::OutboxItem, key: String) -> Result<Self, ErrorDetail> {
        if item.is_given_up() {
            let tracking = &item.tracking;
            let message = format!("this key's item {tracking} was withdrawn; use a new key");
            return Err(ErrorDetail::new(Code::OutboxItemState, message));
        }
        Ok(Self {
            outcome: "queued",
            key,
            item: OutboxItem::of(item),
        })
    }
}

impl OutboxPage {
    pub fn of(page: &v1::ListOutboxResponse) -> Self {
        let status = page.status.clone().unwrap_or_default();
        Self {
            items: page.items.iter().map(OutboxItem::of).collect(),
            next: given(page.next),
            node: status.node,
            cut_off: status.cut_off,
            waiting: status.waiting,
            needs_review: status.needs_review,
            oldest_waiting: timestamp(status.oldest_waiting_ms),
            limit: status.limit,
            nodes: page.nodes.iter().map(NodeOutbox::of).collect(),
        }
    }
}

impl OutboxItem {
    pub fn of(item: &v1::OutboxItem) -> Self {
        let it = item.clone();
        Self {
            tracking: it.tracking,
            state: word(item.state().as_str_name(), "OUTBOX_STATE_"),
            reason: given(word(item.reason().as_str_name(), "OUTBOX_REASON_")),
            kind: it.kind,
            officer: it.officer,
            office: it.office,
            area: it.area,
            node: given(it.node),
            intake: timestamp(it.intake_ms),
            settled: timestamp(it.settled_ms),
            attempt: it.attempt,
            reviewed_by: given(it.reviewed_by),
            maybe_sent: it.maybe_sent,
            exported: it.exported,
            person_name: given(it.person_name),
            entered: it.command.map(OutboxEntry::of),
            accepted: accepted(item).map(|it| OutboxResult {
                person_id: given(it.person_id),
                pin: given(it.pin.clone()),
                stay: given(it.stay),
                stays: it.stays.clone(),
                late: it.late,
                findings: findings(&it.findings),
            }),
            error: error(item).map(|it| OutboxError {
                code: it.code,
                name: it.name,
                message: it.message,
            }),
            note: given(it.note),
            discarded_pins: it.discarded_pins,
            candidates: it.candidates.iter().map(Person::of).collect(),
        }
    }
}

impl OutboxEntry {
    fn of(command: v1::Command) -> Self {
        let mut entry = Self {
            document: command.document.as_ref().map(Document::of),
            ..Self::default()
        };
        match command.kind {
            Some(Kind::RegisterBirth(it)) => entry.birth = Some(Data::of(&birth_data(*it))),
            Some(Kind::RecordDeath(it)) => {
                entry.death = it.death.as_ref().map(|death| Death::of(death, 0));
                entry.pin = Some(it.pin);
            }
            Some(Kind::RegisterStay(it)) => {
                entry.place = it.place.as_ref().map(Place::of);
                entry.from = it.from.as_ref().map(date);
                entry.until = it.until.as_ref().map(date);
                entry.pin = Some(it.pin);
            }
            Some(Kind::NotifyStay(it)) => {
                entry.place = it.place.as_ref().map(Place::of);
                entry.arrived = timestamp(it.arrived_ms);
                entry.until = it.until.as_ref().map(date);
                entry.guests = it.guests.iter().map(NotifiedGuest::of).collect();
                entry.host = it.host.as_ref().map(Host::of);
                entry.pin = given(it.pin);
            }
            _ => {}
        }
        entry
    }
}

/// The item's result, unless a restore has discarded it.
pub fn accepted(item: &v1::OutboxItem) -> Option<&v1::Accepted> {
    match item.outcome.as_ref()?.result.as_ref()? {
        outcome::Result::Accepted(it) if item.state() == v1::OutboxState::Accepted => Some(it),
        _ => None,
    }
}

/// Why the centre refused or rejected the item.
pub fn error(item: &v1::OutboxItem) -> Option<ErrorDetail> {
    let rejection = || match item.outcome.clone()?.result? {
        outcome::Result::Rejected(it) => Some(ErrorDetail::rejected(it)),
        outcome::Result::Accepted(_) => None,
    };
    item.error.clone().or_else(rejection)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_that_a_restore_discarded_shows_no_pin() {
        let accepted = v1::Accepted {
            pin: "040226000001".into(),
            ..Default::default()
        };
        let mut item = v1::OutboxItem::default();
        item.outcome.get_or_insert_default().result = Some(outcome::Result::Accepted(accepted));
        item.set_state(v1::OutboxState::Accepted);
        assert!(OutboxItem::of(&item).accepted.is_some());
        item.set_state(v1::OutboxState::NeedsReview);
        assert!(OutboxItem::of(&item).accepted.is_none());
    }
}
