//! A person's fields as JSON.

use std::borrow::Cow;

use banyan_domain::{FIELDS, FieldKind};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};

use super::{date, full_name, word};
use crate::person::{Entry, Slot, slot};
use crate::v1;

/// An object with a member for each field that has a value. Contact details are flattened.
#[derive(Default)]
pub(super) struct Data(Vec<(&'static str, Member)>);

#[derive(Serialize)]
#[serde(untagged)]
enum Member {
    Text(String),
    List(Vec<String>),
    Name(Name),
    Place(Place),
    Stay(Box<Stay>),
    Related(Related),
    Household(Box<Household>),
}

impl Data {
    pub(super) fn of(data: &v1::PersonData) -> Self {
        let (mut data, mut members) = (data.clone(), Vec::new());
        let text = |slot: Slot<'_>| {
            Some(slot.text())
                .filter(|it| !it.is_empty())
                .map(Member::Text)
        };
        for info in FIELDS {
            let member = match slot(&mut data, info.field) {
                Slot::Name(it) => it.as_ref().map(Name::of).map(Member::Name),
                Slot::Countries(it) => (!it.is_empty()).then(|| Member::List(it.clone())),
                Slot::Place(it) => it.as_ref().map(Place::of).map(Member::Place),
                Slot::Stay(it) => it
                    .as_ref()
                    .map(|stay| Member::Stay(Box::new(Stay::of(stay)))),
                Slot::Relative(it) => it.as_ref().map(Related::of).map(Member::Related),
                Slot::Household(it) => {
                    let household = it.as_ref().map(Household::of);
                    household.map(|it| Member::Household(Box::new(it)))
                }
                Slot::Contact(_) => {
                    let parts = Entry::of(info);
                    members
                        .extend(parts.filter_map(|it| Some((it.part, text(it.slot(&mut data))?))));
                    None
                }
                single => text(single),
            };
            members.extend(member.map(|member| (info.name, member)));
        }
        Self(members)
    }
}

impl std::fmt::Debug for Data {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Data(redacted)")
    }
}

impl Serialize for Data {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.0.iter().map(|(name, member)| (name, member)))
    }
}

impl JsonSchema for Data {
    fn schema_name() -> Cow<'static, str> {
        "Data".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut properties = std::collections::BTreeMap::new();
        for info in FIELDS {
            let schema = match info.kind {
                FieldKind::Name => generator.subschema_for::<Option<Name>>(),
                FieldKind::Date => generator.subschema_for::<Option<String>>(),
                FieldKind::Countries => generator.subschema_for::<Vec<String>>(),
                FieldKind::Place => generator.subschema_for::<Option<Place>>(),
                FieldKind::Stay => generator.subschema_for::<Option<Stay>>(),
                FieldKind::Relative => generator.subschema_for::<Option<Related>>(),
                FieldKind::Household => generator.subschema_for::<Option<Household>>(),
                _ => generator.subschema_for::<String>(),
            };
            if info.kind == FieldKind::Contact {
                properties.extend(Entry::of(info).map(|entry| (entry.part, schema.clone())));
            } else {
                properties.insert(info.name, schema);
            }
        }
        json_schema!({
            "description": "The items of the law; empty ones are left out.",
            "type": "object",
            "properties": properties,
        })
    }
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
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
    /// The temporary residences before this one, oldest first. Only offices see them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    earlier: Vec<EarlierStay>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct EarlierStay {
    #[serde(skip_serializing_if = "Option::is_none")]
    place: Option<Place>,
    #[serde(skip_serializing_if = "Option::is_none")]
    from: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    until: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
}

/// Who lodges a temporary resident or a guest, as stated.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "StayHost")]
pub(super) struct Host {
    name: String,
    #[serde(skip_serializing_if = "String::is_empty")]
    pin: String,
}

impl Host {
    pub(super) fn of(host: &v1::StayHost) -> Self {
        Self {
            name: host.name.clone(),
            pin: host.pin.clone(),
        }
    }
}

impl std::fmt::Debug for Host {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Host(redacted)")
    }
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
        let earlier = stay.earlier.iter().map(Self::of).map(|term| EarlierStay {
            place: term.place,
            from: term.from,
            until: term.until,
            host: term.host,
        });
        Self {
            place: stay.place.as_ref().map(Place::of),
            from: stay.from.as_ref().map(date),
            until: stay.until.as_ref().map(date),
            absence: word(stay.absence().as_str_name(), "ABSENCE_CASE_"),
            host: stay.host.as_ref().map(Host::of),
            earlier: earlier.collect(),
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
