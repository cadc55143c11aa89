//! The flat OSIA attributes of a person's record.

use std::sync::LazyLock;

use banyan_domain::sharing::directory::SharedField;
use banyan_domain::{FIELDS, FieldKind, PersonField, PersonName, Text};
use banyan_wire::person::{Entry, Slot, drop_empty, name_to_wire, slot};
use banyan_wire::{text::iso_date, v1};
use serde_json::{Map, Value};

use crate::error::{Error, Result};

pub(crate) type Attributes = Map<String, Value>;

/// The words of an enumeration, by number.
type Words = &'static [&'static str];
pub(crate) const LIFE_STATUSES: Words = &["", "ALIVE", "DEAD", "MISSING"];

const GENDERS: Words = &["", "M", "F", "U"];

/// The attribute that holds a field, or the prefix of those that hold its parts.
const fn name_of(field: PersonField) -> Option<&'static str> {
    use PersonField as F;
    Some(match field {
        F::Name => "fullName",
        F::BirthDate => "dateOfBirth",
        F::Sex => "gender",
        F::BirthRegistrationPlace => "birthRegistrationPlace",
        F::NativePlace => "nativePlace",
        F::Ethnicity => "ethnicity",
        F::Religion => "religion",
        F::Nationalities => "nationality",
        F::MaritalStatus => "maritalStatus",
        F::PermanentResidence => "permanentResidence",
        F::CurrentResidence => "currentResidence",
        F::BloodGroup => "bloodGroup",
        F::Father => "father",
        F::Mother => "mother",
        F::Spouse => "spouse",
        F::LegalRepresentative => "legalRepresentative",
        F::Cmnd => "cmnd",
        F::BirthPlace => "birthPlace",
        F::TemporaryResidence | F::TemporaryAbsence | F::Household | F::OtherName | F::Contact => {
            return None;
        }
    })
}

/// Each writable attribute and where it is stored. `fullName` precedes its parts.
static TABLE: LazyLock<Vec<(String, Entry)>> = LazyLock::new(|| {
    let mut table = Vec::new();
    for info in FIELDS {
        let Some(name) = name_of(info.field) else {
            continue;
        };
        let field = info.field;
        let mut add = |name: &str, part| table.push((name.to_owned(), Entry { field, part }));
        match info.kind {
            FieldKind::Name => {
                add(name, "");
                add("firstName", "given");
                add("middleName", "middle");
                add("lastName", "family");
            }
            FieldKind::Place => {
                for part in ["province", "district", "ward", "detail", "country"] {
                    add(&format!("{name}.{part}"), part);
                }
            }
            FieldKind::Relative => {
                add(&format!("{name}.fullName"), "name");
                add(&format!("{name}.uin"), "pin");
                add(&format!("{name}.cmnd"), "cmnd");
                add(&format!("{name}.nationality"), "nationality");
            }
            _ => add(name, ""),
        }
    }
    table
});

fn get(data: &mut v1::PersonData, entry: Entry) -> String {
    match entry.slot(data) {
        Slot::Choice(number, _) if entry.field == PersonField::Sex => word(*number, GENDERS),
        choice @ Slot::Choice(..) => choice.text().to_uppercase(),
        Slot::Countries(codes) => codes.join(","),
        other => other.text(),
    }
}

/// Stores a value in exactly the notation that [`get`] returns. An empty text clears it.
fn set(data: &mut v1::PersonData, entry: Entry, text: &str) -> Result<(), String> {
    match entry.slot(data) {
        Slot::Name(name) if text.is_empty() => *name = None,
        Slot::Name(name) => {
            *name = Some(name_to_wire(
                &PersonName::parse(text).map_err(|_| "is not a name")?,
            ));
        }
        Slot::Date(date) => *date = Some(parse_date(text)?),
        Slot::Choice(code, _) if entry.field == PersonField::Sex => *code = number(text, GENDERS)?,
        Slot::Choice(code, words) => {
            let mut known = vec![String::new()];
            known.extend(words.iter().map(|(word, _)| word.to_uppercase()));
            *code = number(text, &Vec::from_iter(known.iter().map(String::as_str)))?;
        }
        Slot::Code(it, _) | Slot::Number(it) | Slot::Text(it) | Slot::Country(it) => {
            text.clone_into(it);
        }
        Slot::Countries(codes) => *codes = text.split(',').map(String::from).collect(),
        other => other.set(text).map_err(|reason| reason.to_string())?,
    }
    Ok(())
}

fn word(number: i32, words: Words) -> String {
    words
        .get(number as usize)
        .copied()
        .unwrap_or_default()
        .into()
}

pub(crate) fn number(text: &str, words: &[&str]) -> Result<i32, String> {
    let found = (0..).zip(words).find(|(_, word)| **word == text);
    found
        .map(|it| it.0)
        .ok_or_else(|| format!("must be one of {}", words[1..].join(", ")))
}

pub(crate) fn parse_date(text: &str) -> Result<v1::Date, &'static str> {
    iso_date(text).ok_or("must be a date as YYYY-MM-DD, or a year")
}

