//! Reversals as level 4 makes them: each of these imitates one thing that a later event would have
//! done without the mistake. From level 5 on, such records get a task instead.

use std::sync::Arc;

use crate::civil::rules::families::{At, Family};
use crate::engine::gates::Feature;
use crate::indexes::{Numbers, Term};
use crate::mistakes::revision::Standing;
use crate::mistakes::rules::reversal::Amends;
use crate::values::address::streets_agree;
use crate::{CommandName, HouseholdId, Link, PersonName, PersonVersion, RelatedPerson, ViewFault};

impl Family<'_> {
    fn amended_at_level_4(&self) -> Option<&Amends> {
        let amends = self.change.amends.as_deref();
        amends.filter(|_| !self.work.has(Feature::CheckedReversals))
    }

    /// Returns the household that a form would have joined but for a move that is being taken back,
    /// if its head has moved out since.
    pub(crate) fn missed_household(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<Option<HouseholdId>, ViewFault> {
        let reverted = self.amended_at_level_4().filter(|it| {
            at < self.given && it.date.is_none() && it.event.provenance.command.is_of_residence()
        });
        let Some(since) = reverted.map(|it| it.event.provenance.position.index) else {
            return Ok(None);
        };
        let data = Arc::clone(&self.after(at).data);
        let (term, place) = (
            Term::of_heads(&data, Numbers::Folded),
            &data.permanent_residence,
        );
        let heads = match named.pin {
            Some(pin) => Vec::from_iter(self.holder(pin)?),
            None => self.stored_heads(&data)?,
        };
        for person in heads {
            let versions = self.work.history(person)?;
            let left = versions.windows(2).find(|it| {
                it[0].provenance.position.index > since
                    && it[0].official_residence().is_some()
                    && it[1].has_residence_from_form()
                    && Term::of_heads(&it[1].data, Numbers::Folded) == term
            });
            let Some(id) = left.and_then(|it| it[1].household()) else {
                continue;
            };
            let (head, now) = (self.stage(person)?, self.work.household(id)?);
            if now.former_head == Some(person)
                && self.describes(named, head)?
                && self.is_same_commune(place, &now.place)
                && streets_agree(place, &now.place)
                && self.has_room(id)?
            {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }

    /// Returns the name that a relative took between the end of their link, which is taken back,
    /// and the record of the person's death.
    pub(crate) fn missed_name(&self, at: At, other: At) -> Result<Option<PersonName>, ViewFault> {
        let is_reopened = at.max(other) < 2
            && [CommandName::EndMarriage, CommandName::EndGuardianship]
                .into_iter()
                .any(|it| self.change.reverts(it));
        let amends = self.amended_at_level_4().filter(|_| is_reopened);
        let Some((amends, death)) = amends.zip(self.after(at).death_recorded) else {
            return Ok(None);
        };
        let index = |it: &PersonVersion| it.provenance.position.index;
        let apart =
            index(&amends.event)..index(&self.work.version_at(self.after(at).person, death)?);
        let versions = self.work.history(self.after(other).person)?;
        let renamed = versions.windows(2).find(|it| {
            it[0].data.name != it[1].data.name
                && apart.contains(&index(&it[0]))
                && Standing::of(&it[0], &versions) != Standing::Reverted
        });
        Ok(renamed.map(|it| it[0].data.name.clone()))
    }

    /// Whether the marriage that is taken back and both forms were entered before `rival`. Without
    /// the mistake, the forms would have been linked by then.
    pub(crate) fn forms_precede(&self, at: At, other: At, rival: &Link) -> Result<bool, ViewFault> {
        let applies = self.change.reverts(CommandName::RegisterMarriage)
            && at.min(other) < 2
            && !rival.from_forms;
        let Some(amends) = self.amended_at_level_4().filter(|_| applies) else {
            return Ok(false);
        };
        let index = |at: At, number| {
            let version = self.work.view.version_at(self.after(at).person, number);
            version.map(|it| it.map_or(u64::MAX, |it| it.provenance.position.index))
        };
        let stated =
            index(at, self.marriage_stated(at))?.max(index(other, self.marriage_stated(other))?);
        Ok(stated.max(amends.event.provenance.position.index) < index(at, rival.recorded)?)
    }

    /// Unites two households that a merge could not, because the head had wrongly moved out.
    pub(crate) fn unite_missed(&mut self, at: At) -> Result<(), ViewFault> {
        let after = self.after(at);
        if self.amended_at_level_4().is_some() && after.has_residence_from_form() {
            for closed in Vec::from_iter(after.closed_records().map(|it| it.person)) {
                let closed = self.stage(closed)?;
                self.unite(closed, at)?;
            }
        }
        Ok(())
    }
}
