//! Seats a form in a household whose head an office has registered, and so has no form to match.

use std::sync::Arc;

use super::household::{ADDRESS, HEAD};
use super::{At, Family};
use crate::engine::gates::Feature;
use crate::residence::rules::{numbers, permanent};
use crate::{FindingCode, Household, HouseholdId, RelatedPerson, VersionNumber, ViewFault};

impl Family<'_> {
    /// Seats a member whom no head's form has placed. An office names everybody whom it registers,
    /// so only a form that the command itself enters or corrects can add somebody.
    pub(super) fn join_registered(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<(), ViewFault> {
        let is_entered = at == 0
            && self.given > 0
            && (self.change.records[at].before.is_none() || self.is_correction());
        let member = self.after(at);
        if !self.work.has(Feature::FormsJoinRegistered)
            || !is_entered
            || member.residence.is_some()
            || member.has_finding(FindingCode::HouseholdAddressDiffers)
        {
            return Ok(());
        }
        let found = self.registered_households(at, named)?;
        let [household] = found[..] else {
            return Ok(());
        };
        self.clear_flags(at, &["household", HEAD, ADDRESS]);
        if self.has_room(household)? {
            return self.seat(at, household);
        }
        self.flag(at, FindingCode::HouseholdFull, "household");
        Ok(())
    }

    /// Whether the correction that is being taken back led a form to this registered household.
    pub(super) fn has_joined_by_reverted(
        &self,
        at: At,
        id: HouseholdId,
    ) -> Result<bool, ViewFault> {
        let Some(event) = self.reverted_in(at).filter(|it| it.household() == Some(id)) else {
            return Ok(false);
        };
        let before = VersionNumber(event.version.get() - 1);
        let household = self.work.household(id)?;
        Ok(household.members.iter().any(|member| !member.from_form)
            && self
                .work
                .version_at(event.person, before)?
                .residence
                .is_none())
    }

    /// The households with a form's number and head that existed on the date of its address.
    fn registered_households(
        &mut self,
        at: At,
        named: &RelatedPerson,
    ) -> Result<Vec<HouseholdId>, ViewFault> {
        let (work, data) = (self.work, Arc::clone(&self.after(at).data));
        let Some(number) = data.household.as_ref().and_then(Household::number) else {
            return Ok(Vec::new());
        };
        let place = &data.permanent_residence;
        let holder = named.pin.map_or(Ok(None), |pin| self.holder(pin))?;
        let persons = match named.pin {
            // A form may give its own PIN, which has no stored record yet.
            Some(_) => Vec::from_iter(holder.filter(|head| *head != self.after(at).person)),
            None => numbers::registered_with(work, number, place)?,
        };
        let mut found = Vec::new();
        for person in persons {
            let head = work.record(person)?;
            let Some(id) = head.official_residence().and_then(|it| it.household()) else {
                continue;
            };
            let household = work.household(id)?;
            if household.head() == Some(person)
                && !found.contains(&id)
                && numbers::means(work.units, number, place, &household)
                && permanent::is_founded_by(work, id, self.address_date(at)?)?
            {
                let head = self.stage(person)?;
                found.extend(self.describes(named, head)?.then_some(id));
            }
        }
        Ok(found)
    }
}
