//! Compares an area by two lists of units, for subscribers who know it by the earlier one.

use super::{Units, UnitsOn};
use crate::{AreaCode, Place};

/// Returns how many reforms are in force in a list.
#[must_use]
pub const fn edition_of(list: UnitsOn<'_>) -> u32 {
    list.now
}

/// Returns the list with so many reforms in force, if they have all been entered.
#[must_use]
pub fn list_of_edition(units: &Units, now: u32) -> Option<UnitsOn<'_>> {
    (now as usize <= units.since.len()).then_some(UnitsOn { units, now })
}

/// Whether any unit lies in an area by only one of two lists.
#[must_use]
pub fn area_differs(lists: [UnitsOn<'_>; 2], area: AreaCode) -> bool {
    // A record may also have the codes of the first list.
    let written = [UnitsOn { now: 0, ..lists[0] }, lists[0], lists[1]];
    written.into_iter().any(|list| {
        list.all().any(|unit| {
            let mut place = Place::default();
            for code in list.units.upwards(unit, list.now) {
                match code {
                    AreaCode::Province(it) => place.province = Some(it),
                    AreaCode::District(it) => place.district = Some(it),
                    AreaCode::Ward(it) => place.ward = Some(it),
                }
            }
            lists[0].lies_in(&place, area) != lists[1].lies_in(&place, area)
        })
    })
}
