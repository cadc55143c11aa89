//! Stays of fewer than 30 days of which an office is told (Law 68/2020/QH14 Art. 30).
//!
//! Whoever runs a house tells of its guests, and the office there enters that without reading their records.

mod register;

pub(crate) use register::ShortStays;

use std::collections::BTreeSet;

use super::permanent::is_livable;
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{AmendStay, NotifyStay};
use crate::engine::rules::change::Change;
use crate::engine::rules::no_effect;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::law::policy::{Denial, Resource};
use crate::law::{Held, Rule};
use crate::person::version::PersonVersion;
use crate::residence::guest::{Passport, StayGuest};
use crate::residence::short_stay::ShortStay;
use crate::values::date::CalendarDate;
use crate::values::ids::{StayId, Timestamp, VersionNumber};
use crate::values::places::Place;

/// Days of a temporary residence: a short stay has fewer.
const STAY_DAYS: u16 = 30;
const HOUR_MS: i64 = 60 * 60 * 1_000;

pub(crate) fn enter(work: &Work<'_>, command: &NotifyStay) -> Decided {
    // The place says enough: whoever may not enter anything there learns nothing about the guest. Nor does anybody else: a refusal because of a death would tell its day
    // to whoever tries one after the other.
    if let Err(rejection) = work.allowed(&told_of(&command.place, work.today())) {
        return Ok(Err(rejection));
    }
    record(work, command)
}

/// Enters the stays without asking policy.
pub(crate) fn record(work: &Work<'_>, command: &NotifyStay) -> Decided {
    let (now, today) = (work.received(), work.day_received());
    let mut records = Vec::new();
    for (row, guest) in command.guests.iter().enumerate() {
        let record = guest.pin().map(|pin| work.person(pin)).transpose()?;
        records.push(match record {
            Some(None) if command.sole_pin().is_some() => {
                return Ok(Err(Rejection::PersonNotFound));
            }
            Some(None) => {
                let field = format!("guests[{row}].pin");
                return Ok(Err(Rejection::MemberNotFound { field }));
            }
            found => found.flatten(),
        });
        if let Err(rejection) = is_born(row, guest, today) {
            return Ok(Err(rejection));
        }
    }
    let told = command.told.unwrap_or(now);
    let from = CalendarDate::in_viet_nam(command.arrived);
    for (field, in_future) in [("arrived_ms", from > today), ("told_ms", told > now)] {
        if in_future {
            let field = field.to_owned();
            return Ok(Err(Rejection::DateInFuture { field }));
        }
    }
    let mut held = Held::on(today);
    let livable = records.iter().all(|record| match record {
        Some(guest) => is_livable(work.units, &command.place, guest),
        None => work.units.province_of(&command.place).is_some(),
    });
    held.to(Rule::InVietNam, livable);
    if records.len() > 1 {
        // A replaced PIN, or that of a merged record, leads to the same person as the current one.
        let mut seen = BTreeSet::new();
        let is_once = records.iter().flatten().all(|it| seen.insert(it.person));
        held.to(Rule::NamedOnce, is_once);
    }
    is_short(&mut held, from, command.until);
    if !held.broken.is_empty() {
        let rules = held.broken;
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    let mut stays = Vec::new();
    for (guest, record) in command.guests.iter().zip(records) {
        stays.push(ShortStay {
            person: record.map_or(ShortStay::NO_RECORD, |it| it.person),
            passport: passport_of(guest).cloned(),
            host: command.host.clone(),
            stay: StayId(work.counters.next_stay + stays.len() as u64),
            version: VersionNumber(1),
            place: command.place.clone(),
            from,
            until: command.until,
            late: is_late(from, command.arrived, told),
            withdrawn: false,
            provenance: work.provenance(),
            intake: work.intake(),
        });
    }
    Ok(Ok(Change::of_stays(stays)))
}

/// Refuses a passport whose birth date is in the future.
pub(crate) fn is_born(row: usize, guest: &StayGuest, today: CalendarDate) -> Result<(), Rejection> {
    if passport_of(guest)
        .is_some_and(|passport| passport.birth_date.is_some_and(|born| born > today))
    {
        let field = format!("guests[{row}].passport.birth_date");
        return Err(Rejection::DateInFuture { field });
    }
    Ok(())
}

const fn passport_of(guest: &StayGuest) -> Option<&Passport> {
    match guest {
        StayGuest::Pin(_) => None,
        StayGuest::Passport(passport) => Some(passport),
    }
}

pub(crate) fn amend(work: &Work<'_>, command: &AmendStay) -> Decided {
    let guest = match command.pin.map(|pin| work.person(&pin)).transpose()? {
        Some(None) => return Ok(Err(Rejection::PersonNotFound)),
        found => found.flatten(),
    };
    if let Err(rejection) = may_amend(work, command, guest.as_ref(), work.today())? {
        return Ok(Err(rejection));
    }
    let stay = on_record(work, guest.as_ref(), command.stay)?;
    let Some(stay) = stay.filter(|stay| !stay.withdrawn) else {
        return Ok(Err(Rejection::NotResident));
    };
    if command.until == Some(stay.until) && no_effect::is_refused(work) {
        return Ok(Err(Rejection::NothingToChange));
    }
    let until = command.until.unwrap_or(stay.until);
    let mut held = Held::on(work.today());
    is_short(&mut held, stay.from, until);
    if !held.broken.is_empty() {
        let rules = held.broken;
        return Ok(Err(Rejection::ResidenceRefused { rules }));
    }
    Ok(Ok(Change::of_stays(vec![ShortStay {
        version: VersionNumber(stay.version.0.saturating_add(1)),
        until,
        withdrawn: command.until.is_none(),
        provenance: work.provenance(),
        intake: None,
        ..stay
    }])))
}

/// What policy judges of a stay of which an office is told.
pub(crate) const fn told_of(place: &Place, day: CalendarDate) -> Resource<'_> {
    Resource::ShortStay {
        place,
        guest: None,
        day,
    }
}

