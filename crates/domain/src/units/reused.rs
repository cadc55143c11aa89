//! Ward codes that a reform gave to another area (ADR 0050).
//!
//! A place is read by the newest list in which its codes fit together. A reused code always has a
//! new parent, so storing the parent it had on the document's date preserves its meaning.

use super::{Reform, Units, UnitsOn};
use crate::{AreaCode, CalendarDate, Locality, Place, WardCode};

const JULY_2025: CalendarDate = CalendarDate::constant(2025, 7, 1);

/// The codes reused on that date. They are built in because forms may be entered before the reform.
const REUSED_IN_JULY_2025: [usize; 27] = [
    103, 118, 226, 340, 454, 634, 6820, 6946, 8974, 9556, 9619, 10891, 10999, 11443, 11533, 13285,
    13363, 14758, 22435, 22978, 25768, 26737, 27019, 27022, 27439, 27775, 29770,
];

fn was_reused_in_july_2025(ward: WardCode) -> bool {
    REUSED_IN_JULY_2025.contains(&ward.number())
}

impl UnitsOn<'_> {
    /// The place with the parent that its ward had on `written`, if it would be misread without.
    #[must_use]
    pub fn disambiguated(self, place: &Place, written: CalendarDate) -> Option<Place> {
        let ward = place.ward.filter(|_| place.district.is_none())?;
        let (unit, then, newest) = (
            AreaCode::Ward(ward),
            self.of_day(written),
            self.units.newest(),
        );
        let is_reused = written < JULY_2025 && was_reused_in_july_2025(ward)
            || newest.has(unit) && self.units.followed(unit, then.now, newest.now) != Some(unit);
        if !is_reused || then.of(place).next() != Some(unit) {
            return None;
        }
        let mut full = place.clone();
        match then.above(unit)? {
            AreaCode::District(code) => full.district = Some(code),
            AreaCode::Province(code) => full.province = full.province.or(Some(code)),
            AreaCode::Ward(_) => {}
        }
        (full != *place).then_some(full)
    }
}

impl Units {
    /// The localities without a parent whose residents `reform` would move to an unrelated ward.
    /// `after` is the list with that reform.
    pub(crate) fn misread_by(&self, reform: &Reform, after: &Self) -> Vec<Locality> {
        let (old, new) = (self.newest(), after.newest());
        let mut misread = Vec::new();
        for change in &reform.units {
            let AreaCode::Ward(ward) = change.unit else {
                continue;
            };
            if !old.has(change.unit) || reform.since == JULY_2025 && was_reused_in_july_2025(ward) {
                continue;
            }
            let alone = Place {
                ward: Some(ward),
                ..Place::default()
            };
            let with_province = Place {
                province: old.province_of(&alone),
                ..alone.clone()
            };
            for place in [alone, with_province] {
                if new.of(&place).next() != after.followed(change.unit, old.now, new.now) {
                    misread.push(Locality::of(&place, &place));
                }
            }
        }
        misread
    }
}