/// What the equivalent spellings and encodings of a name have in common.
pub(crate) fn spelling(name: &str) -> String {
    PersonName::spelling(Text::<200>::new(name).as_ref().map_or(name, Text::as_str))
}

/// The field of the person's data that holds an attribute.
pub(crate) fn person_field(name: &str) -> Option<PersonField> {
    let found = TABLE.iter().find(|it| it.0 == name);
    found.map(|(_, entry)| entry.field)
}

/// The field by which a purpose covers an attribute. `uin` has none.
pub(crate) fn field(name: &str) -> Option<SharedField> {
    let found = person_field(name).and_then(|it| it.info().shared);
    found.or((name == "lifeStatus").then_some(SharedField::LifeStatus))
}

/// The names of all attributes that a field holds.
pub(crate) fn names() -> Vec<&'static str> {
    TABLE
        .iter()
        .map(|it| &*it.0)
        .chain(["lifeStatus"])
        .collect()
}

pub(crate) fn is_known(name: &str) -> bool {
    name == "uin" || field(name).is_some()
}

/// The attributes that have a value.
pub(crate) fn of(person: &v1::PersonVersion) -> Attributes {
    let mut data = person.shown_data().unwrap_or_default();
    let stored = TABLE
        .iter()
        .map(|(name, entry)| (name.as_str(), get(&mut data, *entry)));
    let all = stored.chain([
        ("uin", person.pin.clone()),
        ("lifeStatus", word(person.life_status, LIFE_STATUSES)),
    ]);
    all.filter(|it| !it.1.is_empty())
        .map(|(name, value)| (name.into(), value.into()))
        .collect()
}

/// An attribute's value, or an empty text.
pub(crate) fn text<'a>(attributes: &'a Attributes, name: &str) -> &'a str {
    attributes
        .get(name)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

pub(crate) fn require(attributes: &Attributes, names: &[&str]) -> Result<()> {
    let missing = names.iter().find(|name| text(attributes, name).is_empty());
    missing.map_or(Ok(()), |name| Err(Error::invalid(name, "must be given")))
}

pub(crate) fn unknown(name: &str) -> Error {
    let is_plain = name.len() <= 40
        && name
            .bytes()
            .all(|it| it.is_ascii_alphabetic() || b"._".contains(&it));
    Error::invalid(
        if is_plain { name } else { "attributes" },
        "unknown attribute name",
    )
}

/// Sets the given attributes and keeps the rest. `uin` and `lifeStatus` are not part of the data.
pub(crate) fn apply(mut data: v1::PersonData, attributes: &Attributes) -> Result<v1::PersonData> {
    if let Some((name, _)) = attributes
        .iter()
        .find(|(name, value)| !is_known(name) || !value.is_string())
    {
        return Err(if is_known(name) {
            Error::invalid(name, "must be a string")
        } else {
            unknown(name)
        });
    }
    let mut before = data.clone();
    for (name, entry) in TABLE.iter().filter(|it| attributes.contains_key(&it.0)) {
        let value = text(attributes, name);
        // An unchanged name keeps its division into parts.
        if get(&mut data, *entry) != value {
            set(&mut data, *entry, value).map_err(|rule| Error::invalid(name, rule))?;
        }
    }
    let full = text(attributes, "fullName");
    if !full.is_empty() && spelling(full) != spelling(&Slot::Name(&mut data.name).text()) {
        return Err(Error::invalid(
            "fullName",
            "differs from lastName, middleName and firstName",
        ));
    }
    for info in FIELDS {
        // Clearing a recorded relative's name and numbers removes the relative.
        if let Slot::Relative(Some(_)) = slot(&mut before, info.field)
            && let Slot::Relative(relative) = slot(&mut data, info.field)
        {
            relative.take_if(|it| it.name.is_none() && it.pin.is_empty() && it.cmnd.is_empty());
        }
    }
    drop_empty(&mut data);
    Ok(data)
}

/// Whether the attribute for this entry is present, even if it is empty.
pub(crate) fn states(attributes: &Attributes, entry: Entry) -> bool {
    let mut names = TABLE.iter().filter(|it| it.1 == entry);
    names.any(|(name, _)| attributes.contains_key(name))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    proptest! {
        #![proptest_config(ProptestConfig { cases: 2_000, rng_seed: RngSeed::Fixed(1), ..Default::default() })]
        #[test]
        fn an_attribute_is_refused_or_reads_back_in_its_own_field(
            row in 0..TABLE.len(),
            value in "Lê (Thị )?An|[MFAO]|MARRIED|19[0-9]{2}(-[01][0-9]-[0-3][0-9])?|[0-9]\\PC{0,9}",
        ) {
            let (name, expected) = (TABLE[row].0.as_str(), TABLE[row].1.field.info().shared);
            match apply(v1::PersonData::default(), &Attributes::from_iter([(name.into(), value.as_str().into())])) {
                Err(error) => prop_assert!(error.detail.message.starts_with(name)),
                Ok(data) => {
                    let read = of(&v1::PersonVersion { data: Some(data), ..Default::default() });
                    prop_assert_eq!(text(&read, name), value);
                    prop_assert!(read.keys().all(|it| field(it) == expected));
                }
            }
        }
    }
}
