//! Keeps a household's number in step with its head's form, and shows it on its members' records.

use std::sync::Arc;

use super::derive::show;
use super::household::claims_headship;
use super::{At, Family};
use crate::civil::entered::household_number;
use crate::engine::gates::Feature;
use crate::residence::number::HouseholdNumber;
use crate::{
    Command, HouseholdId, PersonData, PersonId, PersonVersion, RelationToHead, Text, ViewFault,
};

fn stated(data: &PersonData) -> Option<&HouseholdNumber> {
    data.household.as_ref()?.number()
}

/// Whether a stored record is a living member of a household.
pub(crate) fn is_member(person: &PersonVersion) -> bool {
    person.household().is_some() && !person.is_gone() && !person.is_closed()
}

impl Family<'_> {
    /// Renumbers a household if the command has changed the number on its head's form. `asked` is
    /// the data that the command gave to its first record.
    pub(super) fn follow_heads_number(
        &mut self,
        at: At,
        asked: &PersonData,
    ) -> Result<(), ViewFault> {
        let (after, before) = (self.after(at), self.change.records[at].before.as_ref());
        let Some((id, before)) = after.household().zip(before) else {
            return Ok(());
        };
        let is_corrected = at == 0
            && matches!(self.work.envelope.command, Command::CorrectPerson(_))
            && stated(asked) != stated(&self.open[at].shown);
        if !self.work.has(Feature::HouseholdNumbers)
            || before.household() != Some(id)
            || !claims_headship(after)
            || stated(&before.data) == stated(&after.data) && !is_corrected
        {
            return Ok(());
        }
        let (head, mut number) = (after.person, stated(&after.data).cloned());
        let household = self.change.households.of(self.work, id)?.clone();
        if household.last_head() != Some(head) {
            return Ok(());
        }
        for member in household.living() {
            if number.is_none() {
                let member = self.stage(member.person)?;
                number = stated(&self.after(member).data).cloned();
            }
        }
        self.change.households.of(self.work, id)?.number = number;
        Ok(())
    }

    /// Whether a member shows the household's stored number. A migration may not have stored it yet.
    pub(super) fn shows_stored_number(&self, at: At, id: HouseholdId) -> Result<bool, ViewFault> {
        let gate = Feature::HouseholdNumbers;
        if gate.indexes(self.work.features, self.after(at).person) {
            return Ok(true);
        } else if !self.work.has(gate) {
            return Ok(false);
        }
        let stored = self.work.view.household(id)?;
        Ok(stored.is_none_or(|it| it.number.is_some()))
    }

    /// Lists a stored record and those who live with it under their household's number, and changes
    /// nothing else.
    pub(super) fn follow_stored_number(mut self, person: PersonId) -> Result<(), ViewFault> {
        let record = self.work.record(person)?;
        let Some(id) = record.household() else {
            return Ok(());
        };
        let household = self.work.household(id)?;
        let number = household.number.as_ref();
        let differs = |it: &PersonVersion| household_number(it) != number.map(Text::as_str);
        if !differs(&record) {
            return Ok(());
        }
        for member in household.living() {
            if differs(&self.work.record(member.person)?) {
                self.stage(member.person)?;
            }
        }
        for at in 0..self.open.len() {
            let mut shown = Arc::clone(&self.open[at].shown);
            let renumbered = shown.household.as_ref().and_then(|it| {
                let (head, others) = (it.head().cloned(), it.members().to_vec());
                RelationToHead::stated(it).in_household(number, head, others)
            });
            let hidden = number.filter(|_| renumbered.is_none()).cloned();
            self.after_mut(at).entered_mut().household_number = hidden;
            let data = &mut shown;
            show!(data.household = renumbered);
            self.close(at, Some(shown));
        }
        self.drop_unchanged();
        Ok(())
    }
}
