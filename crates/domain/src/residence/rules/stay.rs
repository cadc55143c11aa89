//! Temporary residences and declared absences: put on record, renewed, taken off (Law 68/2020/QH14 Art. 27 to 31).

use std::sync::Arc;

use super::permanent::is_livable;
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{EndStay, RegisterStay};
use crate::engine::event::EventKind;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::law::{Held, Rule};
use crate::person::record::{PersonData, TemporaryStay};
use crate::person::version::PersonVersion;
use crate::residence::household::AbsenceCase;
use crate::units::UnitsOn;
use crate::values::date::CalendarDate;

/// Days that a temporary residence has at least.
const STAY_DAYS: u16 = 30;
/// Months that it has at most, before it is renewed.
const STAY_MONTHS: u16 = 24;

pub(crate) fn register(work: &Work<'_>, command: &RegisterStay) -> Decided {
    let Some(current) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    if let Err(rejection) = work.allowed(&judged(command, &current, work.today())) {
        return Ok(Err(rejection));
    }
    Ok(match registered(work, command, &current) {
        Ok(version) => Ok(changed(&current, version)),
        Err(rules) => Err(Rejection::ResidenceRefused { rules }),
    })
}

/// The version that has the stay, or the rules that it breaks.
pub(crate) fn registered(
    work: &Work<'_>,
    command: &RegisterStay,
    current: &PersonVersion,
) -> Result<PersonVersion, Vec<Rule>> {
    let renewed = renewed(command, current);
    let rules = broken(work, command, current, renewed.is_some());
    let from = renewed.unwrap_or(command.from);
    let place = command.place.clone();
    let stay = match TemporaryStay::new(place, Some(from), Some(command.until)) {
        Ok(stay) if rules.is_empty() => stay,
        Ok(_) => return Err(rules),
        Err(_) => return Err(vec![Rule::EndsAfterBeginning]),
    };
    let mut version = work.successor(current);
    let data = Arc::make_mut(&mut version.data);
    match command.absence {
        Some(case) => data.temporary_absence = Some(stay.declared_as(case)),
        None => {
            leave(work.units, data);
            data.temporary_residence = Some(stay);
        }
    }
    Ok(version)
}

/// What policy judges: of an absence the record, of a residence also where it is.
pub(crate) fn judged<'a>(
    command: &'a RegisterStay,
    current: &'a PersonVersion,
    day: CalendarDate,
) -> Resource<'a> {
    match command.absence {
        Some(_) => Resource::Record {
            data: &current.data,
            day,
        },
        None => Resource::Residence {
            person: current,
            place: &command.place,
            with_parent: false,
            day,
        },
    }
}

pub(crate) fn end(work: &Work<'_>, command: &EndStay) -> Decided {
    let current = match work.on_record(&command.pin.into())? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let data = &current.data;
    let ends = if command.absence {
        &data.temporary_absence
    } else {
        &data.temporary_residence
    };
    if ends.is_none() {
        return Ok(Err(Rejection::NotResident));
    }
    let mut version = work.successor(&current);
    let data = Arc::make_mut(&mut version.data);
    if command.absence {
        data.temporary_absence = None;
    } else {
        leave(work.units, data);
    }
    Ok(Ok(changed(&current, version)))
}

/// Takes a temporary residence off a record. Whoever was said to live there lives at home: what stands there opens the record to the office of that place.
fn leave(units: UnitsOn<'_>, data: &mut PersonData) {
    let Some(stay) = data.temporary_residence.take() else {
        return;
    };
    let (place, current) = (stay.place(), &data.current_residence);
    if current == place || units.is_same_commune(current, place) {
        data.current_residence = data.permanent_residence.clone();
    }
}

fn changed(current: &PersonVersion, version: PersonVersion) -> Change {
    let event = EventKind::StayChanged;
    Change::new(Vec::new(), Some(current), version, event)
}

/// Since when the person stays there already, if this goes on without a gap.
fn renewed(command: &RegisterStay, current: &PersonVersion) -> Option<CalendarDate> {
    let data = &current.data;
    let known = match command.absence {
        Some(_) => &data.temporary_absence,
        None => &data.temporary_residence,
    };
    let known = known.as_ref()?;
    let same = *known.place() == command.place && known.absence() == command.absence;
    let (from, until) = known.from().zip(known.until())?;
    let goes_on = from <= command.from && command.from <= until.next();
    (same && goes_on).then_some(from)
}

/// The rules that this stay would break.
fn broken(
    work: &Work<'_>,
    command: &RegisterStay,
    current: &PersonVersion,
    is_renewal: bool,
) -> Vec<Rule> {
    let (from, after) = (command.from, command.until.next());
    let mut held = Held::on(work.day_received());
    held.to(Rule::ResidentsLive, current.death.is_none());
    // An old paper that is entered late does not end what holds by now.
    let known = match command.absence {
        Some(_) => &current.data.temporary_absence,
        None => &current.data.temporary_residence,
    };
    let known = known.as_ref().and_then(TemporaryStay::from);
    let newer = known.is_some_and(|known| from < known);
    held.to(Rule::EndsAfterBeginning, from <= command.until && !newer);
    let Some(case) = command.absence else {
        let home = &current.data.permanent_residence;
        held.to(
            Rule::InVietNam,
            is_livable(work.units, &command.place, current),
        );
        let long = after >= from.days_later(STAY_DAYS) || is_renewal;
        // The first day is not counted (Civil Code 2015 Art. 147).
        let short = command.until <= from.months_later(STAY_MONTHS);
        held.to(Rule::StayLength, long && short);
        let elsewhere = !work.units.is_same_commune(&command.place, home);
        held.to(Rule::StayElsewhere, elsewhere);
        return held.broken;
    };
    let months = match case {
        AbsenceCase::Conditions | AbsenceCase::Measure | AbsenceCase::Moving => 0,
        AbsenceCase::Duty => 3,
        AbsenceCase::Other => 12,
    };
    let long = after >= from.months_later(months) || is_renewal;
    held.to(Rule::AbsenceLength, long);
    held.broken
}
