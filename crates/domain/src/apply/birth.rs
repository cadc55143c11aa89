//! Registration of a birth: the eight items, answered with a new number (Decree 137/2015/ND-CP Art. 14).

use std::sync::Arc;

use super::change::Change;
use super::work::{Decided, Work};
use super::{link, registration};
use crate::command::{Numbering, RegisterBirth};
use crate::persons::record::PersonData;
use crate::policy::of_birth;
use crate::state::event::EventKind;
use crate::state::view::View;
use crate::values::date::BirthDate;

pub(super) fn decide<V: View>(work: &Work<'_, V>, command: &RegisterBirth) -> Decided {
    if let Err(rejection) = work.allowed(&of_birth(work.sent, &command.birth_registration_place)) {
        return Ok(Err(rejection));
    }
    let data = Arc::new(record(command));
    let event = EventKind::BirthRegistered;
    let (mut child, mutations) = match registration::first(work, data, Numbering::Now, event, "")? {
        Ok(first) => first,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let parents = link::to_parents(work, command, &mut child)?;
    let mut change = Change::new(mutations, None, child, event);
    change.kin(parents);
    Ok(Ok(change))
}

/// The record of a newborn. Residence stays empty, because it has its own procedure.
pub(super) fn record(command: &RegisterBirth) -> PersonData {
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
