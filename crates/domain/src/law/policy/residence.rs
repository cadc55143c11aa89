//! Whom an office may register in its area, and whose home is another office's to change.

use super::is_at_home;
use crate::PersonField;
use crate::person::record::{PersonData, TemporaryStay};
use crate::person::version::PersonVersion;
use crate::units::UnitsOn;
use crate::values::date::CalendarDate;
use crate::values::places::AreaCode;

/// How long after its end a temporary residence can be renewed where it was, in months.
const RENEWED_WITHIN: u16 = 2;

/// Whether an office of the area may register somebody there: it is the home's, or that one has let go, or there is none.
pub(crate) fn is_let_go(
    units: UnitsOn<'_>,
    person: &PersonVersion,
    area: AreaCode,
    with_parent: bool,
    day: CalendarDate,
) -> bool {
    let data = &person.data;
    let absence = data.temporary_absence.as_ref();
    let goes_there =
        |absence: &TemporaryStay| !absence.is_over(day) && units.lies_in(absence.place(), area);
    let stay = data.temporary_residence.as_ref();
    let stays_there = |stay: &TemporaryStay| {
        let until = stay.until().map(|until| until.months_later(RENEWED_WITHIN));
        until.is_none_or(|until| day <= until) && units.lies_in(stay.place(), area)
    };
    let homeless = data.permanent_residence.is_empty();
    let ended = person.residence.is_some_and(|it| it.ending().is_some());
    let lives_somewhere = stay.is_some_and(|stay| !stay.is_over(day));
    let from_nowhere =
        !lives_somewhere && units.province_of(&data.birth_registration_place).is_none();
    is_at_home(units, data, area, day)
        || absence.is_some_and(goes_there)
        || stay.is_some_and(|stay| stay.live_terms(day).any(stays_there))
        || homeless && (with_parent || ended || from_nowhere)
}

/// The fields that a registrar cannot correct, because they decide which offices may open the
/// record. They belong to the home office, and the place of birth also to the office there.
pub(crate) fn fields_of_home_office(
    units: UnitsOn<'_>,
    data: &PersonData,
    area: AreaCode,
    day: CalendarDate,
) -> Vec<PersonField> {
    if is_at_home(units, data, area, day) {
        return Vec::new();
    }
    let mut fields = vec![
        PersonField::PermanentResidence,
        PersonField::CurrentResidence,
        PersonField::TemporaryResidence,
        PersonField::TemporaryAbsence,
    ];
    if !units.lies_in(&data.birth_registration_place, area) {
        fields.push(PersonField::BirthRegistrationPlace);
    }
    fields
}

/// Whether a registrar's correction changes one of the fields that belong to the home office.
#[must_use]
pub fn moves(
    units: UnitsOn<'_>,
    before: &PersonData,
    after: &PersonData,
    area: AreaCode,
    day: CalendarDate,
) -> bool {
    let mut restored = after.clone();
    for field in fields_of_home_office(units, before, area, day) {
        restored.copy_field(field, before);
    }
    restored != *after
}
