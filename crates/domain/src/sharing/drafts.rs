//! Drafts: versioned documents that other systems keep beside the legal record (ADR 0067).

mod state;

pub use state::deletion::{RESTORE_PRINCIPAL, is_deleted_for, open_deletions};

use std::fmt;

use crate::engine::gates::Feature;
use crate::law::policy::Resource;
use crate::sharing::directory::{DirectoryKey, DirectoryValue, EntryId};
use crate::values::codes::coded;
use crate::{
    Actor, BirthDate, CalendarDate, Counters, Opening, PersonId, PersonRef, PersonVersion, Pin,
    Place, Provenance, Sex, VersionNumber, View, ViewFault,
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

/// The alias of a record that has no [`DraftKind::Person`] draft. Records from before feature level
/// 3 keep `R` and their key. Later ones get `P` and their key in encrypted form, which reveals
/// neither the order of registration nor the alias of another record.
#[must_use]
pub fn default_alias(counters: &Counters, person: PersonId) -> String {
    match counters.opening.filter(|it| person >= it.person) {
        Some(opening) => {
            let tag = keyed(&opening, b"tag", person.0);
            format!(
                "P{tag:016x}{:016x}",
                person.0 ^ keyed(&opening, b"key", tag)
            )
        }
        None => format!("R{}", person.0),
    }
}

/// The record that a default alias names. `R` and a key is accepted for every record.
#[must_use]
pub fn record_of_alias(counters: &Counters, alias: &str) -> Option<PersonId> {
    if let Ok(PersonRef::Record(person)) = PersonRef::parse(alias) {
        return Some(person);
    }
    let bits = u128::from_str_radix(alias.strip_prefix('P')?, 16).ok()?;
    let person = PersonId(bits as u64 ^ keyed(&counters.opening?, b"key", (bits >> 64) as u64));
    (default_alias(counters, person) == alias).then_some(person)
}

fn keyed(opening: &Opening, label: &[u8; 3], value: u64) -> u64 {
    let mut hash = [0; 8];
    blake3::Hasher::new()
        .update(&opening.secret)
        .update(label)
        .update(&value.to_be_bytes())
        .finalize_xof()
        .fill(&mut hash);
    u64::from_be_bytes(hash)
}

/// Typed reads of drafts. Each fails only if the state cannot be read.
pub trait DraftView: View {
    /// A replaced version of a draft or, with `None`, the current one.
    fn draft(
        &self,
        kind: DraftKind,
        id: &EntryId,
        version: Option<VersionNumber>,
    ) -> Result<Option<DraftVersion>, ViewFault> {
        Ok(
            match self.directory_value(&DirectoryKey::Draft(kind, id.clone(), version))? {
                Some(DirectoryValue::Draft(draft)) => Some(*draft),
                _ => None,
            },
        )
    }

    /// The name of a record's [`DraftKind::Person`] draft, and whether that is hidden.
    fn alias(&self, person: PersonId) -> Result<Option<(EntryId, bool)>, ViewFault> {
        Ok(match self.directory_value(&DirectoryKey::Alias(person))? {
            Some(DirectoryValue::Alias(id, hidden)) => Some((id, hidden)),
            _ => None,
        })
    }

    /// Whether the centre has withheld a record from agencies. From feature level 4 it cannot.
    fn is_hidden(&self, person: PersonId) -> Result<bool, ViewFault> {
        Ok(
            !Feature::DeletionIsRequest.indexes(self.features()?, person)
                && self.alias(person)?.is_some_and(|(_, hidden)| hidden),
        )
    }

    /// Whether a record is hidden or void, or has been merged into one that is. Such a record is in
    /// no export, queue or answer to an agency.
    fn is_withdrawn(&self, record: &PersonVersion) -> Result<bool, ViewFault> {
        if record.is_voided() || self.is_hidden(record.person)? {
            return Ok(true);
        }
        let kept = record
            .merged_into()
            .map_or(Ok(None), |it| self.version(it))?;
        kept.map_or(Ok(false), |kept| self.is_withdrawn(&kept))
    }

    /// [`Self::is_withdrawn`] for a record's key.
    fn has_withdrawn(&self, person: PersonId) -> Result<bool, ViewFault> {
        self.version(person)?
            .map_or(Ok(false), |it| self.is_withdrawn(&it))
    }
}

impl<V: View + ?Sized> DraftView for V {}
