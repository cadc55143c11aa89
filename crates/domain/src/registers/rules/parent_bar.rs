//! Enters and lifts the bars that keep a parent from a child's documents.

mod register;

pub(crate) use register::ParentBars;

use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::registers::parent_access::{ParentBar, ParentBarCommand};
use crate::registers::state::parents::{holding, parent_bars, stored_bars};
use crate::sharing::directory::{DirectoryKey, DirectoryRule, DirectoryValue};
use crate::sharing::drafts::RESTORE_PRINCIPAL;
use crate::sharing::rules::directory::enabled;
use crate::{Accepted, Mutation, PersonVersion, Rejection, RelationshipRole as Tie};

/// A record keeps this many lifted bars. The audit trail still has the commands of older ones.
const LIFTED_MAX: usize = 16;

pub(crate) fn decide(work: &Work<'_>, command: &ParentBarCommand) -> Decided {
    let child = match enabled(work).and(work.on_record(&command.child)?) {
        Ok(child) => child,
        Err(rejection) => return Ok(Err(rejection)),
    };
    // One rule for an unknown number and a stranger's, so that it does not tell who exists.
    let refuse = |rule| Ok(Err(Rejection::DirectoryRefused { rule }));
    let bars = parent_bars(work.view, &child)?;
    let is_barred = |parent: &PersonVersion| bars.iter().any(|it| it.binds(parent));
    let parent = match work.person(&command.parent)? {
        Some(it) if command.barred && is_barred(&it) => {
            return refuse(DirectoryRule::AlreadyBarred);
        }
        Some(it) if command.barred && may_be_barred(work, &child, &it) => it,
        _ if command.barred => return refuse(DirectoryRule::NotAParent),
        Some(it) if is_barred(&it) => it,
        _ => return refuse(DirectoryRule::NotBarred),
    };
    // Every pair of records gets the bar, so that it survives the parting of a wrong merge.
    let mut mutations = Vec::new();
    for record in child.all_records() {
        let mut bars = stored_bars(work.view, record)?;
        if command.barred {
            bars.extend(parent.all_records().map(|parent| ParentBar {
                child: record,
                parent,
                entered: work.provenance(),
                lifted: None,
            }));
        } else {
            lift(work, &mut bars, &parent);
        }
        let value = (!bars.is_empty()).then_some(DirectoryValue::ParentBars(bars));
        mutations.push(Mutation::SetDirectory(
            DirectoryKey::ParentBars(record),
            value,
        ));
    }
    let accepted = Accepted::Recorded(Some(child.person), 0);
    Ok(Ok(Change::without_version(accepted, mutations)))
}

/// A restore repeats a bar even if it has discarded the link, which may be entered again.
fn may_be_barred(work: &Work<'_>, child: &PersonVersion, parent: &PersonVersion) -> bool {
    let ties = [Tie::Parent, Tie::AdoptiveParent];
    work.envelope.actor.principal.as_str() == RESTORE_PRINCIPAL
        || ties
            .iter()
            .any(|tie| holding(child, *tie).contains(&parent.person))
}

fn lift(work: &Work<'_>, bars: &mut Vec<ParentBar>, parent: &PersonVersion) {
    for bar in bars.iter_mut().filter(|it| it.binds(parent)) {
        bar.lifted = Some(work.provenance());
    }
    let mut lifted = bars.iter().filter(|it| it.lifted.is_some()).count();
    bars.retain(|it| {
        let is_surplus = it.lifted.is_some() && lifted > LIFTED_MAX;
        lifted -= usize::from(is_surplus);
        !is_surplus
    });
}
