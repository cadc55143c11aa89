//! The stored form of an outbox item.

use banyan_domain::outbox::Queued;

use crate::command::envelope_from_wire;
use crate::errors::Code;
pub use crate::internal_v1::StoredOutboxItem;
pub use crate::v1::OutboxState;
use crate::v1::{ErrorDetail, OutboxReason};

/// Returns an item's command with the facts of its intake, or `None` if the item is invalid.
#[must_use]
pub fn decode_queued(item: &StoredOutboxItem) -> Option<Queued> {
    let envelope = envelope_from_wire(item.vouched.as_ref()?.envelope.as_ref()?).ok()?;
    envelope.command.queued().cloned()
}

/// Whether an item is waiting, needs review, or has a withdrawal to deliver.
#[must_use]
pub fn is_open(item: &StoredOutboxItem) -> bool {
    item.withdrawal_pending
        || !matches!(item.state(), OutboxState::Accepted | OutboxState::Withdrawn)
}

/// Orders two copies of an item. A withdrawal is final, but a restore can undo an acceptance.
#[must_use]
pub fn progress(item: &StoredOutboxItem, queued: &Queued) -> (bool, u32) {
    let is_withdrawn = item.withdrawal_pending || item.state() == OutboxState::Withdrawn;
    (is_withdrawn, queued.attempt)
}

/// Holds a waiting item of a damaged outbox for review: the lost write may have withdrawn it.
#[must_use]
pub fn salvaged(mut item: StoredOutboxItem) -> StoredOutboxItem {
    if item.state() == OutboxState::Waiting && !item.withdrawal_pending {
        let text = "saved from a damaged outbox; retry it unless the office had withdrawn it";
        let error = ErrorDetail::new(Code::OutboxItemState, text);
        item.error = Some(error.because("outbox.salvaged", &[]));
        item.set_state(OutboxState::NeedsReview);
        item.set_reason(OutboxReason::Refused);
        item.maybe_sent = false;
    }
    item
}
