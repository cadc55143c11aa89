//! The versions of a kept record in which a merge took effect, and in which it was parted.

use std::ops::Range;

use crate::{PersonId, PersonVersion, RelationshipRole, VersionNumber};

/// Starts a [`completion_reason`]. This text is stored, and never changes.
pub(crate) const FILLED_FROM: &str = "filled from ";

/// The reason of a version that completes the merge of `closed`.
pub(crate) fn completion_reason(closed: PersonId) -> String {
    format!("{FILLED_FROM}R{closed}, which was merged into this record")
}

/// Returns the version that filled a record from `closed`: the merge, or its completion.
pub(crate) fn filled_by<'a>(
    versions: impl IntoIterator<Item = &'a PersonVersion>,
    merged: VersionNumber,
    closed: PersonId,
) -> VersionNumber {
    let reason = completion_reason(closed);
    let completed = versions.into_iter().find(|it| {
        it.version > merged
            && it.is_upgrade()
            && it.provenance.reason.iter().any(|it| it.as_str() == reason)
    });
    completed.map_or(merged, |it| it.version)
}

/// A merge that was parted again, as versions of the kept record.
pub(crate) struct Parted {
    pub(crate) merged: VersionNumber,
    /// From the version that took the other record's values, until the parting.
    pub(crate) filled: Range<VersionNumber>,
}

impl Parted {
    /// Returns a record's parted merges, newest first. `versions` may come in any order.
    pub(crate) fn of<'a>(versions: impl Iterator<Item = &'a PersonVersion> + Clone) -> Vec<Self> {
        let newest = versions.clone().max_by_key(|it| it.version);
        let ties = newest.into_iter().flat_map(|it| it.links.iter().rev());
        let parted = ties.filter(|it| it.tie == RelationshipRole::ClosedRecord);
        Vec::from_iter(parted.filter_map(|tie| {
            let end = tie.ended.as_ref()?.recorded;
            let earlier = versions.clone().filter(|it| it.version < end);
            Some(Self {
                merged: tie.recorded,
                filled: filled_by(earlier, tie.recorded, tie.person)..end,
            })
        }))
    }
}
