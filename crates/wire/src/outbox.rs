//! The state of a queued command, as any node can tell it from the replicated state.

pub mod file;

use banyan_domain::outbox::{Hold, Receipt, Tracking};
use banyan_domain::{Accepted, Outcome, Rejection, View, ViewFault};

use crate::outcome::outcome_to_wire;
use crate::person::role_to_wire;
use crate::v1::{self, OutboxReason as Reason, OutboxState as State};

/// The state in which an outcome leaves a queued command.
#[must_use]
pub fn state_of(outcome: &Outcome) -> (State, Reason) {
    let reason = match &outcome.result {
        Ok(_) => return (State::Accepted, Reason::Unspecified),
        Err(Rejection::KeysFull) => return (State::Waiting, Reason::Unspecified),
        Err(Rejection::KeyExpired) => Reason::KeyExpired,
        Err(Rejection::Held { hold }) => match hold {
            Hold::Withdrawn => return (State::Withdrawn, Reason::Unspecified),
            Hold::OfficerSuspended => Reason::OfficerSuspended,
            Hold::ProbableDuplicate => Reason::ProbableDuplicate,
            Hold::Refused => Reason::Refused,
        },
        Err(_) => Reason::Rejected,
    };
    (State::NeedsReview, reason)
}

impl v1::OutboxItem {
    /// Whether its office has withdrawn it, or has asked the centre to.
    #[must_use]
    pub fn is_given_up(&self) -> bool {
        self.state() == State::Withdrawn || self.reason() == Reason::WithdrawalRequested
    }
}

macro_rules! convert {
    ($from:ident => $to:ident $(, $rest:expr)?) => {
        impl From<v1::$from> for v1::$to {
            fn from(item: v1::$from) -> Self {
                Self {
                    tracking: item.tracking,
                    state: item.state,
                    reason: item.reason,
                    kind: item.kind,
                    officer: item.officer,
                    office: item.office,
                    area: item.area,
                    intake_ms: item.intake_ms,
                    settled_ms: item.settled_ms,
                    attempt: item.attempt,
                    $(..$rest)?
                }
            }
        }
    };
}

convert!(OutboxItem => ImportedOutboxItem);
convert!(ImportedOutboxItem => OutboxItem, Self::default());

/// The unredacted item that a receipt describes, with the person's current PIN.
///
/// # Errors
/// The state cannot be read.
pub fn item_from_receipt(
    view: &impl View,
    tracking: Tracking,
    receipt: &Receipt,
) -> Result<v1::OutboxItem, ViewFault> {
    let mut outcome = receipt.outcome(view)?;
    outcome.replayed = false;
    if let Ok(Accepted::Version(made)) = &mut outcome.result {
        made.pin = receipt.person(view)?.and_then(|it| it.pin);
    }
    let (state, reason) = state_of(&outcome);
    let is_held = matches!(outcome.result, Err(Rejection::Held { .. }));
    let reviewed_by = receipt.reviewed_by.as_ref();
    Ok(v1::OutboxItem {
        tracking: tracking.to_string(),
        state: state.into(),
        reason: reason.into(),
        kind: receipt.kind.label().into(),
        officer: receipt.officer.principal.as_str().into(),
        office: receipt.office.as_str().into(),
        area: role_to_wire(&receipt.officer.role).1.into(),
        intake_ms: receipt.intake.get(),
        settled_ms: outcome.time.get(),
        attempt: receipt.attempt,
        reviewed_by: reviewed_by.map_or("", |it| it.as_str()).into(),
        outcome: (!is_held).then(|| outcome_to_wire(&outcome)),
        ..Default::default()
    })
}
