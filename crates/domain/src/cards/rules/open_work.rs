//! The queue entries and tasks that follow from a person's card files.

use crate::cards::{Card, CardState, CardView as _, FindingKind, ReviewDecision};
use crate::registers::rules::Read;
use crate::registers::rules::open_work::{
    WorkEntry, WorkItem, WorkQueue, home, home_task, is_reviewed, office_locality,
};
use crate::{PersonId, PersonVersion, Position, TaskKind, VersionNumber, View};

pub(super) fn of(view: &dyn View, person: &PersonVersion) -> Read<Vec<WorkEntry>> {
    let (files, home, mut entries) = (view.files_of(person)?, home(person), Vec::new());
    for card in &files {
        let item = |day| WorkItem::new(WorkQueue::Cards(card.state), Some(day), card.id.0);
        if card.state.is_open() {
            entries.push((home, item(card.due)));
            entries.extend(card.area.map(|it| (office_locality(it), item(card.due))));
        } else if card.state == CardState::Active {
            entries.extend(card.expires().map(|day| (home, item(day))));
        }
        if card.awaits_review() {
            entries.push((home, WorkItem::new(WorkQueue::Reviews, None, card.id.0)));
        }
    }
    if has_unused_pin(view, person, &files)? {
        entries.push(home_task(TaskKind::PinReplaced, person));
    }
    if duplicate_in(view, person, &files)?.is_some() {
        entries.push(home_task(TaskKind::FingerprintDuplicate, person));
    }
    Ok(entries)
}

/// Whether a living person's PIN was replaced, and nothing shows that they know the new one.
fn has_unused_pin(view: &dyn View, person: &PersonVersion, files: &[Card]) -> Read<bool> {
    if person.is_gone() || person.pin.is_none() || files.iter().any(|it| Some(it.pin) == person.pin)
    {
        return Ok(false);
    }
    for version in (1..person.version.get()).map(VersionNumber) {
        if let Some(first) = view
            .version_at(person.person, version)?
            .and_then(|it| it.pin)
        {
            return Ok(
                Some(first) != person.pin && !is_reviewed(view, person, Position::default())?
            );
        }
    }
    Ok(false)
}

/// Returns a record with the person's fingerprints, as confirmed by a reviewer, until an office
/// reports the two as duplicates or marks this one as reviewed.
pub fn fingerprint_duplicate(view: &dyn View, person: &PersonVersion) -> Read<Option<PersonId>> {
    duplicate_in(view, person, &view.files_of(person)?)
}

fn duplicate_in(view: &dyn View, person: &PersonVersion, files: &[Card]) -> Read<Option<PersonId>> {
    for card in files {
        for finding in &card.checks.findings {
            if finding.kind == FindingKind::Duplicate
                && finding.decision == Some(ReviewDecision::Confirmed)
                && let Some(capture) = finding.other
                && let Some(other) = view.card(capture.card)?.map(|it| it.person)
                && other != person.person
                && !person
                    .links
                    .iter()
                    .any(|it| it.person == other && it.tie.is_of_records())
                && !is_reviewed(
                    view,
                    person,
                    view.card_event(card.id, card.version)?.provenance.position,
                )?
            {
                return Ok(Some(other));
            }
        }
    }
    Ok(None)
}
