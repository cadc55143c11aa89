//! The life cycle of a person's drafts.

use super::deletions;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction};
use crate::sharing::directory::{DirectoryKey, DirectoryValue, EntryId};
use crate::sharing::drafts::{DraftKind, DraftVersion, DraftView as _};
use crate::{Mutation, PersonId, PersonVersion, Pin, Timestamp, VersionNumber, View, VoidRule};

pub(crate) struct Drafts;

impl Register for Drafts {
    fn name(&self) -> &'static str {
        "drafts"
    }

    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    /// Another system knows the person under an alias, and has not deleted it.
    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(work.has(Feature::UndoAsksAllRegisters)
            && work
                .view
                .alias(person.person)?
                .is_some_and(|(_, hidden)| !hidden))
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let Some((id, _)) = view.alias(kept.person)? else {
            return Ok(false);
        };
        let draft = view.draft(DraftKind::Person, &id, None)?;
        Ok(draft.is_some_and(|it| it.provenance.time >= since))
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

    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        since: Timestamp,
    ) -> Read<Option<Restriction>> {
        let found = deletions::find(own, later, since)?;
        if found.is_empty() {
            return Ok(None);
        }
        Ok(Some(Box::new(|view| deletions::commands(view, found))))
    }

    fn tables(&self) -> Vec<DirectoryKey> {
        let drafts = [None, Some(VersionNumber(1))].into_iter().filter_map(table);
        drafts.chain([DirectoryKey::Alias(PersonId(0))]).collect()
    }

    fn verify(&self, view: &dyn Tables, expect: &mut Expect<'_>) -> Read<bool> {
        let mut are_reserved = true;
        visit_drafts(view, |DraftVersion { draft, person, .. }| {
            let key = |version| DirectoryKey::Draft(draft.kind, draft.id.clone(), version);
            for version in (1..draft.version.get()).map(VersionNumber) {
                expect(key(Some(version)), None)?;
            }
            if draft.kind == DraftKind::Pin {
                let pin = Pin::parse(draft.content.trim_matches('"'));
                are_reserved &= pin.map_or(Ok(false), |pin| view.is_reserved(&pin))?;
            } else if let (DraftKind::Person, Some(person)) = (draft.kind, person) {
                let alias = DirectoryValue::Alias(draft.id.clone(), draft.hidden);
                expect(DirectoryKey::Alias(person), Some(alias))?;
            }
            expect(key(None), None)
        })?;
        Ok(are_reserved)
    }
}

/// Returns a key of the table of replaced drafts or, with `None`, of current ones.
fn table(version: Option<VersionNumber>) -> Option<DirectoryKey> {
    Some(DirectoryKey::Draft(
        DraftKind::Person,
        EntryId::new("any").ok()?,
        version,
    ))
}

pub(super) fn visit_drafts(
    view: &dyn Tables,
    mut visit: impl FnMut(DraftVersion) -> Read<bool>,
) -> Read<()> {
    table(None).map_or(Ok(()), |table| {
        view.visit_table(&table, &mut |value| match value {
            DirectoryValue::Draft(draft) => visit(*draft),
            _ => Ok(true),
        })
    })
}
