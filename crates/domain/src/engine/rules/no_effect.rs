//! Refuses a command whose only result would be versions that repeat their predecessors.

use std::collections::BTreeSet;

use super::change::Change;
use super::work::Work;
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::registers::rules::open_work::open_work;
use crate::{
    Accepted, CommandName, Counters, Mutation, PersonVersion, Rejection, TaskKind, ViewFault,
};

pub(super) type Finished = Result<(Accepted, Vec<Mutation>), Rejection>;

/// Whether a command must have an effect. The row of an update need not, because its refusal would
/// also refuse the rest of its household.
pub(crate) fn is_refused(work: &Work<'_>) -> bool {
    work.has(Feature::EffectRequired) && work.sent.command.update().is_none()
}

/// Like [`Change::finish`], unless the change has no effect. `counters` then stay as they are.
pub(super) fn finish(
    work: &Work<'_>,
    change: Change,
    counters: &mut Counters,
) -> Result<Finished, ViewFault> {
    let (is_in_doubt, before) = (is_refused(work) && change.may_be_empty(), *counters);
    let (accepted, mutations) = change.finish(work, counters)?;
    if is_in_doubt && !has_effect(work, &mutations)? {
        *counters = before;
        return Ok(Err(Rejection::NothingToChange));
    }
    Ok(Ok((accepted, mutations)))
}

/// The other mutations only index, count or announce the versions.
fn has_effect(work: &Work<'_>, mutations: &[Mutation]) -> Result<bool, ViewFault> {
    for mutation in mutations {
        match mutation {
            Mutation::PutHousehold(_) => return Ok(true),
            Mutation::PutVersion(after) => {
                let before = work.record(after.person)?;
                if differs(&before, after) || is_due_review(work, &before, after)? {
                    return Ok(true);
                }
            }
            _ => {}
        }
    }
    Ok(false)
}

/// Whether a version says anything new. An entered value that the derivation hides does not count.
fn differs(before: &PersonVersion, after: &PersonVersion) -> bool {
    let findings = |version: &PersonVersion| BTreeSet::from_iter(version.findings.clone());
    let mut entered = before.entered.iter().zip(&after.entered);
    before.data != after.data
        || before.pin != after.pin
        || before.links != after.links
        || before.death != after.death
        || before.death_recorded != after.death_recorded
        || before.residence != after.residence
        || before.officer != after.officer
        || before.revision.request != after.revision.request
        || before.revision.releases_pin != after.revision.releases_pin
        || before.assumed() != after.assumed()
        || household_number(before) != household_number(after)
        || findings(before) != findings(after)
        || after.revision.amends.is_some()
        || after.revision.corrects_document.is_some()
        || after.late_change.is_some()
        || after.entered.iter().any(|it| it.is_confirmation)
        || entered.any(|(old, new)| {
            old.listed != new.listed
                || old.remarriages != new.remarriages
                || old.unlinked != new.unlinked
        })
}

/// Whether a version closes one of the tasks that follow from the history, and have no finding.
fn is_due_review(
    work: &Work<'_>,
    before: &PersonVersion,
    after: &PersonVersion,
) -> Result<bool, ViewFault> {
    let closed = [TaskKind::PinReplaced, TaskKind::FingerprintDuplicate].map(Some);
    Ok(after.provenance.command == CommandName::CorrectPerson
        && open_work(work.view, before)?
            .iter()
            .any(|(_, item)| closed.contains(&item.kind)))
}
