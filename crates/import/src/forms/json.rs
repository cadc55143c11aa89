//! One line of JSON Lines as a form.

use std::io::BufRead;

use crate::reasons;
use banyan_io::expansion;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::error::Category;

use super::{COLUMNS, Column, Form, Format, OpenFault, RowFault};
use crate::table::Table;

/// The members of an object, in order and with repetitions.
struct Parsed(Vec<(String, Member)>);

/// Refuses JSON of which no row could be read in this format.
pub(super) fn check_start<R: BufRead>(table: &Table<R>, format: Format) -> Result<(), OpenFault> {
    let mut signs = table.ahead().iter().filter(|it| it.is_ascii_graphic());
    match (signs.next(), signs.next(), format) {
        (Some(b'['), Some(b'{'), _) => Err(OpenFault::Malformed(reasons::JSON_ARRAY)),
        (Some(b'{'), Some(b'"'), Format::Csv) => Err(OpenFault::Malformed(reasons::JSON_AS_TABLE)),
        _ => Ok(()),
    }
}

/// Reads one object. A syntax error is one fault of the row; otherwise every member's fault is gathered.
pub(super) fn form_of(line: &str) -> Result<Form, Vec<RowFault>> {
    let mut form = Form::new();
    let position = |name: &str| Column::of_name(name).map(Column::position);
    for (column, cell) in COLUMNS.iter().zip(cells_of(line, COLUMNS.len(), position)?) {
        *form.value_mut(*column) = cell;
    }
    Ok(form)
}

/// Reads one object as a row of `width` cells.
pub(super) fn cells_of(
    line: &str,
    width: usize,
    position: impl Fn(&str) -> Option<usize>,
) -> Result<Vec<String>, Vec<RowFault>> {
    let (mut cells, mut seen) = (vec![String::new(); width], vec![false; width]);
    let mut faults = Vec::new();
    for (name, member) in members(line)? {
        let Some(at) = position(&name) else {
            faults.push(RowFault::of_row(reasons::JSON_UNKNOWN));
            continue;
        };
        let fault = |reason| RowFault::named(&name, reason);
        if std::mem::replace(&mut seen[at], true) {
            faults.push(fault(reasons::JSON_TWICE));
        }
        match member {
            Member::Text(text) => cells[at] = text,
            Member::Other => faults.push(fault(reasons::JSON_STRING)),
        }
    }
    if faults.is_empty() {
        Ok(cells)
    } else {
        Err(faults)
    }
}

fn members(line: &str) -> Result<Vec<(String, Member)>, Vec<RowFault>> {
    expansion::check_json(line.as_bytes(), expansion::JSON_BYTES_MAX)
        .map_err(|cause| vec![RowFault::of_row(cause.to_string())])?;
    match serde_json::from_str::<Parsed>(line) {
        Ok(parsed) => Ok(parsed.0),
        Err(error) => {
            // The library's own text may quote the value, which is personal data.
            let message = match error.classify() {
                Category::Eof => reasons::JSON_END.with(&[&error.column()]),
                Category::Data => reasons::JSON_OBJECT,
                Category::Syntax | Category::Io => reasons::JSON_SYNTAX.with(&[&error.column()]),
            };
            Err(vec![RowFault::of_row(message)])
        }
    }
}

impl<'de> Deserialize<'de> for Parsed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor)
    }
}

struct ObjectVisitor;

impl<'de> Visitor<'de> for ObjectVisitor {
    type Value = Parsed;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Parsed, A::Error> {
        let mut members = Vec::new();
        while let Some(member) = map.next_entry()? {
            members.push(member);
        }
        Ok(Parsed(members))
    }
}

/// A member's value: text, a null that counts as empty, or something else.
enum Member {
    Text(String),
    Other,
}

impl<'de> Deserialize<'de> for Member {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(match serde_json::Value::deserialize(deserializer)? {
            serde_json::Value::String(text) => Self::Text(text),
            serde_json::Value::Null => Self::Text(String::new()),
            _ => Self::Other,
        })
    }
}
