//! Drafts: versioned documents that other systems keep beside the legal record (ADR 0067).

mod state;

pub use state::deletion::{RESTORE_PRINCIPAL, is_deleted_for, open_deletions};
pub use state::{DraftView, default_alias, record_of_alias};

use std::fmt;

use crate::law::policy::Resource;
use crate::sharing::directory::EntryId;
use crate::values::codes::coded;
use crate::{
    Actor, BirthDate, CalendarDate, PersonId, PersonVersion, Pin, Place, Provenance, Sex,
    VersionNumber,
};

/// The largest content of a draft.
pub const CONTENT_BYTES_MAX: usize = 32 << 10;

coded! {
    /// The kind of a draft.
    DraftKind {
        /// A person's alias and claimed identities. A record has at most one.
        Person = 1 "person",
        /// A reserved PIN, as a JSON string.
        Pin = 2 "pin",
        /// An enrollment.
        Enrollment = 3 "enrollment",
        /// A request for a card.
        CredentialRequest = 4 "credential_request",
        /// A row of a list that only the centre may register, with its decision.
        Referral = 15 "referral",
    }
}

/// A draft.
#[derive(Clone, PartialEq, Eq)]
pub struct Draft {
    /// Its kind.
    pub kind: DraftKind,
    /// Its name, unique within the kind.
    pub id: EntryId,
    /// From 1. In a command: the version to replace, or 0.
    pub version: VersionNumber,
    /// The person that it is about.
    pub pin: Option<Pin>,
    /// Drafts are hidden, never deleted.
    pub hidden: bool,
    /// Not interpreted.
    pub content: String,
}

impl fmt::Debug for Draft {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<draft>")
    }
}

/// A stored version of a draft.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DraftVersion {
    /// The draft.
    pub draft: Draft,
    /// The record that held the PIN when it was set. A merge does not change it.
    pub person: Option<PersonId>,
    /// The author of the first version.
    pub creator: Actor,
    /// The decision that made this version.
    pub provenance: Provenance,
}

impl DraftVersion {
    /// What decides who may read and change it: the PIN's holder or else the creator's area.
    #[must_use]
    pub fn resource<'a>(
        &self,
        holder: Option<&'a PersonVersion>,
        day: CalendarDate,
    ) -> Resource<'a> {
        match holder {
            Some(holder) => Resource::Record {
                data: &holder.data,
                day,
            },
            None => self
                .creator
                .role
                .area()
                .map_or(Resource::Units, Resource::Residents),
        }
    }
}

/// Draws a PIN that is never assigned automatically. A registration can then name it.
#[derive(Clone, PartialEq, Eq)]
pub struct ReservePin {
    /// The name of the new draft that receives the PIN.
    pub id: EntryId,
    /// The birth date.
    pub birth_date: BirthDate,
    /// The sex.
    pub sex: Sex,
    /// The place of birth registration.
    pub place: Place,
}

impl fmt::Debug for ReservePin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<reservation>")
    }
}
