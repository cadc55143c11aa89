//! Registration of a birth: the eight items, answered with a new number (Decree 137/2015/ND-CP Art. 14).

use std::sync::Arc;

use super::link;
use crate::engine::command::rejection::Rejection;
use crate::engine::command::{Numbering, RegisterBirth};
use crate::engine::event::EventKind;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::of_birth;
use crate::person::pin::{Contradiction, Pin};
use crate::person::record::PersonData;
use crate::person::rules::registration;
use crate::sharing::directory::DirectoryRule;
use crate::sharing::rules::directory;
use crate::values::date::BirthDate;

pub(crate) fn decide(work: &Work<'_>, command: &RegisterBirth, reserved: Option<Pin>) -> Decided {
    if let Err(rejection) = work.allowed(&of_birth(work.sent, &command.birth_registration_place)) {
        return Ok(Err(rejection));
    }
    if let Some(pin) = &reserved {
        if let Err(rejection) = directory::enabled(work) {
            return Ok(Err(rejection));
        }
        if !work.view.is_reserved(pin)? {
            let rule = DirectoryRule::NotReserved;
            return Ok(Err(Rejection::DirectoryRefused { rule }));
        }
        let place = &command.birth_registration_place;
        let elsewhere = pin.bucket().province().is_some() && !work.units.is_numbered_in(pin, place);
        let what = pin.contradicts(work.units, BirthDate::Full(command.birth_date), command.sex);
        if let Some(what) = what.or(elsewhere.then_some(Contradiction::PlaceCode)) {
            return Ok(Err(Rejection::PinContradictsRecord { what }));
        }
    }
    let number = reserved.map_or(Numbering::Now, Numbering::Issued);
    let data = Arc::new(record(command));
    let event = EventKind::BirthRegistered;
    let (mut child, mutations) = match registration::first(work, data, number, event, "")? {
        Ok(first) => first,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let parents = link::to_parents(work, command, &mut child)?;
    let mut change = Change::new(mutations, None, child, event);
    change.kin(parents);
    Ok(Ok(change))
}

/// The record of a newborn. Residence stays empty, because it has its own procedure.
pub(crate) fn record(command: &RegisterBirth) -> PersonData {
    PersonData {
        birth_registration_place: command.birth_registration_place.clone(),
        native_place: command.native_place.clone(),
        ethnicity: command.ethnicity,
        father: command.father.clone(),
        mother: command.mother.clone(),
        legal_representative: command.legal_representative.clone(),
        birth_place: command.birth_place.clone(),
        ..PersonData::new(
            command.name.clone(),
            BirthDate::Full(command.birth_date),
            command.sex,
            command.nationalities.clone(),
        )
    }
}
