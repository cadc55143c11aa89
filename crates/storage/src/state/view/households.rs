//! Reads of households, as they are and as they were known.

use banyan_domain::person::Past;
use banyan_domain::{
    CalendarDate, HouseholdId, HouseholdVersion, Timestamp, VersionNumber, ViewFault,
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
        Past {
            view: self,
            day,
            known_at: time,
        }
        .household(household)
    }
}

pub(in crate::state) fn decode(key: &[u8], plain: &[u8]) -> Result<HouseholdVersion, ViewFault> {
    let (household, version) = schema::parse_household_key(key)
        .ok_or_else(|| fault("a HOUSEHOLD key has a wrong length"))?;
    record::decode_household(household, version, plain).map_err(fault)
}
