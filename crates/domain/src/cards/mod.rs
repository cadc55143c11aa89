//! Citizen ID cards: card files, their commands and the law on expiry and deadlines (ADR 0060).

mod calendar;
mod capture;
mod card;
mod checks;
mod command;
mod enrolment;
mod existing;
mod law;
mod objection;
pub(crate) mod rules;
pub(crate) mod signer;
mod state;

pub use calendar::Calendar;
pub use capture::{Capture, Hash, ImagePosition, MissingReason};
pub use card::{
    Approval, Card, CardCause, CardEvent, CardId, CardState, CardValidity, MadeCard, Serial,
};
pub use checks::{BiometricFinding, Checks, FindingKind, MatchResult, ReviewDecision};
pub use command::{
    CHIP_BYTES, CHIP_BYTES_DEFAULT, CardCommand, CardRule, CardSettings, CardStep,
    LEASE_SECONDS_MAX, LeaseSigner,
};
pub use enrolment::{
    Backlog, CaptureRef, Enrolment, EnrolmentProgress, MatchingField, MatchingMode, SubjectId,
};
pub use existing::{ExistingCard, StatedExpiry};
pub use law::{CardGround, deadline, expiry, is_small_child};
pub(crate) use law::{deadline_in, eligible};
pub use objection::CardObjection;
pub use rules::open_work::fingerprint_duplicate;
pub use signer::SignerId;
pub use state::identity::{BiometricStop, earlier_captures};
pub use state::retention::{
    EXPIRING_STATES, RETENTION_DAYS_MAX, have_images_expired, image_cutoff, kept_captures,
    retained_from,
};
pub use state::revocation::{
    card_queue_keys, has_revoked_signer, revoked_signers, same_signers, signer_keys,
};
pub(crate) use state::tallies::Tallies;
pub use state::{CardKey, CardValue, CardView, Queue};
