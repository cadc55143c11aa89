//! The leader's side: turns vouched items into envelopes, and outcomes into replies.

use banyan_domain::outbox::Hold;
use banyan_domain::{Command, Envelope, Outcome};
use banyan_wire::command::envelope_from_wire;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{VouchResult, VouchedItem};
use banyan_wire::outbox::state_of;
use banyan_wire::outcome::outcome_to_wire;
use banyan_wire::v1::{ErrorDetail, OutboxReason, OutboxState};

use crate::Refusal;

/// Parses an item and gives it the leader's salt, so that no province chooses a PIN. The caller
/// must still check that the sender may speak for the actor and for the intake officer.
///
/// # Errors
/// An outbox could not have produced the item.
pub fn admit(item: &VouchedItem, salt: u64) -> Result<Envelope, ErrorDetail> {
    let missing = || ErrorDetail::new(Code::CommandMissing, "the item holds no queued command");
    let envelope = envelope_from_wire(item.envelope.as_ref().ok_or_else(missing)?)
        .map_err(|faults| ErrorDetail::invalid_fields(&faults))?;
    let queued = envelope.command.queued().ok_or_else(missing)?;
    if !queued.command.name().is_queueable() {
        return Err(Refusal::Kind.into());
    }
    if envelope.actor.role.area().is_none() || queued.officer.role.area().is_none() {
        return Err(Refusal::Role.into());
    }
    let is_original = envelope.actor == queued.officer && envelope.key == queued.key;
    match (queued.attempt, queued.hold, is_original) {
        (1, None, true) | (2.., None, _) | (1.., Some(Hold::Withdrawn), _) => {
            Ok(Envelope { salt, ..envelope })
        }
        _ => Err(ErrorDetail::new(
            Code::NotQueueable,
            "the item is not an original attempt, a retry or a withdrawal",
        )),
    }
}

/// Has the item recorded for review instead of executed. Only a suspension overrides a withdrawal.
pub fn hold(envelope: &mut Envelope, hold: Hold) {
    if let Command::Queued(queued) = &mut envelope.command
        && (queued.hold.is_none() || hold == Hold::OfficerSuspended)
    {
        queued.hold = Some(hold);
    }
}

/// The reply for an item that was applied.
#[must_use]
pub fn decided(outcome: &Outcome) -> VouchResult {
    let (state, reason) = state_of(outcome);
    VouchResult {
        state: state.into(),
        reason: reason.into(),
        outcome: Some(outcome_to_wire(outcome)),
        error: None,
    }
}

/// The reply for an item that the leader will not propose.
#[must_use]
pub fn refused(error: ErrorDetail) -> VouchResult {
    VouchResult {
        state: OutboxState::NeedsReview.into(),
        reason: OutboxReason::Refused.into(),
        outcome: None,
        error: Some(error),
    }
}

/// The reply for a birth that was not proposed because the daily quota is spent.
#[must_use]
pub fn over_quota() -> VouchResult {
    VouchResult {
        reason: OutboxReason::Quota.into(),
        ..deferred()
    }
}

/// The reply for an item that had no effect and must be sent again.
#[must_use]
pub fn deferred() -> VouchResult {
    VouchResult {
        state: OutboxState::Waiting.into(),
        ..VouchResult::default()
    }
}
