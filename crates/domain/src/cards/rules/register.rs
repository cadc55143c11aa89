//! The life cycle of a person's cards.

use super::{carry, effects, open_work};
use crate::cards::{CardValue, CardView as _};
use crate::engine::rules::work::Work;
use crate::engine::state::tables::Tables;
use crate::registers::rules::open_work::WorkEntry;
use crate::registers::rules::{Changed, Effects, Expect, Read, Register, Restriction};
use crate::sharing::directory::DirectoryKey;
use crate::{
    CommandFamily, CommandName, Mutation, PersonId, PersonVersion, Timestamp, VersionNumber, View,
    VoidRule,
};

pub(crate) struct Cards;

impl Register for Cards {
    fn name(&self) -> &'static str {
        "cards"
    }

    fn void_obstacle(&self, view: &dyn View, person: &PersonVersion) -> Read<Option<VoidRule>> {
        Ok((!view.holds(person)?.is_empty()).then_some(VoidRule::CardHeld))
    }

    fn is_in_use(&self, work: &Work<'_>, person: &PersonVersion) -> Read<bool> {
        Ok(work
            .view
            .files_of(person)?
            .iter()
            .any(|it| !it.is_removed()))
    }

    /// An imported card is filed under the record whose PIN it bears, and so returns with it.
    fn used_since(&self, view: &dyn View, kept: &PersonVersion, since: Timestamp) -> Read<bool> {
        for card in view.files_of(kept)? {
            for version in (1..=card.version.get()).map(VersionNumber) {
                let step = view.card_event(card.id, version)?.provenance;
                if step.time >= since
                    && step.command.metadata().family == CommandFamily::Cards
                    && step.command != CommandName::ImportCard
                    && !step.command.is_of_matcher()
                {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    fn follow(&self, work: &Work<'_>, changed: &Changed<'_>, effects: &mut Effects) -> Read<()> {
        effects
            .counted
            .extend(effects::follow_records(work, changed)?);
        Ok(())
    }

    fn open_work(&self, view: &dyn View, person: &PersonVersion) -> Read<Vec<WorkEntry>> {
        open_work::of(view, person)
    }

    fn affected(&self, mutation: &Mutation) -> Vec<PersonId> {
        match mutation {
            Mutation::SetCardEntry(_, Some(CardValue::Card(card))) => vec![card.person],
            _ => Vec::new(),
        }
    }

    fn carry(
        &self,
        own: &dyn Tables,
        later: &dyn Tables,
        since: Timestamp,
    ) -> Read<Option<Restriction>> {
        carry::find(own, later, since)
    }

    /// Cards have their own key space. The store verifies it, together with the statistics.
    fn tables(&self) -> Vec<DirectoryKey> {
        Vec::new()
    }

    fn verify(&self, _: &dyn Tables, _: &mut Expect<'_>) -> Read<bool> {
        Ok(true)
    }
}
