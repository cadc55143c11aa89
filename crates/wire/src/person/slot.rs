//! Reads and writes the fields of a [`v1::PersonData`] by their row in [`FIELDS`].

use std::mem::swap;

use banyan_domain::values::{FaultReason, reasons};
use banyan_domain::{FIELDS, FieldInfo, FieldKind, PersonField};

use super::slot;
use crate::json::{date, full_name};
use crate::text::{self, CodeList};
use crate::v1;

/// A field or a part of one, with the list that gives its values their meaning.
#[expect(missing_docs, reason = "FieldKind documents the kinds")]
pub enum Slot<'a> {
    Name(&'a mut Option<v1::PersonName>),
    Date(&'a mut Option<v1::Date>),
    Choice(&'a mut i32, &'static [(&'static str, i32)]),
    Code(&'a mut String, &'static CodeList),
    Number(&'a mut String),
    Text(&'a mut String),
    /// A relative's nationality.
    Country(&'a mut String),
    Countries(&'a mut Vec<String>),
    Place(&'a mut Option<v1::Place>),
    Stay(&'a mut Option<v1::TemporaryStay>),
    Relative(&'a mut Option<v1::RelatedPerson>),
    Household(&'a mut Option<v1::Household>),
    Contact(&'a mut Option<v1::Contact>),
}

impl Slot<'_> {
    /// Formats a single value. A field that has parts, such as a place, gives an empty string.
    #[must_use]
    pub fn text(&self) -> String {
        match self {
            Self::Name(name) => name.as_ref().map(full_name).unwrap_or_default(),
            Self::Date(day) => day.as_ref().map(date).unwrap_or_default(),
            Self::Choice(number, words) => {
                let found = words.iter().find(|(_, known)| known == *number);
                found.map_or("", |(word, _)| word).to_owned()
            }
            Self::Code(text, _) | Self::Number(text) | Self::Text(text) | Self::Country(text) => {
                String::clone(text)
            }
            Self::Countries(codes) => codes.join(", "),
            _ => String::new(),
        }
    }

    /// Parses typed text into the slot. An empty text clears a field that is stored as text.
    ///
    /// # Errors
    /// The cause, without the text. A code is stored as typed, so that validation refuses it too.
    pub fn set(self, typed: &str) -> Result<(), FaultReason> {
        match self {
            Self::Name(name) => *name = Some(text::name(typed)?),
            Self::Date(day) => *day = Some(text::date(typed)?),
            Self::Choice(number, words) => *number = text::word(typed, words)?,
            Self::Code(code, list) => {
                typed.clone_into(code);
                if !typed.is_empty() {
                    *code = list.code(typed)?;
                }
            }
            Self::Number(number) => *number = text::compact(typed),
            Self::Text(text) => typed.clone_into(text),
            Self::Country(code) => *code = text::country(typed),
            Self::Countries(codes) => *codes = text::countries(typed),
            Self::Place(place) => *place = Some(text::place(typed)?),
            Self::Stay(_) | Self::Relative(_) | Self::Household(_) | Self::Contact(_) => {
                return Err(reasons::NOT_ONE_VALUE);
            }
        }
        Ok(())
    }

    /// Returns the part at this protobuf path, creating the field if it is absent. Returns the
    /// slot itself if it has no such part.
    fn part(self, part: &str) -> Self {
        match (self, part) {
            (Self::Name(it), "family") => Self::Text(&mut it.get_or_insert_default().family),
            (Self::Name(it), "middle") => Self::Text(&mut it.get_or_insert_default().middle),
            (Self::Name(it), "given") => Self::Text(&mut it.get_or_insert_default().given),
            (Self::Place(it), "province") => Self::Text(&mut it.get_or_insert_default().province),
            (Self::Place(it), "district") => Self::Text(&mut it.get_or_insert_default().district),
            (Self::Place(it), "ward") => Self::Text(&mut it.get_or_insert_default().ward),
            (Self::Place(it), "detail") => Self::Text(&mut it.get_or_insert_default().detail),
            (Self::Place(it), "country") => Self::Text(&mut it.get_or_insert_default().country),
            (Self::Relative(it), "name") => Self::Name(&mut it.get_or_insert_default().name),
            (Self::Relative(it), "pin") => Self::Number(&mut it.get_or_insert_default().pin),
            (Self::Relative(it), "cmnd") => Self::Number(&mut it.get_or_insert_default().cmnd),
            (Self::Relative(it), "nationality") => {
                Self::Country(&mut it.get_or_insert_default().nationality)
            }
            (Self::Household(it), "head.name") => {
                Self::Relative(&mut it.get_or_insert_default().head).part("name")
            }
            (Self::Household(it), "head.pin") => {
                Self::Relative(&mut it.get_or_insert_default().head).part("pin")
            }
            (Self::Household(it), "number") => Self::Text(&mut it.get_or_insert_default().number),
            (Self::Contact(it), "mobile") => Self::Text(&mut it.get_or_insert_default().mobile),
            (Self::Contact(it), "email") => Self::Text(&mut it.get_or_insert_default().email),
            (whole, _) => whole,
        }
    }
}

/// One value that a user enters: a field, or one part of a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Entry {
    /// The field.
    pub field: PersonField,
    /// The protobuf path of the part, or empty for the whole field.
    pub part: &'static str,
}

impl Entry {
    /// The entries that a correction offers for a field. Stays have none, because they have their
    /// own commands. The relation to the head is corrected by `CorrectPerson.relation`.
    pub fn of(info: &FieldInfo) -> impl Iterator<Item = Self> + use<> {
        let parts: &[&str] = match info.kind {
            FieldKind::Relative => &["name", "pin", "cmnd", "nationality"],
            FieldKind::Contact => &["mobile", "email"],
            FieldKind::Household => &["head.name", "head.pin", "number"],
            FieldKind::Stay => &[],
            _ => &[""],
        };
        let field = info.field;
        parts.iter().map(move |part| Self { field, part })
    }

    /// The entries of every field.
    pub fn all() -> impl Iterator<Item = Self> {
        FIELDS.iter().flat_map(Self::of)
    }

    /// Whether a birth form offers the entry.
    #[must_use]
    pub fn is_at_birth(self) -> bool {
        self.field.info().at_birth && self.part != "cmnd"
    }

    /// The name of the part, or of the field if it is whole.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self.part {
            "" => self.field.info().name,
            part => part,
        }
    }

    /// The dotted path within `PersonData`, such as `father.pin`.
    #[must_use]
    pub fn path(self) -> String {
        match self.part {
            "" => self.name().to_owned(),
            part => format!("{}.{part}", self.field.info().name),
        }
    }

    /// The entry's place in `data`. This creates the field of a part; see [`drop_empty`].
    pub fn slot(self, data: &mut v1::PersonData) -> Slot<'_> {
        slot(data, self.field).part(self.part)
    }

    /// Applies [`text::birth_default`] to every entry that was not given, except for the parts of
    /// absent relatives.
    pub fn fill_birth_defaults(data: &mut v1::PersonData, is_given: impl Fn(Self) -> bool) {
        for entry in Self::all().filter(|entry| entry.is_at_birth() && !is_given(*entry)) {
            let is_absent = matches!(slot(data, entry.field), Slot::Relative(None));
            if let Some(default) = text::birth_default(entry.name()).filter(|_| !is_absent) {
                entry.slot(data).set(default).expect("defaults are valid");
            }
        }
    }
}

/// Removes fields whose parts are all empty.
pub fn drop_empty(data: &mut v1::PersonData) {
    fn prune<T: Default + PartialEq>(value: &mut Option<T>) {
        value.take_if(|it| *it == T::default());
    }
    for info in FIELDS {
        match slot(data, info.field) {
            Slot::Name(it) => prune(it),
            Slot::Place(it) => prune(it),
            Slot::Relative(it) => prune(it),
            Slot::Contact(it) => prune(it),
            Slot::Household(it) => {
                if let Some(household) = it.as_mut() {
                    prune(&mut household.head);
                }
                prune(it);
            }
            _ => {}
        }
    }
}

/// Returns only the selected fields. Starting from an empty record withholds all others.
#[must_use]
pub fn select(mut data: v1::PersonData, keep: impl Fn(&FieldInfo) -> bool) -> v1::PersonData {
    let mut kept = v1::PersonData::default();
    for info in FIELDS.iter().filter(|info| keep(info)) {
        match (slot(&mut data, info.field), slot(&mut kept, info.field)) {
            (Slot::Name(from), Slot::Name(to)) => swap(from, to),
            (Slot::Date(from), Slot::Date(to)) => swap(from, to),
            (Slot::Choice(from, _), Slot::Choice(to, _)) => swap(from, to),
            (Slot::Code(from, _), Slot::Code(to, _))
            | (Slot::Number(from), Slot::Number(to))
            | (Slot::Text(from), Slot::Text(to))
            | (Slot::Country(from), Slot::Country(to)) => swap(from, to),
            (Slot::Countries(from), Slot::Countries(to)) => swap(from, to),
            (Slot::Place(from), Slot::Place(to)) => swap(from, to),
            (Slot::Stay(from), Slot::Stay(to)) => swap(from, to),
            (Slot::Relative(from), Slot::Relative(to)) => swap(from, to),
            (Slot::Household(from), Slot::Household(to)) => swap(from, to),
            (Slot::Contact(from), Slot::Contact(to)) => swap(from, to),
            _ => unreachable!("a field has one kind"),
        }
    }
    kept
}
