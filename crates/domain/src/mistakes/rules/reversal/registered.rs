//! Restores what a correction has changed outside the record's data: a household and a parent's link.

use super::event::{Event, HouseholdPast};
use super::links::rival;
use super::{Stop, blocked_by};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::person::rules::registered::struck_out;
use crate::{CommandName, HouseholdVersion, RevertRule};

pub(super) fn restore(work: &Work<'_>, mut event: Event) -> Result<Event, Stop> {
    if work.has(Feature::ResidenceCorrections)
        && event.subject().made.provenance.command == CommandName::CorrectPerson
    {
        restore_links(work, &mut event)?;
        restore_household(work, &mut event)?;
    }
    Ok(event)
}

fn restore_links(work: &Work<'_>, event: &mut Event) -> Result<(), Stop> {
    for party in &mut event.parties {
        for place in struck_out(&party.made) {
            let link = party.before.links.get(place).cloned();
            let link = link.ok_or(RevertRule::NoEvent)?;
            blocked_by(party.closed_by())?;
            blocked_by(rival(work, party, &link, party.made.version)?)?;
            let now = &mut party.next.links[place];
            (now.ended, now.findings) = (link.ended, link.findings);
        }
    }
    Ok(())
}

/// Restores the relation, and refuses if that or the address has changed again. The household's
/// address follows the record's.
fn restore_household(work: &Work<'_>, event: &mut Event) -> Result<(), Stop> {
    let made = &event.subject().made;
    let Some(id) = made.official_residence().and_then(|it| it.household()) else {
        return Ok(());
    };
    let (person, past) = (made.person, HouseholdPast::read(work, id, made)?);
    let (Some(before), Some(after)) = (past.before.as_deref(), past.made.as_deref()) else {
        return Ok(());
    };
    let relation = |household: &HouseholdVersion| {
        let seat = household.members.iter().find(|it| it.person == person);
        seat.map(|it| it.entered().clone())
    };
    let is_readdressed = before.place != after.place;
    let is_reseated = made.is_confirmation() && relation(before) != relation(after);
    let is_changed = |it: &HouseholdVersion| {
        is_readdressed && (it.place != after.place || relation(it).is_none())
            || is_reseated
                && (relation(it) != relation(after) || it.last_head() != after.last_head())
    };
    if is_changed(&work.household(id)?) {
        let later = past.later.iter().rfind(|(version, _)| is_changed(version));
        blocked_by(later.map(|(_, source)| &**source))?;
        return Err(RevertRule::HasFinalDependent.into());
    }
    if let Some(to_head) = relation(before).filter(|_| is_reseated) {
        let members = &mut event.households.of(work, id)?.members;
        if let Some(seat) = members.iter_mut().find(|it| it.person == person) {
            (seat.to_head, seat.entered) = (to_head, None);
        }
    }
    Ok(())
}
