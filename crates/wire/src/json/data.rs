//! The items of a person's record, as JSON.

use crate::v1;
use schemars::JsonSchema;
use serde::Serialize;

use super::{date, full_name, word};

/// The items of the law; empty ones are left out.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct Data {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Name>,
    #[serde(skip_serializing_if = "Option::is_none")]
    birth_date: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    sex: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    birth_registration_place: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    native_place: Option<Place>,
    #[serde(skip_serializing_if = "String::is_empty")]
    ethnicity: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    religion: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    nationalities: Vec<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    marital_status: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    permanent_residence: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    temporary_residence: Option<Stay>,
    #[serde(skip_serializing_if = "Option::is_none")]
    temporary_absence: Option<Stay>,
    #[serde(skip_serializing_if = "Option::is_none")]
    current_residence: Option<Place>,
    #[serde(skip_serializing_if = "String::is_empty")]
    blood_group: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    father: Option<Related>,
    #[serde(skip_serializing_if = "Option::is_none")]
    mother: Option<Related>,
    #[serde(skip_serializing_if = "Option::is_none")]
    spouse: Option<Related>,
    #[serde(skip_serializing_if = "Option::is_none")]
    legal_representative: Option<Related>,
    #[serde(skip_serializing_if = "Option::is_none")]
    household: Option<Household>,
    #[serde(skip_serializing_if = "String::is_empty")]
    cmnd: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    other_name: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    birth_place: Option<Place>,
    #[serde(skip_serializing_if = "String::is_empty")]
    mobile: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    email: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Name {
    family: String,
    middle: String,
    given: String,
    full: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Place {
    #[serde(skip_serializing_if = "String::is_empty")]
    province: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    district: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    ward: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    detail: String,
    country: String,
}

#[derive(Debug, Serialize, JsonSchema)]
#[schemars(rename = "TemporaryStay")]
pub(super) struct Stay {
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<String>,
    #[serde(skip_serializing_if = "String::is_empty")]
    absence: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Related {
    #[serde(skip_serializing_if = "Option::is_none")]
    name: Option<Name>,
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    cmnd: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    nationality: String,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Household {
    #[serde(skip_serializing_if = "String::is_empty")]
    number: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    relation: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    relation_text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    head: Option<Related>,
    members: Vec<Related>,
}

impl Data {
    pub(super) fn of(data: &v1::PersonData) -> Self {
        let contact = data.contact.clone().unwrap_or_default();
        Self {
            name: data.name.as_ref().map(Name::of),
            birth_date: data.birth_date.as_ref().map(date),
            sex: word(data.sex().as_str_name(), "SEX_"),
            birth_registration_place: data.birth_registration_place.as_ref().map(Place::of),
            native_place: data.native_place.as_ref().map(Place::of),
            ethnicity: data.ethnicity.clone(),
            religion: data.religion.clone(),
            nationalities: data.nationalities.clone(),
            marital_status: word(data.marital_status().as_str_name(), "MARITAL_STATUS_"),
            permanent_residence: data.permanent_residence.as_ref().map(Place::of),
            temporary_residence: data.temporary_residence.as_ref().map(Stay::of),
            temporary_absence: data.temporary_absence.as_ref().map(Stay::of),
            current_residence: data.current_residence.as_ref().map(Place::of),
            blood_group: word(data.blood_group().as_str_name(), "BLOOD_GROUP_").to_uppercase(),
            father: data.father.as_ref().map(Related::of),
            mother: data.mother.as_ref().map(Related::of),
            spouse: data.spouse.as_ref().map(Related::of),
            legal_representative: data.legal_representative.as_ref().map(Related::of),
            household: data.household.as_ref().map(Household::of),
            cmnd: data.cmnd.clone(),
            other_name: data.other_name.clone(),
            birth_place: data.birth_place.as_ref().map(Place::of),
            mobile: contact.mobile,
            email: contact.email,
        }
    }
}

impl Name {
    pub(super) fn of(name: &v1::PersonName) -> Self {
        Self {
            family: name.family.clone(),
            middle: name.middle.clone(),
            given: name.given.clone(),
            full: full_name(name),
        }
    }
}

impl Place {
    pub(super) fn of(place: &v1::Place) -> Self {
        let country = if place.country.is_empty() {
            "VN"
        } else {
            &place.country
        };
        Self {
            province: place.province.clone(),
            district: place.district.clone(),
            ward: place.ward.clone(),
            detail: place.detail.clone(),
            country: country.to_owned(),
        }
    }
}

impl Stay {
    pub(super) fn of(stay: &v1::TemporaryStay) -> Self {
        Self {
            place: stay.place.as_ref().map(Place::of),
            from: stay.from.as_ref().map(date),
            until: stay.until.as_ref().map(date),
            absence: word(stay.absence().as_str_name(), "ABSENCE_CASE_"),
        }
    }
}

impl Related {
    pub(super) fn of(person: &v1::RelatedPerson) -> Self {
        Self {
            name: person.name.as_ref().map(Name::of),
            pin: person.pin.clone(),
            cmnd: person.cmnd.clone(),
            nationality: person.nationality.clone(),
        }
    }
}

impl Household {
    pub(super) fn of(household: &v1::Household) -> Self {
        Self {
            number: household.number.clone(),
            relation: word(household.relation().as_str_name(), "RELATION_"),
            relation_text: household.relation_text.clone(),
            head: household.head.as_ref().map(Related::of),
            members: household.members.iter().map(Related::of).collect(),
        }
    }
}
