//! Derives the household that a record shows, for a member and for a person who waits for a head.

use std::sync::Arc;

use super::NUMBER;
use crate::civil::rules::families::derive::show;
use crate::civil::rules::families::household::{ADDRESS, HEAD};
use crate::civil::rules::families::{At, Family};
use crate::engine::gates::Feature;
use crate::residence::number::HouseholdNumber;
use crate::{
    Command, CommandName, DuplicateStep, FindingCode, Household, HouseholdId, PersonData,
    RelatedPerson, RelationToHead, ViewFault,
};

impl Family<'_> {
    pub(crate) fn show_household(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        let Some((id, member)) = self.member(at)?.map(|(id, it)| (id, it.clone())) else {
            self.after_mut(at).entered_mut().household_number = None;
            return self.show_waiting(at, data);
        };
        if member.gone {
            // The record keeps the household as it last was, unless a correction restates it.
            let mut before = self.change.records[at].before.iter();
            if before.any(|it| it.data.household == data.household) {
                show!(data.household = self.last_shown_household(at, id)?);
            }
            return self.show_parted(at, data);
        }
        let head = self.head_of(at)?.map(|it| self.stage(it)).transpose()?;
        let entered = member.entered().clone();
        let last = match self.household(id)?.last_head() {
            Some(last) => Some(self.resolve(last)?),
            None => self.founder(id)?,
        };
        let to_head = match last.filter(|it| *it != at) {
            Some(last) => self.relation(at, last, entered.clone())?,
            None => entered.clone(),
        };
        if to_head != member.to_head {
            if self.given == 0 {
                // A household's version needs a person's version as its source.
                self.restated.push(at);
            }
            if let Some((_, member)) = self.member(at)? {
                member.entered = Some(entered).filter(|it| *it != to_head);
                member.to_head = to_head.clone();
            }
        }

        let number = match self.shows_stored_number(at, id)? {
            true => self.household(id)?.number.clone(),
            false => self.number_from_forms(at, head, id)?,
        };
        let stated = data.household.as_ref();
        let household = match head.filter(|_| stated.is_some()) {
            Some(head) => {
                let named = self.present(stated.and_then(Household::head), head)?;
                let others = self.living(id, stated.map_or(&[], Household::members))?;
                to_head.in_household(number.as_ref(), (head != at).then_some(named), others)
            }
            None => None,
        };
        self.after_mut(at).entered_mut().household_number = number.filter(|_| household.is_none());
        show!(data.household = household);
        Ok(())
    }

    /// The household that a record showed last, or before it lost the seat that a reversal returns.
    fn last_shown_household(
        &self,
        at: At,
        id: HouseholdId,
    ) -> Result<Option<Household>, ViewFault> {
        if self.work.has(Feature::CheckedReversals) && self.change.reverts(CommandName::VoidRecord)
        {
            let versions = self.work.history(self.after(at).person)?;
            if let Some(seated) = versions.iter().find(|it| it.household() == Some(id)) {
                return Ok(seated.data.household.clone());
            }
        }
        Ok(self.open[at].shown.household.clone())
    }

    /// The number that a member shows below feature level 5, where no household stores one.
    fn number_from_forms(
        &mut self,
        at: At,
        head: Option<At>,
        id: HouseholdId,
    ) -> Result<Option<HouseholdNumber>, ViewFault> {
        let first = self
            .household(id)?
            .members
            .iter()
            .find(|it| it.from_form)
            .map(|it| it.person);
        let first = first.map(|it| self.stage(it)).transpose()?;
        let mut sources = head.into_iter().chain(first).chain([at]);
        let number =
            sources.find_map(|it| self.after(it).data.household.as_ref()?.number().cloned());
        // The number outlasts the members whose forms gave it.
        let mut others = head.into_iter().chain([at]).filter(|_| first.is_none());
        Ok(number.or_else(|| {
            others.find_map(|it| self.after(it).entered.as_ref()?.household_number.clone())
        }))
    }

    /// Names the parted person, not the kept one, in the household of a member who has died.
    fn show_parted(&mut self, at: At, data: &mut Arc<PersonData>) -> Result<(), ViewFault> {
        let command = &self.work.envelope.command;
        let home = self.after(at).household();
        if !matches!(command, Command::Duplicate(it) if it.step == DuplicateStep::Part)
            || self.after(1).household() != home
        {
            return Ok(());
        }
        // The merge may have left the household without its head.
        let has_head = self.head_of(at)? == Some(self.after(1).person);
        let form = self.after(at).data.household.as_ref();
        let is_named = self
            .referred(form.and_then(Household::head), [1])?
            .is_some();
        let form = form.filter(|_| has_head && is_named);
        let Some(stated) = data.household.as_ref().or(form) else {
            return Ok(());
        };
        let [kept, closed] = [0, 1].map(|at| self.after(at));
        let has_left = kept.household() != home;
        let parted = |named: &RelatedPerson, is_meant| match is_meant && named.pin == kept.pin {
            true => RelatedPerson {
                pin: closed.pin,
                name: closed.data.name.clone(),
                ..named.clone()
            },
            false => named.clone(),
        };
        let head = stated.head().map(|it| parted(it, has_left || is_named));
        let others = stated
            .members()
            .iter()
            .map(|it| parted(it, has_left))
            .collect();
        let household = RelationToHead::stated(stated).in_household(stated.number(), head, others);
        show!(data.household = household);
        Ok(())
    }

    /// A form that waits for a household keeps its words, unless they would name a stale head.
    fn show_waiting(&mut self, at: At, data: &mut Arc<PersonData>) -> Result<(), ViewFault> {
        let Some(stated) = data
            .household
            .as_ref()
            .filter(|_| !self.after(at).is_gone())
        else {
            return Ok(());
        };
        // A change to the head could not reach the thousands of forms that a full household may leave.
        let mut findings = self.after(at).findings.iter();
        let is_queried = findings.clone().any(|it| it.code.is_of_family());
        if findings.any(|it| it.code == FindingCode::HouseholdFull)
            || is_queried
                && stated
                    .head()
                    .map_or(Ok(false), |it| self.has_lost_head(at, it))?
        {
            self.keep_number(at);
            show!(data.household = None);
            return Ok(());
        }
        let links = self.links(at, |it| {
            !it.tie.is_of_records() && (it.is_ruled() || !it.is_void())
        })?;
        let Some(head) = self.referred(stated.head(), links.iter().map(|it| it.1))? else {
            return Ok(());
        };
        if let Some(pin) = stated.head().and_then(|it| it.pin)
            && self.holder(pin)?.is_none()
        {
            // The head is not registered yet, and this relative is only a namesake.
            return Ok(());
        }
        let holds = |it: &(usize, At)| it.1 == head && self.after(at).links[it.0].holds();
        let mut household = None;
        if links.iter().any(holds) && !self.after(head).is_gone() {
            // The ward and number do not lead to this relative, and no other finding says so.
            let person = self.after(at);
            let is_told = |it: &crate::Finding| {
                it.code.is_of_family() && [HEAD, ADDRESS].contains(&it.field.as_str())
            };
            let by_number =
                stated.number().is_some() && stated.head().is_some_and(|it| it.pin.is_none());
            if by_number
                && person.residence.is_none()
                && !person.findings.iter().any(is_told)
                && !self.is_beyond_limit(at, head)
            {
                self.contradict(at, NUMBER);
            }
            let named = Some(self.present(stated.head(), head)?);
            household = RelationToHead::stated(stated).in_household(
                stated.number(),
                named,
                stated.members().to_vec(),
            );
        }
        let person = self.after(at).person;
        if household.is_none() && Feature::WaitingKeepsNumber.indexes(self.work.features, person) {
            self.keep_number(at);
        }
        show!(data.household = household);
        Ok(())
    }

    /// Keeps the number of a form whose household is not shown.
    pub(crate) fn keep_number(&mut self, at: At) {
        let person = self.after_mut(at);
        let stated = person.data.household.as_ref();
        let number = stated.and_then(Household::number).cloned();
        person.entered_mut().household_number = number;
    }
}
