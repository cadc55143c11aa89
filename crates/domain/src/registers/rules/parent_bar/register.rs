//! The life cycle of the bars on a child's documents.

use std::collections::BTreeMap;

use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{
    Changed, Effects, Expect, Read, Register, Restriction, by_restore, carried_reason,
};
use crate::registers::{ParentBar, ParentBarCommand, kept_record, parent_bars};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::{Command, Mutation, PersonId, PersonVersion, Timestamp, View, VoidRule};

const TABLE: DirectoryKey = DirectoryKey::ParentBars(PersonId(0));

pub(crate) struct ParentBars;

impl Register for ParentBars {
    fn name(&self) -> &'static str {
        "parent bars"
    }

    /// A void record has no documents, and its bars apply again if it is reinstated.
    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(!parent_bars(work.view, person)?.is_empty())
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let is_recent = |it: &ParentBar| it.lifted.as_ref().unwrap_or(&it.entered).time >= since;
        Ok(parent_bars(view, kept)?.iter().any(is_recent))
    }

    fn follow(&self, _: &Work<'_>, _: &Changed<'_>, _: &mut Effects) -> Read<()> {
        Ok(())
    }

    fn open_work(&self, _: &dyn View, _: &PersonVersion) -> Read<Vec<WorkEntry>> {
        Ok(Vec::new())
    }

    fn affected(&self, _: &Mutation) -> Vec<PersonId> {
        Vec::new()
    }

    /// Enters again the bars that were entered after the restore point and not lifted.
    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        since: Timestamp,
    ) -> Read<Option<Restriction>> {
        let mut found = Vec::new();
        later.visit_table(&TABLE, &mut |value| {
            if let DirectoryValue::ParentBars(bars) = value {
                let is_new = |it: &ParentBar| it.lifted.is_none() && it.entered.time >= since;
                found.extend(bars.into_iter().filter(is_new));
            }
            Ok(true)
        })?;
        if commands(own, &found)?.is_empty() {
            return Ok(None);
        }
        Ok(Some(by_restore(move |view| commands(view, &found))))
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        vec![TABLE]
    }

    /// Each list is stored under its child, and names records that exist.
    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        let mut agree = true;
        view.visit_table(&TABLE, &mut |value| {
            let DirectoryValue::ParentBars(bars) = &value else {
                return Ok(true);
            };
            for bar in bars {
                agree &= view
                    .version(bar.child)?
                    .and(view.version(bar.parent)?)
                    .is_some();
            }
            match bars.first().map(|it| it.child) {
                Some(child) => expect(DirectoryKey::ParentBars(child), Some(value)),
                None => Ok(true),
            }
        })?;
        Ok(agree)
    }
}

/// The commands that enter those of `bars` that `view` lacks, each with its line of the report.
fn commands(view: &dyn View, bars: &[ParentBar]) -> Read<Vec<(String, Command)>> {
    let mut commands = BTreeMap::new();
    for bar in bars {
        let open = |id| kept_record(view, id).map(|it| it.filter(|it| !it.is_closed()));
        if let Some((child, parent)) = open(bar.child)?.zip(open(bar.parent)?)
            && let Some(pin) = parent.pin
            && !parent_bars(view, &child)?
                .iter()
                .any(|it| it.binds(&parent))
        {
            let command = ParentBarCommand {
                child: child.whose(),
                parent: pin,
                barred: true,
                reason: bar.entered.reason.clone().map_or_else(carried_reason, Ok)?,
            };
            let line = format!("record R{}: parent R{} barred", child.person, parent.person);
            commands.insert(line, Command::ParentBar(Box::new(command)));
        }
    }
    Ok(Vec::from_iter(commands))
}
