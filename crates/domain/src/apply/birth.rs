//! Registration of a birth: the eight items, answered with a new number (Decree 137/2015/ND-CP Art. 14).

use std::sync::Arc;

use super::change::Change;
use super::work::{Decided, Work};
use super::{link, registration};
use crate::command::{Numbering, RegisterBirth};
use crate::persons::record::PersonData;
use crate::policy::Resource;
use crate::state::event::EventKind;
use crate::state::view::View;
use crate::values::contact::Contact;
use crate::values::date::BirthDate;
use crate::values::places::Place;

pub(super) fn decide<V: View>(work: &Work<'_, V>, command: &RegisterBirth) -> Decided {
    if let Err(rejection) = work.allowed(&Resource::BirthPlace(&command.birth_registration_place)) {
        return Ok(Err(rejection));
    }
    let data = Arc::new(record(command));
    let event = EventKind::BirthRegistered;
    let (mut child, mutations) = match registration::first(work, data, Numbering::Now, event, "")? {
        Ok(first) => first,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let parents = link::to_parents(work, command, &mut child)?;
    let mut change = Change::new(work, mutations, None, child, event);
    change.kin(work, parents);
    Ok(Ok(change))
}

/// The record that the eight items make, with the place of birth that the law has added. What they do not say stays unsaid: residence is registered by its own procedure.
pub(super) fn record(command: &RegisterBirth) -> PersonData {
    PersonData {
        name: command.name.clone(),
        birth_date: BirthDate::Full(command.birth_date),
        sex: command.sex,
        birth_registration_place: command.birth_registration_place.clone(),
        native_place: command.native_place.clone(),
        ethnicity: command.ethnicity,
        religion: None,
        nationalities: command.nationalities.clone(),
        marital_status: None,
        permanent_residence: Place::default(),
        temporary_residence: None,
        temporary_absence: None,
        current_residence: Place::default(),
        blood_group: None,
        father: command.father.clone(),
        mother: command.mother.clone(),
        spouse: None,
        legal_representative: command.legal_representative.clone(),
        household: None,
        cmnd: None,
        other_name: None,
        birth_place: command.birth_place.clone(),
        contact: Contact::default(),
    }
}
