//! Deletion of a registered person: saving their draft with `hidden`.
//!
//! From feature level 4 it is a request to void the record. While that request is open, the person
//! is hidden from each officer whose latest version of the draft has the flag. The flag has no
//! effect afterwards, so a refusal, merge or reinstatement does not have to clear it.

use std::collections::BTreeSet;

use crate::engine::gates::Feature;
use crate::sharing::drafts::{DraftKind, DraftVersion, DraftView as _};
use crate::{PersonId, PersonVersion, Principal, VersionNumber, View, ViewFault};

/// The author of the commands that a restore repeats.
pub const RESTORE_PRINCIPAL: &str = "restore";

/// Returns the drafts that delete a version of a record and await a decision, oldest first.
///
/// # Errors
/// The state cannot be read.
pub fn open_deletions(
    view: &dyn View,
    record: &PersonVersion,
) -> Result<Vec<DraftVersion>, ViewFault> {
    let mut found = Vec::new();
    if let Some(request) = record.void_request()
        && Feature::DeletionIsRequest.indexes(view.features()?, record.person)
        && let Some((id, _)) = view.alias(record.person)?
        && let Some(request) = view.version_at(record.person, request)?
    {
        let since = request.provenance.position.index;
        let mut authors = BTreeSet::new();
        let mut next = view.draft(DraftKind::Person, &id, None)?;
        while let Some(saved) =
            next.filter(|it| it.person.is_some() && it.provenance.position.index >= since)
        {
            let earlier = VersionNumber(saved.draft.version.get().saturating_sub(1));
            next = view.draft(DraftKind::Person, &id, Some(earlier))?;
            if authors.insert(saved.provenance.actor.principal.clone()) && saved.draft.hidden {
                found.push(saved);
            }
        }
    }
    found.reverse();
    Ok(found)
}

/// Whether a person's draft counts as deleted for an officer. That of a voided record always does.
///
/// # Errors
/// The state cannot be read.
pub fn is_deleted_for(
    view: &dyn View,
    person: PersonId,
    officer: &Principal,
) -> Result<bool, ViewFault> {
    // Most persons have no draft, and then the record need not be read.
    if view.alias(person)?.is_none() {
        return Ok(false);
    }
    let Some(record) = view.version(person)? else {
        return Ok(false);
    };
    // A restore by release 0.3 repeated a deletion without its author, so it binds every officer.
    let authors = [officer.as_str(), RESTORE_PRINCIPAL];
    let is_own = |it: &DraftVersion| authors.contains(&it.provenance.actor.principal.as_str());
    Ok(record.is_voided()
        || view.is_hidden(person)?
        || open_deletions(view, &record)?.iter().any(is_own))
}
