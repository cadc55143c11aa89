//! Reassigns relationships when duplicate records are merged or unmerged.

use std::sync::Arc;

use super::relative_fields;
use crate::civil::link::{Link, LinkEnd, LinkEnding, RelationshipRole};
use crate::civil::rules::death_links::{by_death, died, is_taken};
use crate::civil::rules::naming::means;
use crate::civil::rules::reciprocal_links::{Others, half_of};
use crate::engine::rules::work::Work;
use crate::engine::state::view::ViewFault;
use crate::mistakes::rules::merged_links::{
    ended_before, has_moved, is_same, link_of, moved, moved_by_closing,
};
use crate::person::version::PersonVersion;
use crate::values::ids::VersionNumber;

/// Makes each link of the closed record one of the record that stays, unless that has it already.
pub(crate) fn move_links(
    work: &Work<'_>,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    theirs: &mut PersonVersion,
    others: &mut Others,
) -> Result<(), ViewFault> {
    let had = ours.links.len();
    for (at, link) in closed.links.iter().enumerate() {
        if link.tie.is_of_records() || link.is_void() || link.person == ours.person {
            continue;
        }
        let third = others.of(work, link.person)?;
        let Some(there) = half_of(closed, link, third) else {
            continue;
        };
        theirs.links[at].ended = Some(moved(work, theirs));
        third.links[there].ended = Some(moved(work, third));
        let known = |one: &Link| !one.is_void() && is_same(one, link);
        if ours.links[..had].iter().any(known) {
            continue;
        }
        ours.links.push(link_of(link, ours.version));
        third.links.push(Link {
            tie: link.tie.reverse(),
            person: ours.person,
            // The third record goes on naming the PIN on its form.
            pin: if link.from_forms {
                third.links[there].pin
            } else {
                ours.pin
            },
            ..link_of(link, third.version)
        });
        if link.holds() && link.from_forms {
            relative_fields::copy_named(ours, closed, link);
        } else if link.holds() {
            relative_fields::name(ours, third, link.tie);
            relative_fields::name(third, ours, link.tie.reverse());
        } else if died(ours).is_some() && died(ours) == link.ended.as_ref().map(|end| end.date) {
            // It ended with the life of this person, whose record goes on naming whoever it was.
            relative_fields::name(ours, third, link.tie);
        } else {
            relative_fields::forget(work, ours, third, link.tie)?;
        }
    }
    Ok(())
}

