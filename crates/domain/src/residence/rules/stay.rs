//! Temporary residences and declared absences: put on record and renewed (Law 68/2020/QH14 Art. 27 to 31).

use std::sync::Arc;

use super::permanent::is_livable;
use crate::engine::command::RegisterStay;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::Resource;
use crate::law::{Held, Rule};
use crate::person::record::{PersonData, TemporaryStay};
use crate::person::version::PersonVersion;
use crate::residence::household::AbsenceCase;
use crate::units::UnitsOn;
use crate::values::date::CalendarDate;
use crate::values::limits::STAY_TERMS_MAX;
use crate::values::places::Place;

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
    let from = renewed
        .filter(|term| !changes_host(command, term))
        .and_then(TemporaryStay::from)
        .unwrap_or(command.from);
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
            let host = command.host.as_ref();
            let host = host.or(renewed.and_then(TemporaryStay::host));
            enter(work, data, stay.hosted_by(host.cloned()), command.from)?;
        }
    }
    Ok(version)
}

/// Adds a term to a record from the day `since`. Below feature level 5, it replaces the known one.
fn enter(
    work: &Work<'_>,
    data: &mut PersonData,
    term: TemporaryStay,
    since: CalendarDate,
) -> Result<(), Vec<Rule>> {
    let known = data.temporary_residence.take();
    for old in known.iter().flat_map(TemporaryStay::terms) {
        leave(work.units, data, old.place());
    }
    data.temporary_residence = match known.filter(|_| work.has(Feature::StayTerms)) {
        Some(known) => known
            .with_term(&term)
            .and_then(|all| all.pruned(work.today(), since)),
        None => Some(term),
    };
    match data.stay_terms().count() <= STAY_TERMS_MAX {
        true => Ok(()),
        false => Err(vec![Rule::StayCount]),
    }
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

/// Resets a stored current address that names the place of a stay, because it would keep the record
/// open to that place's office.
pub(super) fn leave(units: UnitsOn<'_>, data: &mut PersonData, place: &Place) {
    let current = &data.current_residence;
    if current == place || units.is_same_commune(current, place) {
        data.current_residence = data.permanent_residence.clone();
    }
}

fn changed(current: &PersonVersion, version: PersonVersion) -> Change {
    let event = EventKind::StayChanged;
    Change::new(Vec::new(), Some(current), version, event)
}

/// The stay or absence on record, whichever the command is about.
fn known<'a>(command: &RegisterStay, current: &'a PersonVersion) -> Option<&'a TemporaryStay> {
    match command.absence {
        Some(_) => current.data.temporary_absence.as_ref(),
        None => current.data.temporary_residence.as_ref(),
    }
}

/// The term at the same place that this continues without a gap.
fn renewed<'a>(command: &RegisterStay, current: &'a PersonVersion) -> Option<&'a TemporaryStay> {
    known(command, current)?.terms().rfind(|term| {
        let days = term.from().zip(term.until());
        *term.place() == command.place
            && term.absence() == command.absence
            && days.is_some_and(|(from, until)| (from..=until.next()).contains(&command.from))
    })
}

/// Whether another host takes over after the term's first day. The renewal is then a term of its
/// own, so that the earlier days keep their host.
fn changes_host(command: &RegisterStay, term: &TemporaryStay) -> bool {
    let hosts = command.host.as_ref().zip(term.host());
    term.from() < Some(command.from) && hosts.is_some_and(|(new, old)| new.name != old.name)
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
    let has_terms = command.absence.is_none() && work.has(Feature::StayTerms);
    let is_newer = |term: &TemporaryStay| {
        term.from() > Some(from) && (!has_terms || term.has_begun(work.today()))
    };
    let newer = known(command, current).is_some_and(|stay| stay.terms().any(is_newer));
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
