//! Why an outbox operation fails.

use banyan_domain::ViewFault;
use banyan_domain::outbox::Tracking;
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;

/// A failed operation. `E` is the store's error.
#[derive(Debug, thiserror::Error)]
pub enum Error<E> {
    /// The store failed. The change may still take effect.
    #[error("{0}")]
    Store(E),
    /// The replica could not be read.
    #[error(transparent)]
    View(#[from] ViewFault),
    /// The item with this sequence number is missing or invalid.
    #[error("outbox item {0} is damaged")]
    Damaged(u64),
    /// The request was refused, and nothing changed.
    #[error(transparent)]
    Refused(#[from] Refusal),
}

/// A request that the outbox does not allow.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum Refusal {
    #[error("only births, deaths and residence notices can be queued")]
    Kind,
    #[error("only a registrar can queue, retry or withdraw a command")]
    Role,
    #[error("the idempotency key belongs to a different queued command")]
    KeyReused,
    #[error("the same document or event is already waiting as {0}")]
    AlreadyWaiting(Tracking),
    #[error(
        "a conflicting entry of another office is waiting; enter this one when the link is back"
    )]
    WaitingElsewhere,
    #[error("the outbox has reached its limit of {0} open items")]
    Full(usize),
    #[error("this node's outbox has no item with this tracking number")]
    NotFound,
    #[error("only an item that needs review can be retried")]
    NotInReview,
    #[error("the item has no such attempt; its latest is {0}")]
    UnknownAttempt(u32),
    #[error("the child may already be registered; confirm that this is another child, or withdraw")]
    ProbableDuplicate,
    #[error("the item may have reached the centre, so it cannot be withdrawn before its outcome")]
    MaybeSent,
    #[error("an accepted item cannot be withdrawn")]
    Accepted,
}

impl From<Refusal> for ErrorDetail {
    fn from(refusal: Refusal) -> Self {
        let detail = |code| Self::new(code, refusal.to_string());
        let state = detail(Code::OutboxItemState);
        match refusal {
            Refusal::Kind | Refusal::Role => detail(Code::NotQueueable),
            Refusal::KeyReused => detail(Code::IdempotencyKeyReused),
            Refusal::AlreadyWaiting(other) => {
                detail(Code::NotQueueable).because("outbox.already_waiting", &[&other])
            }
            Refusal::WaitingElsewhere => {
                detail(Code::NotQueueable).because("outbox.waiting_elsewhere", &[])
            }
            Refusal::Full(_) => detail(Code::OutboxFull),
            Refusal::NotFound => detail(Code::OutboxItemNotFound),
            Refusal::NotInReview | Refusal::UnknownAttempt(_) | Refusal::Accepted => state,
            Refusal::ProbableDuplicate => state.because("outbox.probable_duplicate", &[]),
            Refusal::MaybeSent => state.because("outbox.maybe_sent", &[]),
        }
    }
}
