//! The leader's side of a file: its items take the same path as a batch from their node.

use banyan_domain::outbox::receipt;
use banyan_domain::{Timestamp, View, ViewFault};
use banyan_wire::internal_v1::{VouchRequest, VouchResult};
use banyan_wire::v1::{ErrorDetail, OutboxState};

use crate::delivery::request_for;
use crate::reconcile::correct;
use crate::{Item, vouch};

/// The items of one page of a file.
pub struct Import(Vec<Item>);

impl Import {
    /// Settles the items that the centre has already accepted or withdrawn.
    pub fn new(mut items: Vec<Item>, view: &impl View, now: Timestamp) -> Result<Self, ViewFault> {
        for item in &mut items {
            // One that took effect as a direct request is still sent, so that it gets a receipt.
            if !item.is_pending() || receipt(view, item.tracking())?.is_some() {
                correct(item, view, now)?;
            }
        }
        Ok(Self(items))
    }

    /// Has an officer check each waiting item, instead of sending it. Withdrawals are still sent.
    pub fn hold_for_review(&mut self, cause: &ErrorDetail, now: Timestamp) {
        for item in self.0.iter_mut().filter(|it| it.awaits_effect()) {
            item.settle(vouch::refused(cause.clone()), now);
        }
    }

    /// What their node would send. An item that needs review waits for its officer.
    #[must_use]
    pub fn request(&self) -> VouchRequest {
        request_for(self.0.iter().filter(|it| it.is_pending()))
    }

    /// Records the results of [`Self::request`], and returns how many of them are new decisions.
    pub fn settle(&mut self, results: Vec<VouchResult>, now: Timestamp) -> usize {
        let mut decided = 0;
        for (item, result) in self.0.iter_mut().filter(|it| it.is_pending()).zip(results) {
            if !matches!(
                result.state(),
                OutboxState::Unspecified | OutboxState::Waiting
            ) {
                decided += usize::from(result.outcome.as_ref().is_some_and(|it| !it.replayed));
                item.settle(result, now);
            }
        }
        decided
    }

    /// The items as they stand.
    #[must_use]
    pub fn into_items(self) -> Vec<Item> {
        self.0
    }
}
