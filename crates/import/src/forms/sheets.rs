//! Reads the header of each sheet that is imported.

use std::collections::VecDeque;
use std::io::BufRead;

use super::OpenError;
use super::heading::{self, Heading};
use crate::reasons;
use crate::table::Table;
use crate::values::{Font, same_words};

/// Tables that share a header, each positioned below it.
pub(super) struct Sheets<R> {
    pub(super) tables: VecDeque<Table<R>>,
    pub(super) names: Vec<String>,
    pub(super) notes: Vec<String>,
    pub(super) has_tall_header: bool,
}

pub(super) fn read<R: BufRead>(
    tables: Vec<Table<R>>,
    is_name: &dyn Fn(&str) -> bool,
    font: Option<Font>,
) -> Result<Sheets<R>, OpenError> {
    let mut sheets = Sheets {
        tables: VecDeque::new(),
        names: Vec::new(),
        notes: Vec::new(),
        has_tall_header: false,
    };
    let is_alone = tables.len() == 1;
    for mut table in tables {
        // Sheets are named by position, because a name can be personal data.
        let number = table.sheet.as_ref().map_or(1, |it| it.number);
        if let Some(count @ 1..) = table.sheet.as_ref().map(|it| it.skipped_sheets) {
            sheets
                .notes
                .push(reasons::fill(reasons::NOTE_HIDDEN_SHEETS, &[&count]));
        }
        let Heading {
            names,
            lines: (first, last),
        } = match heading::read(&mut table, is_name, font) {
            Err(OpenError::Malformed(cause)) if !is_alone => {
                return Err(OpenError::Malformed(reasons::fill(
                    reasons::IN_SHEET,
                    &[&number, &cause],
                )));
            }
            Err(OpenError::Empty) => continue,
            heading => heading?,
        };
        let known = names.iter().filter(|it| is_name(it));
        if !is_alone && known.count() < table.names_min {
            sheets
                .notes
                .push(reasons::fill(reasons::NOTE_SHEET, &[&number]));
            continue;
        }
        if sheets.tables.is_empty() {
            sheets.names = names;
        } else if names.len() != sheets.names.len()
            || !names
                .iter()
                .zip(&sheets.names)
                .all(|(one, other)| same_words(one, other))
        {
            return Err(OpenError::Malformed(reasons::fill(
                reasons::OTHER_COLUMNS,
                &[&number],
            )));
        }
        let base = table.line_base;
        if !is_alone {
            sheets
                .notes
                .push(reasons::fill(reasons::NOTE_LINE, &[&number, &(base + 1)]));
        }
        if first > 1 {
            sheets
                .notes
                .push(reasons::fill(reasons::NOTE_HEADER, &[&(base + first)]));
        }
        if last > first {
            sheets.has_tall_header = true;
            sheets.notes.push(reasons::fill(
                reasons::NOTE_HEADERS,
                &[&(base + first), &(base + last)],
            ));
        }
        sheets.tables.push_back(table);
    }
    Ok(sheets)
}
