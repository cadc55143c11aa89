//! Decides a merge's values by date: the record with the later event gives the current value.

use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::person::state::merges;
use crate::person::timeline::Item;
use crate::person::timeline::merged::Life;
use crate::{PersonField, PersonVersion, RelationshipRole, Timestamp, ViewFault};

/// An item that one of the two records has changed later than the other.
pub(super) struct Later {
    pub(super) item: Item,
    pub(super) is_closed: bool,
}

/// Returns the items that their dates decide. A marital status stands for the spouse, too.
pub(super) fn later(
    work: &Work<'_>,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> Result<Vec<Later>, ViewFault> {
    use PersonField::{
        CurrentResidence, MaritalStatus, Name, TemporaryAbsence, TemporaryResidence,
    };
    if !work.has(Feature::MergeKeepsDates) {
        return Ok(Vec::new());
    }
    let mut links = kept.links.iter().chain(&closed.links);
    let has_spouse_link = links.any(|it| it.tie == RelationshipRole::Spouse && !it.is_void());
    let follows_dates = |item: &Item| match item {
        // The names match, and the kept record's spelling stays.
        Item::Field(Name) => false,
        Item::Field(MaritalStatus) => !has_spouse_link,
        Item::Field(CurrentResidence | TemporaryResidence | TemporaryAbsence) => true,
        _ => item.is_changeable(),
    };
    let (ours, theirs) = (work.history(kept.person)?, work.history(closed.person)?);
    let earlier = merges(work.view, ours.first(), Timestamp(i64::MAX))?;
    let ours = Vec::from_iter(ours.iter().rev());
    let theirs = Vec::from_iter(theirs.iter().rev());
    let (ours, theirs) = (Life::new(&ours, &earlier), Life::new(&theirs, &[]));
    let decide = |item: Item| {
        let (ours, theirs) = (ours.timeline(item), theirs.timeline(item));
        let (our_last, their_last) = (ours.last()?, theirs.last()?);
        let is_closed = their_last.from > our_last.from;
        let (timeline, winner, loser) = match is_closed {
            true => (theirs, their_last, our_last),
            false => (ours, our_last, their_last),
        };
        // The end of one stay does not end another, nor does a stay that has not begun.
        let replaces = (!winner.value.is_empty() || timeline.has_held(loser.value))
            && winner.from <= Some(work.today());
        (winner.from != loser.from && replaces).then_some(Later { item, is_closed })
    };
    let items = Item::all().filter(follows_dates);
    Ok(items.filter_map(decide).collect())
}

/// Whether the closed record has joined another household after the kept one's registration.
pub(super) fn has_later_move(
    work: &Work<'_>,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> bool {
    let mut both = kept
        .official_residence()
        .into_iter()
        .zip(closed.official_residence());
    work.has(Feature::MergeKeepsDates)
        && closed
            .household()
            .is_some_and(|it| kept.household() != Some(it))
        && both.any(|(ours, theirs)| theirs.since() > ours.since())
}

/// Returns the late changes under the kept record's PIN that only the parted record's changes had
/// superseded. `parted` is the kept record's new version.
pub(super) fn superseded(
    work: &Work<'_>,
    parted: &PersonVersion,
) -> Result<Vec<(Item, PersonVersion)>, ViewFault> {
    let history = work.history(parted.person)?;
    let Some(newest) = history
        .first()
        .filter(|_| work.has(Feature::MergeKeepsDates))
    else {
        return Ok(Vec::new());
    };
    let unchanged = PersonVersion {
        data: Arc::clone(&newest.data),
        ..parted.clone()
    };
    let earlier = merges(work.view, Some(parted), Timestamp(i64::MAX))?;
    let versions = Vec::from_iter(history.iter().rev().chain([&unchanged]));
    let life = Life::new(&versions, &earlier);
    let late = |item: Item| {
        let last = life.timeline(item).last()?;
        (last.value != item.value(&last.source.data)).then(|| (item, last.source.clone()))
    };
    let items = Item::all().filter(|it| it.is_changeable());
    Ok(items.filter_map(late).collect())
}
