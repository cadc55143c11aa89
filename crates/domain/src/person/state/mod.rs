//! A record's history, and the readings that need it or other records.

pub(crate) mod past;
pub(crate) mod reading;
pub(crate) mod stays;

use crate::person::timeline::merged::Merge;
use crate::{PersonId, PersonVersion, Pin, Timestamp, VersionNumber, View, ViewFault};

/// All versions of a record, newest first.
pub(crate) fn history(view: &dyn View, person: PersonId) -> Result<Vec<PersonVersion>, ViewFault> {
    let mut versions = Vec::from_iter(view.version(person)?);
    for number in (1..versions.first().map_or(0, |newest| newest.version.get())).rev() {
        versions.extend(view.version_at(person, VersionNumber(number))?);
    }
    Ok(versions)
}

/// The versions of a record from `last` back to the first. Each is read only when it is needed.
pub(crate) fn versions_back(
    view: &dyn View,
    person: PersonId,
    last: VersionNumber,
) -> impl Iterator<Item = Result<PersonVersion, ViewFault>> {
    let numbers = (1..=last.get()).rev().map(VersionNumber);
    numbers.filter_map(move |number| view.version_at(person, number).transpose())
}

/// The merges that hold in a version, as they were known at a time.
pub(crate) fn merges(
    view: &dyn View,
    kept: Option<&PersonVersion>,
    known_at: Timestamp,
) -> Result<Vec<Merge>, ViewFault> {
    let mut merges = Vec::new();
    for tie in kept.into_iter().flat_map(PersonVersion::closed_records) {
        let versions = history(view, tie.person)?.into_iter();
        let open = versions.skip_while(|it| it.provenance.time > known_at || it.is_closed());
        let mut closed = Vec::from_iter(open);
        closed.reverse();
        let version = tie.recorded;
        merges.push(Merge { version, closed });
    }
    Ok(merges)
}

/// The PINs that a record has had, newest first.
///
/// A record never loses its PIN or returns to an earlier one, so a bisection finds each change.
pub(crate) fn pins(view: &dyn View, person: PersonId) -> Result<Vec<Pin>, ViewFault> {
    let mut pins = Vec::new();
    let Some(newest) = view.version(person)? else {
        return Ok(pins);
    };
    let pin_at = |number| {
        let version = view.version_at(person, VersionNumber(number));
        version.map(|it| it.and_then(|it| it.pin))
    };
    let first = pin_at(1)?;
    let (mut high, mut pin) = (newest.version.get(), newest.pin);
    while pin != first {
        pins.extend(pin);
        let (mut low, mut earlier) = (1, first);
        while low + 1 < high {
            let middle = u32::midpoint(low, high);
            let found = pin_at(middle)?;
            if found == pin {
                high = middle;
            } else {
                (low, earlier) = (middle, found);
            }
        }
        (high, pin) = (low, earlier);
    }
    pins.extend(first);
    Ok(pins)
}
