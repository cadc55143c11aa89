//! The households that change with a command: one version each, however many persons leave or join.

use banyan_seeded_bugs::{SeededBug, planted};

use super::work::Work;
use crate::persons::version::PersonVersion;
use crate::residence::household::{HouseholdVersion, RelationToHead};
use crate::state::view::{View, ViewFault};
use crate::values::codes::Relation;
use crate::values::ids::{HouseholdId, PersonId, VersionNumber};
use crate::values::places::Place;

/// Households as they were, if they were there, and as they are to be.
pub(super) struct Households {
    made_by: (PersonId, VersionNumber),
    changed: Vec<(Option<HouseholdVersion>, HouseholdVersion)>,
}

impl Households {
    /// None yet. `version` is what the command makes of the record that it is about.
    pub(super) fn by(version: &PersonVersion) -> Self {
        Self {
            made_by: (version.person, version.version),
            changed: Vec::new(),
        }
    }

    /// A new household, without members yet.
    pub(super) fn found<V: View>(&mut self, work: &Work<'_, V>, place: Place) -> HouseholdId {
        let household = HouseholdId(work.counters.next_household);
        let first = HouseholdVersion {
            household,
            version: VersionNumber(1),
            place,
            members: Vec::new(),
            made_by: self.made_by,
            time: work.time,
        };
        self.changed.push((None, first));
        household
    }

    /// A household as it is to be.
    pub(super) fn of<V: View>(
        &mut self,
        work: &Work<'_, V>,
        household: HouseholdId,
    ) -> Result<&mut HouseholdVersion, ViewFault> {
        let mut known = self.changed.iter();
        let at = match known.position(|(_, after)| after.household == household) {
            Some(at) => at,
            None => {
                let before = work.household(household)?;
                let after = HouseholdVersion {
                    version: VersionNumber(before.version.0.saturating_add(1)),
                    made_by: self.made_by,
                    time: work.time,
                    ..before.clone()
                };
                self.changed.push((Some(before), after));
                self.changed.len() - 1
            }
        };
        Ok(&mut self.changed[at].1)
    }

    /// Takes somebody out of the household that the record names, if it names one.
    pub(super) fn leave<V: View>(
        &mut self,
        work: &Work<'_, V>,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let residence = person.residence.as_ref();
        let Some(left) = residence.and_then(|residence| residence.household()) else {
            return Ok(());
        };
        let members = &mut self.of(work, left)?.members;
        if !planted(SeededBug::HouseholdNotLeft) {
            members.retain(|member| member.person != person.person);
        }
        Ok(())
    }

    /// Who has died or is missing is registered no more, and whoever turns out to live is again, unless somebody else is the head by now: then that one has to say
    /// what the returned is to him.
    pub(super) fn follow_life<V: View>(
        &mut self,
        work: &Work<'_, V>,
        person: &PersonVersion,
    ) -> Result<(), ViewFault> {
        let residence = person.residence.as_ref();
        let Some(household) = residence.and_then(|residence| residence.household()) else {
            return Ok(());
        };
        let household = self.of(work, household)?;
        let has_head = household.head().is_some();
        let mut members = household.members.iter_mut();
        let member = members.find(|member| member.person == person.person);
        if let Some(member) = member {
            member.gone = person.is_gone();
            if !member.gone && has_head && member.to_head.relation() == Relation::Head {
                member.to_head = RelationToHead::former_head();
            }
        }
        Ok(())
    }

    /// All of them, as they were and as they are to be.
    pub(super) fn changed(mut self) -> Vec<(Option<HouseholdVersion>, HouseholdVersion)> {
        self.changed.retain(|(before, after)| {
            let same = |before: &HouseholdVersion| {
                before.members == after.members && before.place == after.place
            };
            !before.as_ref().is_some_and(same)
        });
        self.changed
    }
}
