//! Follows later commands from record to record. One that may have been decided on wrong facts
//! affects everybody whom it changed, and so their own later commands.

use std::collections::{BTreeMap, BTreeSet};

use super::super::event::{HouseholdPast, is_part_of};
use crate::civil::rules::families::neighbours;
use crate::engine::rules::work::Work;
use crate::residence::moves::MoveView as _;
use crate::{CommandName, HouseholdVersion, PersonId, PersonVersion, VersionNumber, ViewFault};

/// The search ends once it has found this many records beyond those that it started from.
const REACHED_MAX: usize = 128;

/// The records that later commands may have left otherwise than without the event.
pub(super) struct Spread {
    /// Each record, with the log index from which it is affected.
    pub(super) reached: BTreeMap<PersonId, u64>,
    pub(super) is_cut_short: bool,
}

impl Spread {
    /// Starts from the commands that changed the `touched` records after the event.
    pub(super) fn of(
        work: &Work<'_>,
        event: &PersonVersion,
        touched: &BTreeSet<PersonId>,
    ) -> Result<Self, ViewFault> {
        // In the order of the log, so that a record is followed from its first affected version.
        let mut queue = BTreeSet::from_iter(touched.iter().map(|it| (index(event), *it)));
        let mut reached = BTreeMap::new();
        while let Some((from, person)) = queue.pop_first() {
            if reached.contains_key(&person) {
                continue;
            }
            if reached.len() == touched.len() + REACHED_MAX {
                return Ok(Self {
                    reached,
                    is_cut_short: true,
                });
            }
            reached.insert(person, from);
            queue.extend(changed_with(work, event, person, from)?);
        }
        Ok(Self {
            reached,
            is_cut_short: false,
        })
    }
}

const fn index(version: &PersonVersion) -> u64 {
    version.provenance.position.index
}

/// Returns the others whom a person's commands from the log index `from` on have changed, each with
/// the command's index.
fn changed_with(
    work: &Work<'_>,
    event: &PersonVersion,
    person: PersonId,
    from: u64,
) -> Result<Vec<(u64, PersonId)>, ViewFault> {
    let versions = work.history(person)?;
    let is_later = |it: &&PersonVersion| index(it) >= from && !is_part_of(it, event);
    let later = &versions[..versions.iter().take_while(is_later).count()];
    let is_shared = |version: &PersonVersion| later.iter().any(|it| is_part_of(version, it));
    let span = Vec::from_iter(versions.iter().take(later.len() + 1));
    let (mut others, mut changed) = (neighbours(work, &span)?, Vec::new());
    // Readers show these in records that get no version, such as those of the dead.
    let is_read_through = |it: &&PersonVersion| {
        use CommandName::{AllotPin, ChangeHead, ReestablishPin, VoidRecord};
        matches!(
            it.provenance.command,
            AllotPin | ReestablishPin | ChangeHead | VoidRecord
        )
    };
    if let Some(version) = later.iter().rfind(is_read_through) {
        changed.extend(others.iter().map(|other| (index(version), *other)));
    }
    for home in BTreeSet::from_iter(span.iter().filter_map(|it| it.household())) {
        let past = HouseholdPast::read(work, home, event)?;
        for (made, source) in past.later.iter().filter(|(_, source)| is_shared(source)) {
            let before = work.household_at(home, VersionNumber(made.version.get() - 1))?;
            let reseated = before.iter().flat_map(|before| reseated(before, made));
            changed.extend(reseated.map(|member| (index(source), member)));
        }
        others.extend(past.members);
    }
    // A parting may hand over other events, or none, and so leave other households.
    let is_parting = |it: &&PersonVersion| it.provenance.command == CommandName::PartRecords;
    if let Some(parting) = later.iter().rfind(is_parting) {
        for home in BTreeSet::from_iter(versions.iter().filter_map(|it| it.household())) {
            others.extend(work.household(home)?.members.iter().map(|it| it.person));
        }
        changed.extend(others.iter().map(|other| (index(parting), *other)));
    }
    // From another ward, the move would have taken effect at once, and left waiting forms behind.
    let waits_to_move = work.view.open_move(person)?.is_some();
    for other in others {
        let theirs = work.history(other)?;
        changed.extend((waits_to_move && theirs[0].residence.is_none()).then_some((from, other)));
        let recent = theirs.iter().take_while(|it| index(it) >= from);
        // A new form is compared with the record as it is by then.
        let first = recent
            .filter(|it| is_shared(it) || it.version.get() == 1)
            .last();
        changed.extend(first.map(|version| (index(version), other)));
    }
    Ok(changed)
}

/// The members whose head, address or relation differs between two versions of a household. Their
/// own records need not have changed.
pub(super) fn reseated(before: &HouseholdVersion, after: &HouseholdVersion) -> Vec<PersonId> {
    let is_whole = before.head() != after.head() || before.place != after.place;
    let members = before.members.iter();
    let changed = members.filter(|it| is_whole || !after.members.contains(it));
    changed.map(|it| it.person).collect()
}