/// Policy on the place of the stay, and on the guest as that record stands or stood. Whoever has nothing to do with either hears the same whether or not there is a stay.
pub(crate) fn may_amend(
    work: &Work<'_>,
    command: &AmendStay,
    guest: Option<&PersonVersion>,
    day: CalendarDate,
) -> Result<Result<(), Rejection>, ViewFault> {
    let stay = on_record(work, guest, command.stay)?;
    let place = stay.map(|stay| stay.place).unwrap_or_default();
    let allowed = work.allowed(&Resource::ShortStay {
        place: &place,
        guest: guest.map(|guest| guest.data.as_ref()),
        day,
    });
    Ok(allowed.map_err(|rejection| match rejection {
        Rejection::NotAllowed {
            denial: Denial::OutsideArea,
        } => Rejection::NotResident,
        other => other,
    }))
}

/// The newest version of a stay: the person's own, or one that another record of the same person has.
fn on_record(
    work: &Work<'_>,
    guest: Option<&PersonVersion>,
    stay: StayId,
) -> Result<Option<ShortStay>, ViewFault> {
    let Some(guest) = guest else {
        return work.view.short_stay(ShortStay::NO_RECORD, stay);
    };
    for person in guest.all_records() {
        if let Some(stay) = work.view.short_stay(person, stay)? {
            return Ok(Some(stay));
        }
    }
    Ok(None)
}

fn is_short(held: &mut Held, from: CalendarDate, until: CalendarDate) {
    held.to(Rule::EndsAfterBeginning, from <= until);
    let short = until.next() < from.days_later(STAY_DAYS);
    held.to(Rule::NoticeLength, short);
}

/// The office is told before 23:00 of the first day; of whoever comes later than that, before 8:00 of the next one (Art. 30(4)).
fn is_late(from: CalendarDate, arrived: Timestamp, told: Timestamp) -> bool {
    let midnight = from.midnight_in_viet_nam().get();
    let evening = midnight + 23 * HOUR_MS;
    let by = if arrived.get() < evening {
        evening
    } else {
        midnight + (24 + 8) * HOUR_MS
    };
    told.get() >= by
}
