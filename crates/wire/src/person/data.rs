//! The only code in this crate that names each of a person's fields.

use std::mem::take;

use banyan_domain::{
    BloodGroup, Cmnd, Contact, EmailAddress, Ethnicity, MaritalStatus, MobileNumber, PersonData,
    PersonField, Religion, Sex, Text,
};

use super::{
    Faults, Slot, birth_date_to_wire, household_to_wire, name_to_wire, nationalities_to_wire,
    place_to_wire, read_absence, read_birth_date, read_household, read_name, read_nationalities,
    read_place_or_none, read_related, read_stay, related_to_wire, stay_to_wire,
};
use crate::gather::Gather;
use crate::{text, v1};

/// Returns the member of `data` that holds a field.
pub fn slot(data: &mut v1::PersonData, field: PersonField) -> Slot<'_> {
    use PersonField as F;
    match field {
        F::Name => Slot::Name(&mut data.name),
        F::BirthDate => Slot::Date(&mut data.birth_date),
        F::Sex => Slot::Choice(&mut data.sex, &text::SEXES),
        F::BirthRegistrationPlace => Slot::Place(&mut data.birth_registration_place),
        F::NativePlace => Slot::Place(&mut data.native_place),
        F::Ethnicity => Slot::Code(&mut data.ethnicity, &text::ETHNICITIES),
        F::Religion => Slot::Code(&mut data.religion, &text::RELIGIONS),
        F::Nationalities => Slot::Countries(&mut data.nationalities),
        F::MaritalStatus => Slot::Choice(&mut data.marital_status, &text::MARITAL_STATUSES),
        F::PermanentResidence => Slot::Place(&mut data.permanent_residence),
        F::TemporaryResidence => Slot::Stay(&mut data.temporary_residence),
        F::TemporaryAbsence => Slot::Stay(&mut data.temporary_absence),
        F::CurrentResidence => Slot::Place(&mut data.current_residence),
        F::BloodGroup => Slot::Choice(&mut data.blood_group, &text::BLOOD_GROUPS),
        F::Father => Slot::Relative(&mut data.father),
        F::Mother => Slot::Relative(&mut data.mother),
        F::Spouse => Slot::Relative(&mut data.spouse),
        F::LegalRepresentative => Slot::Relative(&mut data.legal_representative),
        F::Household => Slot::Household(&mut data.household),
        F::Cmnd => Slot::Number(&mut data.cmnd),
        F::OtherName => Slot::Text(&mut data.other_name),
        F::BirthPlace => Slot::Place(&mut data.birth_place),
        F::Contact => Slot::Contact(&mut data.contact),
    }
}

/// The fields of kind place, for a caller that must borrow several at once.
pub fn places_mut(data: &mut v1::PersonData) -> Vec<(PersonField, &mut Option<v1::Place>)> {
    use PersonField as F;
    vec![
        (
            F::BirthRegistrationPlace,
            &mut data.birth_registration_place,
        ),
        (F::NativePlace, &mut data.native_place),
        (F::PermanentResidence, &mut data.permanent_residence),
        (F::CurrentResidence, &mut data.current_residence),
        (F::BirthPlace, &mut data.birth_place),
    ]
}

/// Moves the fields that a birth registration can state out of `data`.
pub fn take_birth(data: &mut v1::PersonData) -> v1::RegisterBirth {
    v1::RegisterBirth {
        pin: String::new(),
        name: take(&mut data.name),
        birth_date: take(&mut data.birth_date),
        sex: take(&mut data.sex),
        birth_registration_place: take(&mut data.birth_registration_place),
        birth_place: take(&mut data.birth_place),
        native_place: take(&mut data.native_place),
        ethnicity: take(&mut data.ethnicity),
        nationalities: take(&mut data.nationalities),
        father: take(&mut data.father),
        mother: take(&mut data.mother),
        legal_representative: take(&mut data.legal_representative),
    }
}

/// The fields of a birth registration: the inverse of [`take_birth`].
#[must_use]
pub fn birth_data(birth: v1::RegisterBirth) -> v1::PersonData {
    v1::PersonData {
        name: birth.name,
        birth_date: birth.birth_date,
        sex: birth.sex,
        birth_registration_place: birth.birth_registration_place,
        birth_place: birth.birth_place,
        native_place: birth.native_place,
        ethnicity: birth.ethnicity,
        nationalities: birth.nationalities,
        father: birth.father,
        mother: birth.mother,
        legal_representative: birth.legal_representative,
        ..Default::default()
    }
}

