//! The second reading of a form that is invalid as written: spaces, names for codes, lost zeros.

use banyan_domain::AreaCode;
use banyan_wire::{text, v1};

use super::{COLUMNS, Column, Form, FormFault, command};
use crate::values;

/// Normalises every cell and builds the command.
pub(super) fn command_of(mut form: Form) -> Result<v1::Command, Vec<FormFault>> {
    let mut faults = Vec::new();
    // In this order, a province is resolved before its district and ward.
    for column in COLUMNS {
        match normalise(&form, *column) {
            Ok(value) => *form.value_mut(*column) = value,
            Err(cause) => faults.push(FormFault::of(*column, cause)),
        }
    }
    let command = command::command_of(form);
    if faults.is_empty() {
        return command;
    }
    let mut others = command.err().unwrap_or_default();
    others.retain(|other| faults.iter().all(|fault| fault.column != other.column));
    faults.extend(others);
    Err(faults)
}

/// Refuses ambiguous dates, for a file that seems to put the month first.
pub(super) fn check_date_order(form: &Form) -> Result<(), Vec<FormFault>> {
    let cause =
        "is ambiguous, because other dates in the file have the month first: write yyyy-mm-dd";
    let faults: Vec<_> = COLUMNS
        .iter()
        .filter(|column| column.takes_date() && values::depends_on_order(form.get(**column)))
        .map(|column| FormFault::of(*column, cause))
        .collect();
    if faults.is_empty() {
        Ok(())
    } else {
        Err(faults)
    }
}

fn normalise(form: &Form, column: Column) -> Result<String, String> {
    let text = form.get(column).trim();
    if text.is_empty() {
        return Ok(String::new());
    }
    let unit = |width, levels_above| {
        let mut above = COLUMNS[..column.position()].iter().rev().take(levels_above);
        let parent = above.find_map(|column| AreaCode::parse(form.get(*column)).ok());
        values::unit(
            text,
            width,
            parent,
            values::date(form.get(Column::Issued)).ok(),
        )
    };
    let name = column.path().rsplit('.').next().unwrap_or_default();
    Ok(match name {
        "pin" => values::personal_number(text, 12)?,
        "cmnd" => values::personal_number(text, 9)?,
        "mobile" => values::personal_number(text, 10)?,
        "province" => unit(2, 0)?,
        "district" => unit(3, 1)?,
        "ward" => unit(5, 2)?,
        "nationalities" => text::countries(text).join(";"),
        _ => text::normalise(name, text)?,
    })
}
