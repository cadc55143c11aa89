//! The guests who have no record, whom a scan of short stays lists after all the others.

use std::ops::RangeInclusive;

use banyan_domain::units::Area;
use banyan_domain::{CalendarDate, ShortStay, Timestamp, UnitsOn, ViewFault};
use banyan_storage::ReadView;

use super::Guests;
use crate::person::scope::{Stand, found};

/// Every short stay is shorter than this.
const STAY_MS: i64 = 30 * 86_400_000;

/// The days on which a short stay that overlaps `days` can have begun.
pub(super) fn first_days(days: &RangeInclusive<CalendarDate>) -> RangeInclusive<CalendarDate> {
    let earliest = days.start().midnight_in_viet_nam().get() - STAY_MS;
    CalendarDate::in_viet_nam(Timestamp(earliest))..=*days.end()
}

impl Guests {
    /// Calls `visit` for each entry after `after` until it returns false, with the stay if the scan
    /// lists it.
    pub(crate) fn visit_visitors(
        &self,
        view: &ReadView,
        units: UnitsOn<'_>,
        after: Option<Stand>,
        mut visit: impl FnMut(Stand, Option<ShortStay>) -> bool,
    ) -> Result<(), ViewFault> {
        let Some(days) = &self.days else {
            return Ok(());
        };
        let after = match after {
            Some(Stand::Guest(guest)) if guest.is_visitor() => Some(guest),
            _ => None,
        };
        let places = found(&self.places, || {
            view.guest_localities(&Area::new(units, Some(self.area)))
        })?;
        view.visit_visitors(places, &first_days(days), after, |guest, stay| {
            let is_listed = !stay.withdrawn && stay.until >= *days.start();
            visit(Stand::Guest(guest), is_listed.then_some(stay))
        })
    }
}
