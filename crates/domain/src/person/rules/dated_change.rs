//! Changes of name and the like. The one with the latest date gives the current value.

use std::sync::Arc;

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::person::state::merges;
use crate::person::timeline::Item;
use crate::person::timeline::merged::Life;
use crate::{Finding, FindingCode, PersonData, PersonVersion, Rejection, Timestamp, ViewFault};

/// The first item that differs although it cannot change from a date.
pub(crate) fn unchangeable(before: &PersonData, after: &PersonData) -> Option<&'static str> {
    Item::all()
        .find(|item| !item.is_changeable() && item.value(before) != item.value(after))
        .map(Item::name)
}

/// Puts a dated change in its place: an item with a later change keeps its current value.
pub(crate) fn place(
    work: &Work<'_>,
    current: &PersonVersion,
    version: &mut PersonVersion,
) -> Result<Result<(), Rejection>, ViewFault> {
    let Some(since) = work.since.filter(|_| work.has(Feature::Timeline)) else {
        return Ok(Ok(()));
    };
    if current.data.birth_date.certainly_after(since) {
        let field = String::from("since");
        return Ok(Err(Rejection::DateBeforeBirth { field }));
    }
    let history = work.history(current.person)?;
    let versions = Vec::from_iter(history.iter().rev());
    let kept = work.has(Feature::MergeKeepsDates).then_some(current);
    let merges = merges(work.view, kept, Timestamp(i64::MAX))?;
    let life = Life::new(&versions, &merges);
    let entered = Arc::clone(&version.data);
    for item in Item::all().filter(|it| it.is_changeable()) {
        if item.value(&entered) != item.value(&current.data)
            && life.timeline(item).since(since).len() > 1
        {
            supersede(version, item, &current.data);
            version.late_change = Some(Arc::clone(&entered));
        }
    }
    Ok(Ok(()))
}

/// Gives an item the value of its latest change, and tells the office.
pub(crate) fn supersede(version: &mut PersonVersion, item: Item, latest: &PersonData) {
    item.copy(latest, Arc::make_mut(&mut version.data));
    version
        .findings
        .push(Finding::new(FindingCode::ChangeSuperseded, item.name()));
}