/// Gives the links that moved back to the record that was closed, with what has happened to them since. `merged` is the version of the other record that got them.
pub(crate) fn put_back(
    work: &Work<'_>,
    merged: VersionNumber,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    theirs: &mut PersonVersion,
    others: &mut Others,
) -> Result<(), ViewFault> {
    for (at, link) in moved_by_closing(closed) {
        let third = others.of(work, link.person)?;
        let Some(there) = half_of(closed, link, third).filter(|_| !third.is_voided()) else {
            continue;
        };
        let copy = ours.links.iter().position(|one| {
            one.recorded == merged
                && one.tie == link.tie
                && one.person == link.person
                && one.since == link.since
                && !has_moved(one)
        });
        let copy = copy.and_then(|copy| Some((copy, half_of(ours, &ours.links[copy], third)?)));
        let by_death = by_death(link.tie, theirs, third, theirs);
        // A death after the merger was that of one of them, and whoever it left may have married since; every other end was that of the link.
        let since = match copy.map(|(_, half)| &third.links[half]) {
            Some(half) => {
                let end = half.ended.clone();
                let stays = |end: &LinkEnd| {
                    end.how != LinkEnding::Death || by_death.is_none() && is_taken(third, half)
                };
                Some(end.filter(stays).or_else(|| by_death.clone()))
            }
            None => None,
        };
        let ended = ended_before(work, theirs, at)?;
        for (version, at) in [(&mut *theirs, at), (&mut *third, there)] {
            let recorded = version.version;
            let before = ended_before(work, version, at)?;
            let same =
                |one: &LinkEnd, other: &LinkEnd| (one.how, one.date) == (other.how, other.date);
            let end = since.clone().unwrap_or_else(|| {
                // The other record had the same link already, and what became of that is its own.
                let lasting = before.clone().filter(|end| end.how != LinkEnding::Death);
                lasting.or_else(|| by_death.clone())
            });
            version.links[at].ended = end.map(|end| match before {
                Some(before) if same(&before, &end) => before,
                _ => LinkEnd { recorded, ..end },
            });
        }
        if let Some((copy, half)) = copy {
            let was_widowed = !third.links[half].holds() && third.data.spouse.is_none();
            ours.links[copy].ended = Some(moved(work, ours));
            third.links[half].ended = Some(moved(work, third));
            if link.from_forms && theirs.links[at].holds() {
                // The merge changed neither form, but a death of the kept person has.
                if was_widowed {
                    relative_fields::name(third, theirs, link.tie.reverse());
                }
                continue;
            }
            relative_fields::forget(work, ours, third, link.tie)?;
            if died(third).is_none() {
                relative_fields::forget(work, third, ours, link.tie.reverse())?;
            } else if relative_fields::names(work, third, ours, link.tie.reverse())? {
                relative_fields::name(third, theirs, link.tie.reverse());
            }
        }
        if theirs.links[at].holds() {
            if !link.from_forms {
                relative_fields::name(theirs, third, link.tie);
                relative_fields::name(third, theirs, link.tie.reverse());
            }
        } else if theirs.links[at].ended != ended {
            if died(theirs).is_none() {
                relative_fields::forget(work, theirs, third, link.tie)?;
            }
            if died(third).is_none() {
                relative_fields::forget(work, third, theirs, link.tie.reverse())?;
            }
        }
    }
    Ok(())
}

/// Whoever a form had named before the merger, where that had put somebody else, and is not known to be it no more.
pub(crate) fn name_as_before(
    work: &Work<'_>,
    merged: VersionNumber,
    ours: &mut PersonVersion,
) -> Result<(), ViewFault> {
    let then = work.version_at(ours.person, merged)?.data;
    let before = VersionNumber(merged.get().saturating_sub(1));
    let before = work.version_at(ours.person, before)?.data;
    let links = &ours.links;
    let data = Arc::make_mut(&mut ours.data);
    for (tie, item, before, then) in [
        (
            RelationshipRole::Parent,
            &mut data.father,
            &before.father,
            &then.father,
        ),
        (
            RelationshipRole::Parent,
            &mut data.mother,
            &before.mother,
            &then.mother,
        ),
        (
            RelationshipRole::Guardian,
            &mut data.legal_representative,
            &before.legal_representative,
            &then.legal_representative,
        ),
    ] {
        let Some(named) = before.as_ref().filter(|_| item.is_none() && before != then) else {
            continue;
        };
        let mut over = false;
        for link in links.iter().filter(|link| link.tie == tie && !link.holds()) {
            over |= means(work, named, &work.record(link.person)?)?;
        }
        if !over {
            *item = Some(named.clone());
        }
    }
    Ok(())
}

/// Patches the kept record of a parting for the links that have changed since the merge.
pub(crate) fn follow_later_links(
    work: &Work<'_>,
    merged: VersionNumber,
    kept: &PersonVersion,
    ours: &mut PersonVersion,
) -> Result<(), ViewFault> {
    // A guardianship that has ended since the merge stays ended.
    for link in &kept.links {
        if link.tie == RelationshipRole::Guardian
            && link.ended.iter().any(|end| end.recorded > merged)
        {
            relative_fields::forget(work, ours, &work.record(link.person)?, link.tie)?;
        }
    }
    // What an office has registered since the merge stays with this record.
    for link in &kept.links {
        if link.holds() && !link.from_forms && link.recorded > merged && !link.tie.is_of_records() {
            relative_fields::name(ours, &work.record(link.person)?, link.tie);
        }
    }
    Ok(())
}
