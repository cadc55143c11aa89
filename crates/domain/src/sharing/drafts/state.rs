//! Reads of drafts, and the aliases that depend on the counters.

pub(super) mod deletion;

use super::{DraftKind, DraftVersion};
use crate::engine::gates::Feature;
use crate::sharing::directory::{DirectoryKey, DirectoryValue, EntryId};
use crate::{
    Counters, Opening, PersonId, PersonRef, PersonVersion, VersionNumber, View, ViewFault,
};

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
