//! Ends relationships on a death and restores them when the death is annulled.

use super::kin;
use super::reciprocal_links::{Couple, Others, half_of};
use super::work::Work;
use crate::persons::link::{Link, LinkEnd, LinkEnding, RelationshipRole};
use crate::persons::version::PersonVersion;
use crate::state::view::{View, ViewFault};
use crate::values::codes::DeathKind;
use crate::values::date::{BirthDate, DeathDate};

/// Ends what ends with a life, in the record of the dead and in those of the others. Gives the latter, as they were and as they are to be.
pub(super) fn end_with_life<V: View>(
    work: &Work<'_, V>,
    dead: &mut PersonVersion,
) -> Result<Vec<Couple>, ViewFault> {
    let Some(date) = died(dead) else {
        return Ok(Vec::new());
    };
    let mut others = Others::default();
    let before = dead.clone();
    for at in 0..dead.links.len() {
        let link = &dead.links[at];
        // The other one may have died later, although that was recorded first.
        let lasted = link
            .ended
            .as_ref()
            .is_none_or(|end| end.how == LinkEnding::Death && date.certainly_before(end.date));
        if !lasted || !link.tie.ends_with_life() {
            continue;
        }
        let tie = link.tie.reverse();
        let theirs = others.of(work, link.person)?;
        let there = half_of(dead, link, theirs);
        let end = |recorded| LinkEnd {
            how: LinkEnding::Death,
            date,
            recorded,
        };
        dead.links[at].ended = Some(end(dead.version));
        if let Some(there) = there {
            theirs.links[there].ended = Some(end(theirs.version));
        }
        kin::forget(work, theirs, dead, tie)?;
    }
    others.put_first(&before, dead.clone());
    others.judge_marriages(work)?;
    *dead = others.take_first();
    Ok(others.changed())
}

/// Whether somebody was married, or had a guardian or a ward, only after the death on record.
pub(super) fn linked_since(dead: &PersonVersion) -> bool {
    let Some(date) = died(dead) else {
        return false;
    };
    // A marriage from forms has the date of a form, not that of the wedding.
    let mut links = dead.links.iter().filter(|link| !link.from_forms);
    links.any(|link| {
        link.tie.ends_with_life() && !link.is_void() && date.certainly_before(link.since.into())
    })
}

/// Whoever turns out to live is married again, unless one of the two has married since (Law 52/2014/QH13 Art. 67), and guards or is under guardianship
/// again, unless somebody else has taken that over. `dead` is the record that told of the death. Gives the records of the others, as they were and as they
/// are to be.
pub(super) fn restore<V: View>(
    work: &Work<'_, V>,
    dead: &PersonVersion,
    returned: &mut PersonVersion,
) -> Result<Vec<Couple>, ViewFault> {
    let mut others = Others::default();
    let before = returned.clone();
    // What ended by the death of the other one before was not ended by this one.
    let by_this = |end: &&LinkEnd| {
        end.how == LinkEnding::Death
            && Some(end.date) == died(dead)
            && Some(end.recorded) >= dead.death_recorded
    };
    for at in 0..returned.links.len() {
        let link = returned.links[at].clone();
        if link.ended.as_ref().filter(by_this).is_none() {
            continue;
        }
        let theirs = others.of(work, link.person)?;
        let Some(there) = half_of(returned, &link, theirs) else {
            continue;
        };
        let tie = link.tie.reverse();
        if is_taken(returned, &link) || is_taken(theirs, &theirs.links[there]) {
            kin::forget(work, returned, theirs, link.tie)?;
            continue;
        }
        // Has the other one died, too? Then it ended by that.
        let date = died(theirs);
        let end = |recorded| {
            date.map(|date| LinkEnd {
                how: LinkEnding::Death,
                date,
                recorded,
            })
        };
        theirs.links[there].ended = end(theirs.version);
        returned.links[at].ended = end(returned.version);
        if date.is_none() {
            kin::name(theirs, returned, tie);
            kin::name(returned, theirs, link.tie);
        } else {
            kin::forget(work, returned, theirs, link.tie)?;
        }
    }
    others.put_first(&before, returned.clone());
    others.judge_marriages(work)?;
    *returned = others.take_first();
    Ok(others.changed())
}

/// Whether somebody has taken the place of whom a death had parted from a person: a spouse, although that marriage may be over by now; a guardian who still is
/// one. `parted` is the link that the death has ended.
pub(super) fn is_taken(person: &PersonVersion, parted: &Link) -> bool {
    let Some(ended) = &parted.ended else {
        return false;
    };
    // One that was over when this record got it tells nothing of the order in which the others were entered.
    let by_day = parted.recorded == ended.recorded;
    person.links.iter().any(|link| {
        let later = (by_day || link.recorded > ended.recorded)
            && !BirthDate::Full(link.since).certainly_before(ended.date);
        link.tie == parted.tie
            && link != parted
            && later
            && match link.tie {
                RelationshipRole::Spouse => !link.is_void(),
                RelationshipRole::Guardian => link.holds(),
                _ => false,
            }
    })
}

/// The end of a link between two of whom one has died already, for the record of `person`.
pub(super) fn by_death(
    tie: RelationshipRole,
    one: &PersonVersion,
    other: &PersonVersion,
    person: &PersonVersion,
) -> Option<LinkEnd> {
    let deaths = [one, other].into_iter().filter_map(died);
    let first = |first: DeathDate, next: DeathDate| {
        if next.certainly_before(first) {
            next
        } else {
            first
        }
    };
    let date = deaths.reduce(first).filter(|_| tie.ends_with_life())?;
    Some(LinkEnd {
        how: LinkEnding::Death,
        date,
        recorded: person.version,
    })
}

/// When somebody died, who has.
pub(super) fn died(person: &PersonVersion) -> Option<DeathDate> {
    let death = person.death.as_ref();
    death
        .filter(|death| death.kind == DeathKind::Deceased)
        .map(|death| death.date)
}
