//! Divides the members of households between two records that are parted.
//!
//! The kept record is the first of the change, and the parted one the second.

use super::{At, Family};
use crate::engine::gates::Feature;
use crate::{Household, PersonVersion, ViewFault};

impl Family<'_> {
    /// Restates the parted record's form if it was rewritten while the kept record held it.
    pub(crate) fn restate_parted(&mut self) -> Result<(), ViewFault> {
        let home = self.after(1).household();
        let kept = self.change.records[0].before.as_ref();
        if let Some(kept) = kept.filter(|it| it.household() == home)
            && self.after(0).household() != home
            && self.after(1).has_residence_from_form()
            && super::opened(self.work, kept)?.data.household != self.after(1).data.household
        {
            self.restate(1)?;
        }
        Ok(())
    }

    /// Releases the members of the kept record's household whose forms name the parted one as head.
    pub(crate) fn release_parted(&mut self) -> Result<(), ViewFault> {
        let Some(id) = self
            .after(0)
            .household()
            .filter(|it| Some(*it) != self.after(1).household())
        else {
            return Ok(());
        };
        for at in self.members(id, |it| it.from_form)? {
            let member = self.after(at);
            let named = member.data.household.as_ref().and_then(Household::head);
            if at > 1
                && !member.is_closed()
                && self.referred(named, [0, 1])? == Some(1)
                && self.head_of(at)? == Some(self.after(0).person)
                && !self.was_seated_before_merge(at)?
            {
                self.release_listed(at, 0)?;
                self.unseat(at)?;
            }
        }
        Ok(())
    }

    /// Returns the members whom the merge moved out of the parted record's household. An office may
    /// have renumbered it or replaced its head, so their forms need not lead there.
    pub(crate) fn return_members(&mut self) -> Result<(), ViewFault> {
        let (Some(kept), Some(home)) = (self.after(0).household(), self.after(1).household())
        else {
            return Ok(());
        };
        if kept == home || !self.work.has(Feature::PartingReturnsMembers) {
            return Ok(());
        }
        let place = self.change.households.of(self.work, home)?.place.clone();
        for at in self.members(kept, |it| it.from_form)? {
            if at > 1
                && !self.after(at).is_closed()
                && self.is_same_commune(&self.after(at).data.permanent_residence, &place)
                && let Some(then) = self.before_merge(at)?
                && then.household() == Some(home)
                && then.has_residence_from_form()
                && then.data.household == self.after(at).data.household
                && self.has_room(home)?
            {
                self.release_listed(at, 0)?;
                self.unseat(at)?;
                let after = &mut self.change.records[at].after;
                after.residence = then.residence;
                self.change.households.reenter(self.work, after)?;
            }
        }
        Ok(())
    }

    /// Whether a member had the same household and named the same head before the parted merge.
    pub(crate) fn was_seated_before_merge(&self, at: At) -> Result<bool, ViewFault> {
        let seat = |it: &PersonVersion| {
            let named = it.data.household.as_ref().and_then(Household::head);
            (it.household(), named.cloned())
        };
        let then = self.before_merge(at)?;
        Ok(then.is_some_and(|then| seat(&then) == seat(self.after(at))))
    }

    /// Returns a record's last version before the parted merge, with its entered values.
    fn before_merge(&self, at: At) -> Result<Option<PersonVersion>, ViewFault> {
        let index = |it: &PersonVersion| it.provenance.position.index;
        let parted = self.work.history(self.after(1).person)?;
        let closed = parted.iter().take_while(|it| it.is_closed());
        let merged = closed.last().map(index);
        let versions = self.work.history(self.after(at).person)?;
        let then = versions.iter().find(|it| Some(index(it)) < merged);
        then.map(|it| super::opened(self.work, it)).transpose()
    }
}
