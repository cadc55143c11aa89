//! The two-officer rule for biometric searches: one approves a search, and another runs it once.
//!
//! Every province holds this state, so it names a search only by its hash.

use crate::cards::Hash;
use crate::{Principal, Timestamp};

/// Permission for one search.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// The hash of the purpose, case number and images.
    pub search: Hash,
    /// The officer who approved it.
    pub approver: Principal,
    /// When it was given.
    pub time: Timestamp,
}

impl Approval {
    /// How long an approval can be used.
    pub const VALID_MS: i64 = 3_600_000;
}

/// Gives or uses an approval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApprovalCommand {
    /// See [`Approval::search`].
    pub search: Hash,
    /// The officer who may search, or `None` if the submitter uses the approval.
    pub officer: Option<Principal>,
}
