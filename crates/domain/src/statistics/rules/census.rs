//! Where a record is listed and what it adds to the counts.

use std::collections::BTreeSet;

use super::movements;
use crate::cards::Card;
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::indexes::Measure;
use crate::legacy::level_2::counts;
use crate::statistics::{Cell, Fact};
use crate::{
    Domicile, FeatureLevel, Features, HouseholdKey, Locality, PersonId, PersonVersion, View,
    ViewFault,
};

/// The counting rules of a feature level. Apply, the migrations and `banyan verify` share them.
#[derive(Debug, Clone, Copy)]
pub struct Census(pub FeatureLevel);

impl Census {
    /// The rules by which a record is counted now. They change when a migration passes it.
    #[must_use]
    pub fn of(features: Features, person: PersonId) -> Self {
        Self(features.index_level(person))
    }

    pub(crate) fn has(self, feature: Feature) -> bool {
        self.0 >= feature.level()
    }

    /// A person whose residence has ended stays in the country's population, but in no unit's.
    pub(crate) fn locality(self, version: &PersonVersion) -> Locality {
        if version.is_deregistered() && self.has(Feature::Timeline) {
            return Locality::default();
        }
        let data = &version.data;
        Locality::of(&data.permanent_residence, &data.birth_registration_place)
    }

    /// Where the person is listed. The dead, emigrants and closed records are not.
    #[must_use]
    pub fn domicile(self, version: &PersonVersion) -> Option<Domicile> {
        let locality = self.locality(version);
        let mut household = version.domicile()?.household;
        if self.has(Feature::HouseholdNumbers) {
            let numbered = household_number(version).map(HouseholdKey::of_number);
            let unnumbered = version.household().map(HouseholdKey::of_unnumbered);
            household = numbered.or(unnumbered).unwrap_or_default();
        }
        Some(Domicile {
            locality,
            household,
        })
    }

    /// Where the record's quality is counted, and under which measures.
    #[must_use]
    pub fn quality(self, version: &PersonVersion) -> (Locality, BTreeSet<Measure>) {
        (self.locality(version), Measure::of(version).1)
    }

    /// All facts of a record, except its card's. `versions` is oldest first.
    ///
    /// # Errors
    /// The state could not be read.
    pub fn facts(
        self,
        view: &dyn View,
        versions: &[&PersonVersion],
    ) -> Result<Vec<Fact>, ViewFault> {
        let Some(newest) = versions.last().filter(|_| self.has(Feature::TermIndex)) else {
            return Ok(Vec::new());
        };
        let mut facts = self.of_newest(newest);
        facts.extend(if self.has(Feature::Timeline) {
            movements::facts(self, view, versions)?
        } else {
            counts::facts(self, versions)
        });
        Ok(facts)
    }

    /// The facts that need no earlier version.
    pub(crate) fn of_newest(self, version: &PersonVersion) -> Vec<Fact> {
        if version.is_test() || version.is_closed() {
            return Vec::new();
        }
        let mut facts = Vec::from_iter(Fact::birth(&version.data));
        if version.is_resident() {
            let (locality, measures) = self.quality(version);
            let resident = Fact {
                locality,
                ..Fact::resident(&version.data)
            };
            facts.push(resident);
            for measure in measures.range(..=Measure::OPEN_DUPLICATE) {
                let cell = Cell::Quality(*measure);
                facts.push(Fact { cell, ..resident });
            }
        }
        facts
    }

    /// Whether a new version can change more than [`Self::of_newest`].
    pub(crate) fn needs_history(self, before: &PersonVersion, after: &PersonVersion) -> bool {
        let [was_merged, is_merged] = [before, after].map(|it| it.closed_records().count());
        movements::Address::of(before) != movements::Address::of(after)
            || before.data.birth_date != after.data.birth_date
            || before.data.birth_registration_place != after.data.birth_registration_place
            || after.revision.amends.is_some()
            || is_merged < was_merged
            || is_merged > was_merged && self.has(Feature::MergeKeepsDates)
            || before.death != after.death
            || before.death_recorded != after.death_recorded
            || before.is_closed() != after.is_closed()
    }

    /// The fact of a card, counted where its holder is. `record` reads a newest version.
    ///
    /// # Errors
    /// Those of `record`.
    pub fn of_card<E>(
        features: Features,
        card: &Card,
        record: impl Fn(PersonId) -> Result<PersonVersion, E>,
    ) -> Result<Option<Fact>, E> {
        if !card.state.is_current() {
            return Ok(None);
        }
        let own = record(card.person)?;
        let holder = own.merged_into().map_or(Ok(own), record)?;
        Ok(Self::of(features, holder.person).of_holder(&holder, card))
    }

    pub(crate) fn of_holder(self, holder: &PersonVersion, card: &Card) -> Option<Fact> {
        let fact = Fact::of_card(&holder.data, card).filter(|_| !holder.is_emigrant())?;
        Some(Fact {
            locality: self.locality(holder),
            ..fact
        })
    }
}
