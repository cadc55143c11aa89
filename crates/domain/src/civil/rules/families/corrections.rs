//! Carries a correction of registered facts to the household and to a wrongly linked parent.

use std::sync::Arc;

use super::{At, Family};
use crate::engine::gates::Feature;
use crate::person::rules::registered::wrong_parents;
use crate::{
    Command, Link, Member, PersonData, Relation, RelationToHead, RelationshipRole as Role,
    ViewFault,
};

impl<'a> Family<'a> {
    fn corrected_relation(&self) -> Option<&'a RelationToHead> {
        match &self.work.envelope.command {
            Command::CorrectPerson(it) => it.to_head.as_ref(),
            _ => None,
        }
    }

    fn seat_of_subject(&mut self) -> Result<Option<&mut Member>, ViewFault> {
        let (Some(id), person) = (self.after(0).household(), self.after(0).person) else {
            return Ok(None);
        };
        let mut members = self.change.households.of(self.work, id)?.members.iter_mut();
        Ok(members.find(|it| it.person == person))
    }

    /// Enters the corrections of the first record that its data does not hold.
    pub(super) fn enter_registered(&mut self, asked: &PersonData) -> Result<(), ViewFault> {
        if !self.work.has(Feature::ResidenceCorrections) {
            return Ok(());
        }
        let stored = self.work.record(self.after(0).person)?;
        for (_, parent) in wrong_parents(self.work, &stored, asked)? {
            let is_wrong =
                |it: &Link| it.tie == Role::Parent && it.holds() && it.person == parent.person;
            for (place, other) in self.links(0, is_wrong)? {
                self.set_end(0, (place, other), Some(self.unsupported()));
                self.unlist(0, other);
            }
        }
        match self.corrected_relation() {
            Some(to_head) if stored.official_residence().is_some() => self.correct_seat(to_head),
            _ => Ok(()),
        }
    }

    fn correct_seat(&mut self, to_head: &RelationToHead) -> Result<(), ViewFault> {
        let Some(seat) = self.seat_of_subject()?.filter(|it| it.entered() != to_head) else {
            return Ok(());
        };
        let was_linking = matches!(
            seat.entered().relation(),
            Relation::Spouse | Relation::Child
        );
        (seat.to_head, seat.entered) = (to_head.clone(), None);
        self.has_confirmed = true;
        // A list may have linked the two by the same wrong relation.
        if was_linking && let Some(head) = self.head_of(0)? {
            let head = self.stage(head)?;
            self.unlist(0, head);
        }
        Ok(())
    }

    /// Gives a member who returns to a household the relation that their form states, unless the
    /// form names an earlier head. Their last seat may have the one that is being corrected.
    pub(super) fn follow_stated_relation(&mut self, at: At) -> Result<(), ViewFault> {
        let data = Arc::clone(&self.after(at).data);
        if at == 0
            && self.work.has(Feature::ResidenceCorrections)
            && let Some(id) = self.after(at).household()
            && let Some(stated) = &data.household
            && let Some(named) = stated.head()
        {
            if let Some(head) = self.change.households.of(self.work, id)?.last_head() {
                let head = self.resolve(head)?;
                if !self.refers(named, head)? {
                    return Ok(());
                }
            }
            let seat = self.seat_of_subject()?;
            if let Some(seat) = seat.filter(|it| it.to_head != RelationToHead::HEAD) {
                (seat.to_head, seat.entered) = (RelationToHead::stated(stated), None);
            }
        }
        Ok(())
    }

    /// Whether the derivation has replaced the relation that an officer has just asked for.
    pub(super) fn overrules_relation(&mut self) -> Result<bool, ViewFault> {
        let Some(asked) = self.corrected_relation() else {
            return Ok(false);
        };
        Ok(self
            .seat_of_subject()?
            .is_some_and(|it| it.to_head != *asked))
    }

    /// Gives a household the address of a registered member that was corrected or restored.
    pub(super) fn follow_street(&mut self, at: At) -> Result<(), ViewFault> {
        let staged = &self.change.records[at];
        if at == 0
            && self.work.has(Feature::ResidenceCorrections)
            && self.is_correction()
            && let Some(before) = &staged.before
            && let Some(id) = before.household()
            && before.residence == staged.after.residence
            && before.data.permanent_residence != staged.after.data.permanent_residence
        {
            let [old, new] = [before, &staged.after].map(|it| it.data.permanent_residence.clone());
            self.readdress(id, &old, &new)?;
        }
        Ok(())
    }
}
