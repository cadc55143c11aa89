//! Where a person belongs: which offices can know of a number, whose the home is, and in which areas a record lies.

use crate::person::pin::Pin;
use crate::person::record::{PersonData, TemporaryStay};
use crate::units::UnitsOn;
use crate::values::date::CalendarDate;
use crate::values::places::{AreaCode, Place};

/// The first year whose births were registered with a number (Decree 137/2015/ND-CP, in force from 1 January 2016).
const NUMBERED_FROM: u16 = 2016;

/// Whether those who act for an area can know that this number was issued: it opens with the province where the birth was
/// registered, and that was in the area.
pub(crate) fn vouches(units: UnitsOn<'_>, area: AreaCode, pin: &Pin, data: &PersonData) -> bool {
    let place = &data.birth_registration_place;
    units.is_numbered_in(pin, place) && units.lies_in(place, area)
}

/// Whether the person has a number that those who act for an area cannot know: since 2016 every birth is registered with one (Decree
/// 137/2015/ND-CP Art. 14), also by the missions abroad. Another one would be the person's second, and any office could use up those of any province's newborns.
pub(crate) fn is_numbered_elsewhere(units: UnitsOn<'_>, area: AreaCode, data: &PersonData) -> bool {
    let place = &data.birth_registration_place;
    let known = place.is_abroad() || units.province_of(place).is_some();
    data.birth_date.year() >= NUMBERED_FROM && known && !units.lies_in(place, area)
}

/// Whether a person's home lies in an area: the permanent residence, and where none is known in Viet Nam, the temporary
/// residence, through its last day, or the place of birth registration.
#[must_use]
pub fn is_at_home(
    units: UnitsOn<'_>,
    data: &PersonData,
    area: AreaCode,
    day: CalendarDate,
) -> bool {
    if units.province_of(&data.permanent_residence).is_some() {
        return units.lies_in(&data.permanent_residence, area);
    }
    data.stay_terms()
        .any(|term| !term.is_over(day) && units.lies_in(term.place(), area))
        || units.lies_in(&data.birth_registration_place, area)
}

/// Whether a person has a temporary residence in an area on a day.
pub(crate) fn stays_in(
    units: UnitsOn<'_>,
    data: &PersonData,
    area: AreaCode,
    day: CalendarDate,
) -> bool {
    let term = data.temporary_residence.as_ref().and_then(|it| it.on(day));
    term.is_some_and(|term| units.lies_in(term.place(), area))
}

pub(crate) fn record_lies_in(
    units: UnitsOn<'_>,
    data: &PersonData,
    area: AreaCode,
    day: Option<CalendarDate>,
) -> bool {
    let places = [
        &data.birth_registration_place,
        &data.permanent_residence,
        &data.current_residence,
    ];
    addresses_lie_in(units, places, data.temporary_residence.as_ref(), area, day)
}

pub(crate) fn addresses_lie_in(
    units: UnitsOn<'_>,
    places: [&Place; 3],
    stay: Option<&TemporaryStay>,
    area: AreaCode,
    day: Option<CalendarDate>,
) -> bool {
    let stays_there = |term: &TemporaryStay| {
        day.is_none_or(|day| !term.is_over(day)) && units.lies_in(term.place(), area)
    };
    // Most people's places are equal, and resolving one is the expensive part.
    let lies_in =
        |at: usize| !places[..at].contains(&places[at]) && units.lies_in(places[at], area);
    (0..places.len()).any(lies_in) || stay.is_some_and(|stay| stay.terms().any(stays_there))
}
