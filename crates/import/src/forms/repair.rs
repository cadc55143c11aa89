//! The second reading of a form that is invalid as written: spaces, names for codes, lost zeros.

use std::sync::LazyLock;

use banyan_domain::values::FaultReason;
use banyan_wire::{text, v1};

use super::{COLUMNS, Column, Form, RowFault, command};
use crate::{reasons, values};

pub(super) const AMBIGUOUS: FaultReason = reasons::DATE_ORDER;

/// Normalises every cell and builds the command.
pub(super) fn command_of(mut form: Form) -> Result<v1::Command, Vec<RowFault>> {
    let mut faults = Vec::new();
    for column in COLUMNS {
        match normalise(&form, *column) {
            Ok(value) => *form.value_mut(*column) = value,
            Err(cause) => faults.push(RowFault::of(*column, cause)),
        }
    }
    let mut unresolved = Vec::new();
    for province in COLUMNS.iter().filter(|it| it.name().ends_with("_province")) {
        let texts = [0, 1, 2].map(|level| form.get(province.offset(level)));
        match lookup(&form, *province).codes(texts) {
            Ok(codes) => (0..)
                .zip(codes)
                .for_each(|(level, code)| form.set(province.offset(level), code)),
            Err((level, cause)) => {
                faults.push(RowFault::of(province.offset(level), cause.reason()));
                unresolved.extend((0..3).map(|level| province.offset(level).name()));
            }
        }
    }
    keep_relation_text(&mut form);
    let command = command::command_of(form);
    if faults.is_empty() {
        return command;
    }
    let mut others = command.err().unwrap_or_default();
    others.retain(|other| faults.iter().all(|fault| fault.column != other.column));
    others.retain(|other| !unresolved.contains(&other.column.as_str()));
    faults.extend(others);
    Err(faults)
}

/// Finds the addresses in which a conversion to a code page has replaced letters. In other
/// columns, such text is invalid anyway.
pub(super) fn lost_letters(form: &Form) -> impl Iterator<Item = RowFault> {
    static ADDRESSES: LazyLock<Vec<Column>> = LazyLock::new(|| {
        let columns = COLUMNS.iter().copied();
        columns
            .filter(|it| it.name().ends_with("_detail"))
            .collect()
    });
    let damaged = ADDRESSES
        .iter()
        .filter(move |it| values::has_lost_letters(form.get(**it)));
    damaged.map(|column| RowFault::of(*column, reasons::LOST_LETTERS))
}

/// How the names in the place that starts with this column are resolved.
pub(super) fn lookup(form: &Form, province: Column) -> values::Lookup {
    let past = [
        Column::BirthRegistrationProvince,
        Column::BirthProvince,
        Column::NativeProvince,
        Column::DeathProvince,
    ];
    values::Lookup {
        issued: values::date(form.get(Column::Issued)).ok(),
        is_past: past.contains(&province),
    }
}

/// A relation such as "con dâu" or "khác" is stored as `other`, with its words.
fn keep_relation_text(form: &mut Form) {
    let relation = form.get(Column::HouseholdRelation).to_owned();
    if form.get(Column::HouseholdRelationText).is_empty()
        && (banyan_wire::relation::other_words(&relation).is_some()
            || values::is_one_of(&relation, "khác"))
    {
        form.set(Column::HouseholdRelationText, relation);
    }
}

/// Refuses ambiguous dates, for a file that seems to put the month first.
pub(super) fn check_date_order(form: &Form) -> Result<(), Vec<RowFault>> {
    let faults: Vec<_> = COLUMNS
        .iter()
        .filter(|column| column.takes_date() && values::depends_on_order(form.get(**column)))
        .map(|column| RowFault::of(*column, AMBIGUOUS))
        .collect();
    if faults.is_empty() {
        Ok(())
    } else {
        Err(faults)
    }
}

fn normalise(form: &Form, column: Column) -> Result<String, FaultReason> {
    let text = form.get(column).trim();
    if text.is_empty() {
        return Ok(String::new());
    }
    let name = column.path().rsplit('.').next().unwrap_or_default();
    Ok(match name {
        "pin" => values::personal_number(text, 12)?,
        "cmnd" => values::personal_number(text, 9)?,
        "mobile" => values::personal_number(text, 10)?,
        "nationalities" => text::countries(text).join(";"),
        "ethnicity" => text::ETHNICITIES.code(text)?,
        "religion" => text::RELIGIONS.code(text)?,
        _ => text::normalise(name, text)?,
    })
}
