//! A record's history, and the readings that need it or other records.

pub(crate) mod past;
pub(crate) mod reading;

use crate::{PersonId, PersonVersion, VersionNumber, View, ViewFault};

/// All versions of a record, newest first.
pub(crate) fn history(view: &dyn View, person: PersonId) -> Result<Vec<PersonVersion>, ViewFault> {
    let mut versions = Vec::from_iter(view.version(person)?);
    for number in (1..versions.first().map_or(0, |newest| newest.version.get())).rev() {
        versions.extend(view.version_at(person, VersionNumber(number))?);
    }
    Ok(versions)
}
