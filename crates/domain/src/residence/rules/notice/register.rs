//! The life cycle of a person's short stays.

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction};
use crate::sharing::directory::DirectoryKey;
use crate::{Mutation, PersonId, PersonVersion, Timestamp, View, VoidRule};

pub(crate) struct ShortStays;

impl Register for ShortStays {
    fn name(&self) -> &'static str {
        "short stays"
    }

    /// The stays of a void record are in no list.
    fn void_obstacle(&self, _: &dyn View, _: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok(None)
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(work.has(Feature::UndoAsksAllRegisters)
            && work
                .view
                .stays_of(person.person)?
                .iter()
                .any(|it| !it.withdrawn))
    }

    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        let stays = view.stays_of(kept.person)?;
        Ok(stays
            .iter()
            .any(|it| !it.withdrawn && it.provenance.time >= since))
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

    fn carry(&self, _: &dyn Tables, _: &dyn Tables, _: Timestamp) -> Read<Option<Restriction>> {
        Ok(None)
    }

    /// Stays have their own column family, which the store verifies.
    fn tables(&self) -> Vec<DirectoryKey> {
        Vec::new()
    }

    fn verify(&self, _: &dyn Tables, _: &mut Expect<'_>) -> Read<bool> {
        Ok(true)
    }
}
