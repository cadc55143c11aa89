//! The events that a purpose may receive.

use std::collections::BTreeSet;

use crate::values::faults::FaultReason;
use crate::values::reasons;
use crate::{AreaCode, EventKind};

/// A purpose's access to the change feed. It is separate from queries, because a feed names persons
/// whom the agency has not identified.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedGrant {
    /// At least one kind.
    pub kinds: BTreeSet<EventKind>,
    /// Where the person's home must be; `None` is anywhere.
    pub area: Option<AreaCode>,
    /// Events per organisation and day.
    pub daily_limit: u32,
}

impl EventKind {
    /// The kind with this label.
    ///
    /// # Errors
    /// There is none.
    pub fn parse(label: &str) -> Result<Self, FaultReason> {
        let found = Self::grantable().find(|kind| kind.label() == label);
        found.ok_or_else(|| {
            let labels: Vec<_> = Self::grantable().map(Self::label).collect();
            reasons::ONE_OF.with(&[&labels.join(", ")])
        })
    }

    /// The kinds that a purpose can include.
    pub fn grantable() -> impl Iterator<Item = Self> {
        Self::ALL
            .iter()
            .copied()
            .filter(|kind| *kind != Self::ListingEnded)
    }
}
