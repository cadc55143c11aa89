//! Reads of households, as they are and as they were known.

use banyan_domain::{
    CalendarDate, CommandName, HouseholdId, HouseholdVersion, Member, Timestamp, VersionNumber,
    ViewFault,
};
use banyan_wire::record;

use super::{ReadView, StateView, fault};
use crate::state::records::Records;
use crate::state::schema::{self, Family};

impl<S: Records> StateView<S> {
    /// The version of a household that was the newest at a moment of replicated time; none if it was not there yet.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn household_known_at(
        &self,
        household: HouseholdId,
        time: Timestamp,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        let mut known = None;
        self.scan_household(household, |version| {
            let is_later = version.time > time;
            known = (!is_later).then_some(version);
            is_later
        })?;
        Ok(known)
    }

    /// Calls `visit` with the versions of a household, newest first, until it returns false.
    pub(super) fn scan_household(
        &self,
        household: HouseholdId,
        mut visit: impl FnMut(HouseholdVersion) -> bool,
    ) -> Result<(), ViewFault> {
        let newest = schema::household_key(household, VersionNumber(u32::MAX));
        let oldest = schema::household_key(household, VersionNumber(0));
        self.records
            .scan(Family::Households, &newest, &oldest, |key, plain| {
                decode(key, plain).map(&mut visit)
            })
    }
}

impl ReadView {
    /// The household as it was on a day, as far as was known at a moment of replicated time; none if it had not been founded. Who lived there follows from the records of
    /// all who ever did: they may have been entered in another order than they came.
    ///
    /// # Errors
    /// [`ViewFault`].
    pub fn household_true_on(
        &self,
        household: HouseholdId,
        day: CalendarDate,
        time: Timestamp,
    ) -> Result<Option<HouseholdVersion>, ViewFault> {
        let mut known = Vec::new();
        self.scan_household(household, |version| {
            known.extend((version.time <= time).then_some(version));
            true
        })?;
        let (mut then, mut corrected) = (None, None);
        for version in &known {
            let (person, number) = version.made_by;
            let made = self.version_at(person, number)?;
            // A correction counts for the days of the version that it corrects.
            if made
                .as_ref()
                .is_some_and(|made| made.provenance.command == CommandName::CorrectPerson)
                && version.version.get() > 1
            {
                corrected.get_or_insert(version);
                continue;
            }
            let version = corrected.take().unwrap_or(version);
            if made
                .and_then(|made| made.since)
                .is_none_or(|since| since <= day)
            {
                then = Some(HouseholdVersion {
                    place: known[0].place.clone(),
                    ..version.clone()
                });
                break;
            }
        }
        let Some(mut then) = then else {
            return Ok(None);
        };
        // What they were to the head is told by the version of the day, and of whom that does not know by the oldest that does.
        for member in known.iter().rev().flat_map(|version| &version.members) {
            if then.members.iter().all(|one| one.person != member.person) {
                then.members.push(member.clone());
            }
        }
        let mut members = Vec::with_capacity(then.members.len());
        for member in then.members {
            let person = self.true_on(member.person, day, time)?;
            let residence = person.as_ref().and_then(|person| person.residence);
            if residence.and_then(|residence| residence.household()) == Some(household) {
                let gone = person.is_none_or(|person| person.is_gone());
                members.push(Member { gone, ..member });
            }
        }
        then.members = members;
        Ok(Some(then))
    }
}

pub(in crate::state) fn decode(key: &[u8], plain: &[u8]) -> Result<HouseholdVersion, ViewFault> {
    let (household, version) = schema::parse_household_key(key)
        .ok_or_else(|| fault("a HOUSEHOLD key has a wrong length"))?;
    record::decode_household(household, version, plain).map_err(fault)
}
