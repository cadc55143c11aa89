//! Notices a command that enters a fact which is already on record.
//!
//! The rules refuse a second death or marriage, and flag a second registration. They accept other
//! repeats, because a renewal or a second visit looks much the same.

use crate::mistakes::Standing;
use crate::person::state::history;
use crate::{FIELDS, Mutation, PersonVersion, ShortStay, View, ViewFault};

/// Whether the uncommitted `mutations` repeat an entry that still counts, under any document.
///
/// # Errors
/// The state could not be read.
pub fn repeats_entry(view: &dyn View, mutations: &[Mutation]) -> Result<bool, ViewFault> {
    for mutation in mutations {
        match mutation {
            // The later versions are those of other parties and relatives.
            Mutation::PutVersion(new) => return repeats_event(view, new),
            Mutation::PutShortStay(new) if repeats_stay(view, new)? => return Ok(true),
            _ => {}
        }
    }
    Ok(false)
}

fn repeats_stay(view: &dyn View, new: &ShortStay) -> Result<bool, ViewFault> {
    // The stays of all guests without a record share one key, and are too many to compare.
    if new.version.get() > 1 || new.person == ShortStay::NO_RECORD {
        return Ok(false);
    }
    let is_same =
        |old: &ShortStay| !old.withdrawn && old.from == new.from && old.place == new.place;
    Ok(view.stays_of(new.person)?.iter().any(is_same))
}

fn repeats_event(view: &dyn View, new: &PersonVersion) -> Result<bool, ViewFault> {
    if new.since.is_none() || !new.is_entry() {
        return Ok(false);
    }
    let versions = history(view, new.person)?;
    let Some(current) = versions.first() else {
        return Ok(false);
    };
    let mut entries = versions.iter().zip(&versions[1..]);
    Ok(entries.any(|(old, before)| {
        old.provenance.command == new.provenance.command
            && old.is_entry()
            && Standing::of(old, &versions).date() == new.since
            && enters_same([before, old], [current, new])
    }))
}

/// Whether two events agree in everything that either changed. Each is given as the versions before
/// and after it.
fn enters_same([before, old]: [&PersonVersion; 2], [current, new]: [&PersonVersion; 2]) -> bool {
    let other_party = |made: &PersonVersion| {
        let place = made.link_made().or(made.link_ended());
        place.map(|place| made.links[place].person)
    };
    let agrees = FIELDS.iter().all(|info| {
        let [before, old, current, new] =
            [before, old, current, new].map(|version| version.data.value(info.field));
        old == new || before == old && current == new
    });
    agrees
        && other_party(old) == other_party(new)
        && (old.pin, &old.death, &old.officer) == (new.pin, &new.death, &new.officer)
}
