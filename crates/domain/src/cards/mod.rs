//! Citizen ID cards: card files, their commands and the law on expiry and deadlines (ADR 0060).

mod capture;
mod card;
mod checks;
mod command;
mod enrolment;
mod law;
mod state;

pub use capture::{Capture, Hash, ImagePosition, MissingReason};
pub use card::{
    Approval, Card, CardCause, CardEvent, CardId, CardState, CardValidity, MadeCard, Serial,
};
pub use checks::{BiometricFinding, Checks, FindingKind, MatchResult, ReviewDecision};
pub use command::{CardCommand, CardRule, CardSettings, CardStep, LEASE_SECONDS_MAX};
pub use enrolment::{
    Backlog, CaptureRef, Enrolment, EnrolmentProgress, MatchingField, MatchingMode, SubjectId,
};
pub use law::{CardGround, deadline, expiry};
pub(crate) use law::{eligible, is_small_child};
pub use state::{CardKey, CardValue, CardView, Queue};
