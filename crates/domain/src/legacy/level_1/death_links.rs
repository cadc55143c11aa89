//! Ends relationships on a death and restores them when the death is annulled.

use super::relative_fields;
use crate::civil::rules::death_links::{died, is_taken};
use crate::civil::rules::reciprocal_links::{Couple, Others, half_of, overlaps};
use crate::engine::rules::work::Work;
use crate::{FindingCode, LinkEnd, LinkEnding, PersonVersion, ViewFault};

/// Ends what ends with a life, in the record of the dead and in those of the others. Gives the latter, as they were and as they are to be.
pub(crate) fn end_with_life(
    work: &Work<'_>,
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
        relative_fields::forget(work, theirs, dead, tie)?;
    }
    others.put_first(&before, dead.clone());
    others.judge_marriages(work)?;
    *dead = others.take_first();
    Ok(others.changed())
}

/// Restores a marriage unless either spouse has remarried (Law 52/2014/QH13 Art. 67), and a
/// guardianship unless another guardian has taken over. `dead` is the version with the death.
/// Returns the old and new versions of the other records.
pub(crate) fn restore(
    work: &Work<'_>,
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
            relative_fields::forget(work, returned, theirs, link.tie)?;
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
            relative_fields::name(theirs, returned, tie);
            relative_fields::name(returned, theirs, link.tie);
        } else {
            relative_fields::forget(work, returned, theirs, link.tie)?;
        }
    }
    others.put_first(&before, returned.clone());
    others.judge_marriages(work)?;
    *returned = others.take_first();
    Ok(others.changed())
}

impl Others {
    /// Rechecks which of these persons' marriages overlap, and updates the finding in both records.
    pub(crate) fn judge_marriages(&mut self, work: &Work<'_>) -> Result<(), ViewFault> {
        for whose in 0..self.0.len() {
            let (before, mut after) = self.0[whose].clone();
            for at in 0..before.links.len() {
                let second = overlaps(&after, at);
                if overlaps(&before, at) == second {
                    continue;
                }
                let spouse = self.of(work, after.links[at].person)?;
                let Some(there) = half_of(&after, &after.links[at], spouse) else {
                    continue;
                };
                if !second && overlaps(spouse, there) {
                    continue;
                }
                for link in [&mut after.links[at], &mut spouse.links[there]] {
                    link.findings
                        .retain(|code| *code != FindingCode::SecondSpouse);
                    link.findings
                        .extend(second.then_some(FindingCode::SecondSpouse));
                }
            }
            self.0[whose].1 = after;
        }
        Ok(())
    }
}
