//! From a form to the `RegisterPerson` command that it asks for, and from a command's field back to the column.

use std::sync::LazyLock;

use banyan_domain::FIELDS;
use banyan_domain::values::FaultReason;
use banyan_wire::person::{Slot, slot};
use banyan_wire::{text, v1};
use v1::command::Kind;

use super::{COLUMNS, Column, Form, RowFault};
use crate::reasons;
use crate::values::{self, DEATH_KINDS, RELATIONS};

/// The command that a form asks for: registration from a collected form (DC01).
///
/// # Errors
/// Every fault of the form at once: values that cannot be read, and values that break a rule of the registry.
pub fn command_of(mut form: Form) -> Result<v1::Command, Vec<RowFault>> {
    let mut faults = Vec::new();
    let command = assemble(&mut form, &mut faults);
    let unread = faults.len();
    if let Err(found) = banyan_wire::command::command_from_wire(&command) {
        for fault in found {
            let column =
                column_of(&fault.field).map_or(fault.field, |column| column.name().to_owned());
            // A value that could not be read is missing from the command: one fault for it is enough.
            if !faults[..unread].iter().any(|known| known.column == column) {
                faults.push(RowFault::named(column, fault.reason));
            }
        }
    }
    if faults.is_empty() {
        Ok(command)
    } else {
        Err(faults)
    }
}

/// The column that fills a field of a command, as the registry names the field in a fault.
///
/// `data.birth_date.month`, `register_person.data.birth_date` and `data.birth_date` all give `birth_date`.
#[must_use]
pub fn column_of(path: &str) -> Option<Column> {
    let path = path.strip_prefix("command.").unwrap_or(path);
    let path = path.strip_prefix("register_person.").unwrap_or(path);
    let fits = |column: &&Column| {
        path.strip_prefix(column.path())
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('.') || rest.starts_with('['))
    };
    if let Some(found) = COLUMNS
        .iter()
        .filter(fits)
        .max_by_key(|column| column.path().len())
    {
        return Some(*found);
    }
    // A fault of a whole group (`data.name`, `data.permanent_residence`): its first column.
    COLUMNS
        .iter()
        .find(|column| {
            column
                .path()
                .strip_prefix(path)
                .is_some_and(|rest| rest.starts_with('.'))
        })
        .copied()
}

fn assemble(form: &mut Form, faults: &mut Vec<RowFault>) -> v1::Command {
    let document = v1::SourceDocument {
        kind: v1::DocumentKind::CollectionForm.into(),
        number: form.take(Column::FormNumber),
        issued: date(form, Column::Issued, faults),
    };
    let office = form.take(Column::Office);
    let death = death(form, faults);
    let registration = v1::RegisterPerson {
        pin: form.take(Column::Pin),
        death,
        data: Some(data(form, faults)),
        pin_later: false,
        row: None,
        assumed: Vec::new(),
    };
    v1::Command {
        office,
        legal_basis: v1::LegalBasis::Collection.into(),
        document: Some(document),
        kind: Some(Kind::RegisterPerson(Box::new(registration))),
    }
}

/// The first column of each row of [`FIELDS`].
static FIRST_COLUMNS: LazyLock<Vec<Column>> = LazyLock::new(|| {
    let first = |name| column_of(&format!("data.{name}")).expect("every field has a column");
    FIELDS.iter().map(|info| first(info.name)).collect()
});

/// Takes text as written. [`super::repair`] normalises it if that gives an invalid command.
fn data(form: &mut Form, faults: &mut Vec<RowFault>) -> v1::PersonData {
    let mut data = v1::PersonData::default();
    for (info, &first) in FIELDS.iter().zip(&*FIRST_COLUMNS) {
        match slot(&mut data, info.field) {
            Slot::Name(it) => *it = name(form, first),
            Slot::Date(it) => *it = date(form, first, faults),
            Slot::Choice(it, words) => *it = word(form, first, words, faults),
            Slot::Code(it, _) | Slot::Number(it) | Slot::Text(it) | Slot::Country(it) => {
                *it = form.take(first);
            }
            Slot::Countries(it) => *it = countries(form, first),
            Slot::Place(it) => *it = place(form, first),
            Slot::Stay(it) => *it = stay(form, first, faults),
            Slot::Relative(it) => *it = related(form, first),
            Slot::Household(it) => *it = household(form, faults),
            Slot::Contact(it) => *it = contact(form),
        }
    }
    data
}

fn contact(form: &mut Form) -> Option<v1::Contact> {
    let contact = v1::Contact {
        mobile: form.take(Column::Mobile),
        email: form.take(Column::Email),
    };
    (contact != v1::Contact::default()).then_some(contact)
}

/// Parses a cell unless it is empty, and records any fault.
fn parsed<T, E: Into<FaultReason>>(
    form: &Form,
    column: Column,
    faults: &mut Vec<RowFault>,
    parse: impl Fn(&str) -> Result<T, E>,
) -> Option<T> {
    let value = Some(form.get(column).trim()).filter(|value| !value.is_empty())?;
    parse(value)
        .map_err(|cause| faults.push(RowFault::of(column, cause)))
        .ok()
}

