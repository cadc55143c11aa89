//! Takes back a death or disappearance, or corrects its date.

use super::event::{Event, HouseholdPast, standing};
use super::{Stop, blocked_by, naming};
use crate::civil::rules::death_links;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::Work;
use crate::mistakes::revision::{EventEffect, Standing};
use crate::mistakes::rules::annulment;
use crate::person::rules::{findings, registration};
use crate::{
    CommandName, Death, DeathDate, EventKind, Finding, FindingCode, LinkEnding, RelationshipRole,
    RevertRule,
};

pub(super) fn revert(work: &Work<'_>, event: &Event) -> Result<Change, Stop> {
    let dead = event.subject();
    if dead.made.version.get() == 1 {
        return Err(naming(RevertRule::NotReversible, &dead.made));
    }
    recorded(event)?;
    check_successors(work, event, None)?;
    if let Some(id) = dead.next.household() {
        let past = HouseholdPast::read(work, id, &dead.made)?;
        let was_head = past
            .before
            .iter()
            .any(|it| it.head() == Some(dead.next.person));
        blocked_by(past.appointment().filter(|_| was_head))?;
    }
    Ok(annulment::take_back(
        work,
        &dead.stored[0],
        Some(dead.made.clone()),
    )?)
}

pub(super) fn redate(work: &Work<'_>, mut event: Event, date: DeathDate) -> Result<Change, Stop> {
    let old = recorded(&event)?;
    if old.date == date {
        return Err(RevertRule::SameDate.into());
    }
    let death = Death {
        date,
        ..old.clone()
    };
    registration::death_fits(work, &event.subject().next.data, &death, "date")?;
    check_successors(work, &event, Some(date))?;
    // These events need a living person. A conflict that the old date had too is no obstacle.
    let versions = &event.subject().stored;
    let outlives = |(made, effect): &(&crate::PersonVersion, EventEffect)| {
        let link = made
            .link_made()
            .or(made.link_ended())
            .map(|at| &versions[0].links[at]);
        let needs_life = *effect == EventEffect::Residence
            || link.is_some_and(|it| it.tie.ends_with_life() && !it.is_void());
        let day = Standing::of(made, versions).date().filter(|_| needs_life);
        day.is_some_and(|day| {
            date.certainly_before(day.into()) && !old.date.certainly_before(day.into())
        })
    };
    blocked_by(standing(versions).find(outlives).map(|it| it.0))?;
    let dead = &mut event.parties[0];
    dead.next.death = Some(death);
    let told = findings::told_of_death(&dead.stored[0])
        .filter(|it| it.code != FindingCode::LinkedAfterDeath);
    let conflicts =
        death_links::linked_since(&dead.next) || death_links::divorced_since(&dead.next);
    dead.next.findings.extend(
        told.chain(conflicts.then(|| Finding::new(FindingCode::LinkedAfterDeath, "death.date"))),
    );
    Ok(event.into_change(EventKind::DeathRecorded, Some(date)))
}

/// Returns the event's death, which must be the one on record.
fn recorded(event: &Event) -> Result<&Death, Stop> {
    let dead = event.subject();
    let (recorded, made) = (dead.next.death_recorded, Some(dead.made.version));
    if recorded != made {
        blocked_by(
            dead.later(|old, new| old.death_recorded == made && Some(new.version) == recorded),
        )?;
    }
    dead.next
        .death
        .as_ref()
        .filter(|_| recorded == made)
        .ok_or_else(|| RevertRule::AlreadyReverted.into())
}

/// Refuses if the dead person's spouse has remarried, or a ward has another guardian, unless that
/// was after the new `date` of death.
fn check_successors(work: &Work<'_>, event: &Event, date: Option<DeathDate>) -> Result<(), Stop> {
    let dead = event.subject();
    for link in dead
        .next
        .links
        .iter()
        .filter(|it| it.ending() == Some(LinkEnding::Death))
    {
        let replacing = match link.tie {
            RelationshipRole::Spouse => CommandName::RegisterMarriage,
            RelationshipRole::Ward => CommandName::AppointGuardian,
            _ => continue,
        };
        let versions = work.history(link.person)?;
        for (made, effect) in standing(&versions).filter(|it| it.0.provenance.command == replacing)
        {
            let later = made
                .link_made()
                .filter(|_| effect == EventEffect::Link)
                .map(|at| &versions[0].links[at]);
            let Some(day) = later
                .map(|it| it.since)
                .or(Standing::of(made, &versions).date())
            else {
                continue;
            };
            let counts = later.is_none_or(|it| {
                !it.is_void() && it.tie == link.tie.reverse() && it.person != dead.next.person
            });
            let follows = made.provenance.position.index >= dead.made.provenance.position.index
                && link.ended.iter().any(|end| !end.date.certainly_after(day));
            blocked_by(
                (counts && follows && date.is_none_or(|it| it.certainly_after(day)))
                    .then_some(made),
            )?;
        }
    }
    Ok(())
}
