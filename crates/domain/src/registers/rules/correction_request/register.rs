//! The life cycle of a person's correction requests.

use super::queue;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::{WorkEntry, WorkItem, WorkQueue, home};
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction};
use crate::sharing::directory::{DirectoryKey, DirectoryView as _};
use crate::{Mutation, PersonId, PersonVersion, Timestamp, View, VoidRule};

pub(crate) struct Corrections;

impl Register for Corrections {
    fn name(&self) -> &'static str {
        "correction requests"
    }

    fn void_obstacle(&self, view: &dyn View, person: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(is_open(view, person.person)?.then_some(VoidRule::CorrectionOpen))
    }

    /// An open request is refused under its own rule.
    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        let latest = work.view.correction(person.person, None)?;
        Ok(work.has(Feature::UndoAsksAllRegisters)
            && latest.is_some_and(|it| it.resolution.is_some()))
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let latest = view.correction(kept.person, None)?;
        Ok(latest.is_some_and(|it| it.requested >= since))
    }

    /// Moves open requests to the office that is now responsible.
    fn follow(&self, work: &Work<'_>, changed: &Changed<'_>, effects: &mut Effects) -> Read<()> {
        for (_, person) in changed.iter().filter(|it| !it.1.is_closed()) {
            for record in person.all_records() {
                if is_open(work.view, record)? {
                    effects.counted.push(queue(record, person));
                }
            }
        }
        Ok(())
    }

    /// A person has one item, however many requests are open.
    fn open_work(&self, view: &dyn View, person: &PersonVersion) -> Read<Vec<WorkEntry>> {
        for record in person.all_records() {
            if is_open(view, record)? {
                let item = WorkItem::new(WorkQueue::Corrections, None, record.0);
                return Ok(vec![(home(person), item)]);
            }
        }
        Ok(Vec::new())
    }

    fn affected(&self, mutation: &Mutation) -> Vec<PersonId> {
        match mutation {
            Mutation::SetDirectory(DirectoryKey::OpenCorrection(record), _) => vec![*record],
            _ => Vec::new(),
        }
    }

    fn carry(&self, _: &dyn Tables, _: &dyn Tables, _: Timestamp) -> Read<Option<Restriction>> {
        Ok(None)
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        vec![
            DirectoryKey::Correction(PersonId(0), None),
            DirectoryKey::OpenCorrection(PersonId(0)),
        ]
    }

    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        view.visit_requesters(&mut |record| {
            if let Some(latest) = view.correction(record, None)? {
                for number in 1..latest.number {
                    expect(DirectoryKey::Correction(record, Some(number)), None)?;
                }
                if !view.open_corrections(record)?.is_empty() {
                    expect(DirectoryKey::OpenCorrection(record), None)?;
                }
            }
            expect(DirectoryKey::Correction(record, None), None)
        })?;
        Ok(true)
    }
}

fn is_open(view: &dyn View, record: PersonId) -> Read<bool> {
    Ok(view
        .directory_value(&DirectoryKey::OpenCorrection(record))?
        .is_some())
}