/// The protocol number of a word; zero (unspecified) for an empty cell.
fn word(form: &Form, column: Column, words: &[(&str, i32)], faults: &mut Vec<RowFault>) -> i32 {
    parsed(form, column, faults, |text| text::word(text, words)).unwrap_or(0)
}

fn date(form: &Form, column: Column, faults: &mut Vec<RowFault>) -> Option<v1::Date> {
    parsed(form, column, faults, text::date)
}

/// [`values::date`] without the cause of a failure.
#[must_use]
pub fn parse_date(value: &str) -> Option<v1::Date> {
    values::date(value).ok()
}

fn name(form: &mut Form, family: Column) -> Option<v1::PersonName> {
    let name = v1::PersonName {
        family: form.take(family),
        middle: form.take(family.offset(1)),
        given: form.take(family.offset(2)),
    };
    let empty = name.family.is_empty() && name.middle.is_empty() && name.given.is_empty();
    (!empty).then_some(name)
}

fn place(form: &mut Form, province: Column) -> Option<v1::Place> {
    let place = v1::Place {
        province: form.take(province),
        district: form.take(province.offset(1)),
        ward: form.take(province.offset(2)),
        detail: form.take(province.offset(3)),
        country: form.take(province.offset(4)),
    };
    let parts = [
        &place.province,
        &place.district,
        &place.ward,
        &place.detail,
        &place.country,
    ];
    let empty = parts.iter().all(|part| part.is_empty());
    (!empty).then_some(place)
}

fn stay(
    form: &mut Form,
    province: Column,
    faults: &mut Vec<RowFault>,
) -> Option<v1::TemporaryStay> {
    let stay = v1::TemporaryStay {
        from: date(form, province.offset(5), faults),
        until: date(form, province.offset(6), faults),
        place: place(form, province),
        ..Default::default()
    };
    let empty = stay.place.is_none() && stay.from.is_none() && stay.until.is_none();
    (!empty).then_some(stay)
}

fn related(form: &mut Form, family: Column) -> Option<v1::RelatedPerson> {
    let person = v1::RelatedPerson {
        name: name(form, family),
        pin: form.take(family.offset(3)),
        cmnd: form.take(family.offset(4)),
        nationality: form.take(family.offset(5)),
    };
    let empty = person.name.is_none()
        && person.pin.is_empty()
        && person.cmnd.is_empty()
        && person.nationality.is_empty();
    (!empty).then_some(person)
}

/// Country codes separated by semicolons.
fn countries(form: &Form, column: Column) -> Vec<String> {
    form.get(column)
        .split(';')
        .map(str::trim)
        .filter(|code| !code.is_empty())
        .map(str::to_owned)
        .collect()
}

fn household(form: &mut Form, faults: &mut Vec<RowFault>) -> Option<v1::Household> {
    let household = v1::Household {
        number: form.take(Column::HouseholdNumber),
        relation: word(form, Column::HouseholdRelation, &RELATIONS, faults),
        relation_text: form.take(Column::HouseholdRelationText),
        head: related(form, Column::HeadFamilyName),
        members: members(form, faults),
    };
    let empty = household.number.is_empty()
        && household.relation == 0
        && household.relation_text.is_empty()
        && household.head.is_none()
        && household.members.is_empty();
    (!empty).then_some(household)
}

/// Members of the household, separated by semicolons; each is `family|middle|given|pin|cmnd|nationality`.
fn members(form: &Form, faults: &mut Vec<RowFault>) -> Vec<v1::RelatedPerson> {
    let mut members = Vec::new();
    for entry in form
        .get(Column::HouseholdMembers)
        .split(';')
        .filter(|entry| !entry.trim().is_empty())
    {
        let parts: Vec<&str> = entry.split('|').map(str::trim).collect();
        let [family, middle, given, pin, cmnd, nationality] = parts.as_slice() else {
            let message = reasons::MEMBERS;
            faults.push(RowFault::of(Column::HouseholdMembers, message));
            return Vec::new();
        };
        members.push(v1::RelatedPerson {
            name: Some(v1::PersonName {
                family: (*family).to_owned(),
                middle: (*middle).to_owned(),
                given: (*given).to_owned(),
            }),
            pin: (*pin).to_owned(),
            cmnd: (*cmnd).to_owned(),
            nationality: (*nationality).to_owned(),
        });
    }
    members
}

fn death(form: &mut Form, faults: &mut Vec<RowFault>) -> Option<v1::Death> {
    let death = v1::Death {
        kind: word(form, Column::DeathKind, &DEATH_KINDS, faults),
        date: date(form, Column::DeathDate, faults),
        place: place(form, Column::DeathProvince),
    };
    let empty = death.kind == 0 && death.date.is_none() && death.place.is_none();
    (!empty).then_some(death)
}
