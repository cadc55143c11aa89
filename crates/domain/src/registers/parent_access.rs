//! The bars that end a parent's access to a minor child's documents.

use crate::{CommandName, PersonId, PersonRef, PersonVersion, Pin, Provenance, Reason};

/// Bars a parent from a child's documents, or lifts the bar.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParentBarCommand {
    /// The child.
    pub child: PersonRef,
    /// The parent.
    pub parent: Pin,
    /// False lifts the bar.
    pub barred: bool,
    /// Why.
    pub reason: Reason,
}

impl ParentBarCommand {
    /// The command's name.
    #[must_use]
    pub const fn name(&self) -> CommandName {
        if self.barred {
            CommandName::BarParent
        } else {
            CommandName::LiftParentBar
        }
    }
}

/// A bar between one record of a child and one of a parent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ParentBar {
    /// The child's record, under which the bar is stored.
    pub child: PersonId,
    /// The parent's record.
    pub parent: PersonId,
    /// The decision of a court or an office.
    pub entered: Provenance,
    /// The decision that lifted it.
    pub lifted: Option<Provenance>,
}

impl ParentBar {
    /// Whether the bar is in force against this person.
    #[must_use]
    pub fn binds(&self, parent: &PersonVersion) -> bool {
        self.lifted.is_none() && parent.all_records().any(|it| it == self.parent)
    }
}
