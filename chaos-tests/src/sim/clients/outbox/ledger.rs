//! What the offices were told, checked against their outboxes and the applied log.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::outbox::{Tracking, receipt};
use banyan_domain::{Envelope, View};
use banyan_outbox::{Item, MemoryStore, Outbox};
use banyan_wire::v1::{OutboxReason, OutboxState};

use super::{Failure, Office, lock};

#[derive(Default)]
pub(super) struct Ledger {
    /// Every request, including those whose intake failed.
    pub(super) requests: Vec<Envelope>,
    /// The items that each site acknowledged.
    pub(super) queued: BTreeMap<&'static str, BTreeSet<Tracking>>,
    /// Requests that a client repeated, perhaps at another node.
    pub(super) repeated: BTreeSet<Tracking>,
    /// Acknowledged withdrawals.
    pub(super) withdrawn: BTreeSet<Tracking>,
    /// The final outcome of each request, with its log index and the sites that have shown it.
    outcomes: BTreeMap<Tracking, ((OutboxState, u64), BTreeSet<&'static str>)>,
    clients: u64,
}

impl Ledger {
    pub(super) fn next_client(&mut self) -> u64 {
        self.clients += 1;
        self.clients
    }

    /// A site with a new disk has acknowledged and shown nothing.
    pub(super) fn forget(&mut self, site: &str) {
        self.queued.remove(site);
        for (_, sites) in self.outcomes.values_mut() {
            sites.remove(site);
        }
    }
}

/// An acceptance, or a withdrawal that the centre has recorded.
fn final_outcome(item: &Item) -> Option<(OutboxState, u64)> {
    let position = item.stored.outcome.as_ref()?.position;
    let is_final = matches!(item.state(), OutboxState::Accepted | OutboxState::Withdrawn);
    is_final.then_some((item.state(), position))
}

impl Office {
    /// Checks that every acknowledged item is still there, and returns them.
    pub(super) fn audit(&self, outbox: &Outbox<MemoryStore>) -> Result<Vec<Item>, Failure> {
        let queued = lock(&self.ledger).queued.get(self.site).cloned();
        let mut items = Vec::new();
        for tracking in queued.into_iter().flatten() {
            match outbox.get(tracking)? {
                Some(item) => items.push(item),
                None => self.violated(&format!("{tracking} has left the queue without an outcome")),
            }
        }
        items.iter().for_each(|item| self.observe(item));
        Ok(items)
    }

    /// Checks that a final outcome never changes, and is the same at every site.
    pub(super) fn observe(&self, item: &Item) {
        let (tracking, shown) = (item.tracking(), final_outcome(item));
        let mut ledger = lock(&self.ledger);
        if let Some(shown) = shown {
            let entry = ledger.outcomes.entry(tracking);
            entry
                .or_insert((shown, BTreeSet::new()))
                .1
                .insert(self.site);
        }
        if let Some((first, sites)) = ledger.outcomes.get(&tracking)
            && sites.contains(self.site)
            && shown != Some(*first)
        {
            self.violated(&format!("{tracking} was {first:?} and is {shown:?}"));
        }
        self.sometimes(match (item.state(), item.stored.reason()) {
            (OutboxState::Accepted, _) if item.queued.attempt > 1 => "a queued item was retried",
            (OutboxState::Accepted, _) => "a queued item was accepted",
            (OutboxState::Withdrawn, _) => "a queued item was withdrawn",
            (_, OutboxReason::Rejected) => "a queued item was rejected",
            (_, OutboxReason::KeyExpired) => "a queued item's key expired",
            (_, OutboxReason::ProbableDuplicate) => "a queued birth was a probable duplicate",
            (_, OutboxReason::Quota) => "a queued birth waited for the quota",
            _ => return,
        });
    }

    /// Checks that an item is accepted exactly if its command took effect.
    pub(super) fn check_final(&self, item: &Item, view: &impl View) -> Result<(), Failure> {
        let (tracking, state) = (item.tracking(), item.state());
        let effect = self.nation.observer().effect(item.queued.key);
        let accepted = final_outcome(item).filter(|_| state == OutboxState::Accepted);
        if state == OutboxState::Waiting || accepted.map(|it| it.1) != effect.map(|it| it.index) {
            self.violated(&format!("{tracking} is {state:?}, with effect {effect:?}"));
        }
        let receipt = receipt(view, tracking)?.map(|it| it.is_accepted());
        if receipt != Some(effect.is_some()) {
            self.violated(&format!(
                "{tracking} is {state:?}, with receipt {receipt:?}"
            ));
        }
        let ledger = lock(&self.ledger);
        let is_certain =
            ledger.withdrawn.contains(&tracking) && !ledger.repeated.contains(&tracking);
        if is_certain && state != OutboxState::Withdrawn {
            self.violated(&format!("{tracking} was withdrawn and is {state:?}"));
        }
        Ok(())
    }
}
