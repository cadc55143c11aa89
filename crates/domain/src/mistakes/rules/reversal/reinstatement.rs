//! Opens a voided record again, with its PIN, its links and its place in a household.

use super::event::{Event, Party};
use super::{Stop, blocked_by, links, residence};
use crate::cards::{CardState, CardView as _};
use crate::civil::rules::reciprocal_links::half_of;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::mistakes::rules::merged_links::ended_before;
use crate::person::rules::earlier_record;

use crate::{
    CommandName, EventKind, Finding, FindingCode, Link, LinkEnding, Mutation, Rejection,
    VersionNumber,
};

pub(super) fn revert(work: &Work<'_>, mut event: Event) -> Result<Change, Stop> {
    use FindingCode::*;
    let party = &mut event.parties[0];
    let person = party.next.person;
    let first = work.version_at(person, VersionNumber(1))?;
    let form = work.document_key(&first.with_right_document(work.history(person)?.iter()))?;
    if let Some(other) = work.view.person_by_form(&form)? {
        blocked_by(Some(&work.version_at(other, VersionNumber(1))?))?;
    }
    let cmnd = party.next.data.cmnd.filter(|_| !party.next.is_test());
    if cmnd
        .map_or(Ok(None), |it| work.view.person_by_cmnd(&it))?
        .is_some()
    {
        return Err(Rejection::CmndAlreadyRegistered.into());
    }
    // The other findings are worked out again.
    let kept = party.before.findings.iter().filter(|it| {
        matches!(
            it.code,
            PinReestablishmentDue
                | PersonUnidentified
                | ParentNotLinked
                | BirthsTooClose
                | DocumentBeforeEvent
                | DeathRecordedElsewhere
                | DeathNotReviewed
                | MissingAsBefore
                | LinkedAfterDeath
                | EventsToAssign
                | ReversalToCheck
                | TooManyCandidates
        )
    });
    party.next.findings = kept.cloned().collect();
    let compared = party
        .next
        .links
        .iter()
        .filter(|it| it.tie.is_of_records())
        .map(|it| it.person);
    let mut duplicates = Vec::new();
    for other in earlier_record::matching(work, &party.next.data, &Vec::from_iter(compared))? {
        // From level 5, the flags from before the voiding are restored with the other tasks.
        let changed = work.record(other)?.provenance.position.index;
        if !work.has(Feature::CheckedReversals) || changed > party.made.provenance.position.index {
            duplicates.push(other);
        }
    }
    party
        .next
        .findings
        .extend(duplicates.into_iter().map(Finding::of_duplicate));
    let is_revoked = work
        .view
        .delivered_card(person)?
        .is_some_and(|it| it.state == CardState::Revoked);
    if is_revoked && party.next.death.is_none() {
        party
            .next
            .findings
            .push(Finding::new(CardStaysRevoked, "life_status"));
    }
    party.next.revision.releases_pin = false;
    residence::reseat(work, party, &mut event.households)?;
    residence::restore_forms(work, &mut event)?;
    links::drop_consequent(work, &mut event);
    (0..event.subject().next.links.len()).try_for_each(|at| relink(work, &mut event, at))?;
    let mut change = event.into_change(EventKind::PersonCorrected, None);
    change.then([Mutation::BindForm { form, person }]);
    change.then(cmnd.map(|cmnd| Mutation::BindCmnd { cmnd, person }));
    Ok(change)
}

/// Restores a link that the voiding of either record has ended, once both are open.
fn relink(work: &Work<'_>, event: &mut Event, at: usize) -> Result<(), Stop> {
    let ended_by_void = |party: &Party, link: &Link| {
        let end = link
            .ended
            .as_ref()
            .filter(|it| it.how == LinkEnding::Corrected)?;
        (party.version(end.recorded)?.provenance.command == CommandName::VoidRecord)
            .then_some(end.recorded)
    };
    let link = event.subject().next.links[at].clone();
    if ended_by_void(event.subject(), &link).is_none() {
        return Ok(());
    }
    // An earlier voiding may have ended a link between the same two.
    let is_alike = |it: &Link| it.holds() && (it.tie, it.person) == (link.tie, link.person);
    if work.has(Feature::CheckedReversals) && event.subject().next.links.iter().any(is_alike) {
        return Ok(());
    }
    let other = event
        .parties
        .iter()
        .position(|it| it.next.person == link.person)
        .unwrap_or(event.parties.len());
    if other == event.parties.len() {
        event.parties.push(Party::untouched(work, link.person)?);
    }
    let theirs = &event.parties[other];
    // Several void links between the two can look alike, so each half must be from a void.
    let mut halves = theirs.next.clone();
    for half in halves
        .links
        .iter_mut()
        .filter(|it| ended_by_void(theirs, it).is_none())
    {
        half.ended = None;
    }
    let Some(there) =
        half_of(&event.subject().next, &link, &halves).filter(|_| !theirs.next.is_voided())
    else {
        return Ok(());
    };
    let mut restored = Vec::new();
    for (side, place) in [(0, at), (other, there)] {
        let party = &event.parties[side];
        let half = &party.next.links[place];
        let since = ended_by_void(party, half).unwrap_or(party.made.version);
        let half = Link {
            ended: ended_before(work, &party.next, place)?,
            ..half.clone()
        };
        let obstacle = theirs
            .closed_by()
            .or(links::rival(work, party, &half, since)?);
        if obstacle.is_some() && (half.from_forms && !half.is_ruled() || half.tie.is_of_records()) {
            // The forms are compared again.
            return Ok(());
        }
        blocked_by(obstacle)?;
        restored.push((side, place, half));
    }
    for (side, place, half) in restored {
        event.parties[side].next.links[place] = half;
    }
    Ok(())
}