/// Converts a record's fields to protobuf.
#[must_use]
pub fn person_data_to_wire(data: &PersonData) -> v1::PersonData {
    v1::PersonData {
        name: Some(name_to_wire(&data.name)),
        birth_date: Some(birth_date_to_wire(data.birth_date)),
        sex: data.sex.code(),
        birth_registration_place: place_to_wire(&data.birth_registration_place),
        native_place: place_to_wire(&data.native_place),
        ethnicity: data.ethnicity.map(Ethnicity::text).unwrap_or_default(),
        religion: data.religion.map(Religion::text).unwrap_or_default(),
        nationalities: nationalities_to_wire(&data.nationalities),
        marital_status: data.marital_status.map_or(0, MaritalStatus::code),
        permanent_residence: place_to_wire(&data.permanent_residence),
        temporary_residence: data.temporary_residence.as_ref().map(stay_to_wire),
        temporary_absence: data.temporary_absence.as_ref().map(stay_to_wire),
        current_residence: place_to_wire(&data.current_residence),
        blood_group: data.blood_group.map_or(0, BloodGroup::code),
        father: data.father.as_ref().map(related_to_wire),
        mother: data.mother.as_ref().map(related_to_wire),
        spouse: data.spouse.as_ref().map(related_to_wire),
        legal_representative: data.legal_representative.as_ref().map(related_to_wire),
        household: data.household.as_ref().map(household_to_wire),
        cmnd: data
            .cmnd
            .as_ref()
            .map(|cmnd| cmnd.as_str().to_owned())
            .unwrap_or_default(),
        other_name: data
            .other_name
            .as_ref()
            .map(|name| name.as_str().to_owned())
            .unwrap_or_default(),
        birth_place: place_to_wire(&data.birth_place),
        contact: contact_to_wire(&data.contact),
    }
}

fn contact_to_wire(contact: &Contact) -> Option<v1::Contact> {
    if contact.is_empty() {
        return None;
    }
    let mobile = contact.mobile.as_ref().map(MobileNumber::as_str);
    let email = contact.email.as_ref().map(EmailAddress::as_str);
    Some(v1::Contact {
        mobile: mobile.unwrap_or_default().to_owned(),
        email: email.unwrap_or_default().to_owned(),
    })
}

pub(crate) fn read_person_data(data: &v1::PersonData) -> Result<PersonData, Faults> {
    let mut gather = Gather::default();
    let name = gather.required("name", data.name.as_ref(), read_name);
    let birth_date = gather.required("birth_date", data.birth_date.as_ref(), read_birth_date);
    let sex = gather.code("sex", data.sex, Sex::from_code);
    let birth_registration_place = read_place_or_none(
        &mut gather,
        "birth_registration_place",
        data.birth_registration_place.as_ref(),
    );
    let native_place = read_place_or_none(&mut gather, "native_place", data.native_place.as_ref());
    let ethnicity = gather.optional("ethnicity", &data.ethnicity, Ethnicity::new);
    let religion = gather.optional("religion", &data.religion, Religion::new);
    let nationalities = read_nationalities(&mut gather, &data.nationalities);
    let marital_status = gather.maybe_code(
        "marital_status",
        data.marital_status,
        MaritalStatus::from_code,
    );
    let permanent_residence = read_place_or_none(
        &mut gather,
        "permanent_residence",
        data.permanent_residence.as_ref(),
    );
    let temporary_residence = gather.maybe(
        "temporary_residence",
        data.temporary_residence.as_ref(),
        read_stay,
    );
    let temporary_absence = gather.maybe(
        "temporary_absence",
        data.temporary_absence.as_ref(),
        read_absence,
    );
    let current_residence = read_place_or_none(
        &mut gather,
        "current_residence",
        data.current_residence.as_ref(),
    );
    let blood_group = gather.maybe_code("blood_group", data.blood_group, BloodGroup::from_code);
    let father = gather.maybe("father", data.father.as_ref(), read_related);
    let mother = gather.maybe("mother", data.mother.as_ref(), read_related);
    let spouse = gather.maybe("spouse", data.spouse.as_ref(), read_related);
    let legal_representative = gather.maybe(
        "legal_representative",
        data.legal_representative.as_ref(),
        read_related,
    );
    let household = gather.maybe("household", data.household.as_ref(), read_household);
    let cmnd = gather.optional("cmnd", &data.cmnd, Cmnd::parse);
    let other_name = gather
        .value("other_name", Text::optional(&data.other_name))
        .flatten();
    let birth_place = read_place_or_none(&mut gather, "birth_place", data.birth_place.as_ref());
    let contact = gather.maybe("contact", data.contact.as_ref(), read_contact);
    let whole = move || {
        Some(PersonData {
            name: name?,
            birth_date: birth_date?,
            sex: sex?,
            birth_registration_place,
            native_place,
            ethnicity,
            religion,
            nationalities: nationalities?,
            marital_status,
            permanent_residence,
            temporary_residence,
            temporary_absence,
            current_residence,
            blood_group,
            father,
            mother,
            spouse,
            legal_representative,
            household,
            cmnd,
            other_name,
            birth_place,
            contact: contact.unwrap_or_default(),
        })
    };
    gather.finish(whole())
}

fn read_contact(contact: &v1::Contact) -> Result<Contact, Faults> {
    let mut gather = Gather::default();
    let mobile = gather.optional("mobile", &contact.mobile, MobileNumber::parse);
    let email = gather.optional("email", &contact.email, EmailAddress::parse);
    gather.finish(Some(Contact { mobile, email }))
}
