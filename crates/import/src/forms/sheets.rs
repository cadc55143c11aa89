//! Reads the header of each sheet that is imported.

use std::collections::VecDeque;
use std::io::BufRead;

use banyan_domain::values::FaultReason;

use super::heading::{self, Heading, is_numbering};
use super::names::Target;
use super::{OpenFault, sections};
use crate::reasons;
use crate::table::Table;
use crate::values::{Font, same_words};

/// Tables that share a header, each positioned below it.
pub(super) struct Sheets<R> {
    pub(super) tables: VecDeque<Table<R>>,
    pub(super) names: Vec<String>,
    pub(super) notes: Vec<FaultReason>,
    pub(super) has_tall_header: bool,
}

pub(super) fn read<R: BufRead>(
    tables: Vec<Table<R>>,
    is_name: &dyn Fn(&str) -> bool,
    font: Option<Font>,
) -> Result<Sheets<R>, OpenFault> {
    let mut sheets = Sheets {
        tables: VecDeque::new(),
        names: Vec::new(),
        notes: Vec::new(),
        has_tall_header: false,
    };
    let (is_alone, is_empty) = (tables.len() == 1, tables.is_empty());
    for mut table in tables {
        // Sheets are named by position, because a name can be personal data.
        let number = table.sheet.as_ref().map_or(1, |it| it.number);
        if let Some(count @ 1..) = table.sheet.as_ref().map(|it| it.skipped_sheets) {
            sheets
                .notes
                .push(reasons::NOTE_HIDDEN_SHEETS.with(&[&count]));
        }
        let Heading {
            names,
            lines: (first, last),
        } = match heading::read(&mut table, is_name, font) {
            Err(OpenFault::Malformed(cause)) if !is_alone => {
                return Err(OpenFault::Malformed(
                    reasons::IN_SHEET.with(&[&number]).with_reason(cause),
                ));
            }
            Err(OpenFault::Empty) => continue,
            heading => heading?,
        };
        let is_telling =
            |name: &&String| is_name(name) && !Target::of_name(name).is_some_and(Target::is_common);
        if !is_alone
            && names.iter().filter(is_telling).count() < table.names_min
            && let content @ (Content::Other | Content::Persons) = content(&mut table, last)?
        {
            sheets.add_headless(table, number, content)?;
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
            return Err(OpenFault::Malformed(
                reasons::OTHER_COLUMNS.with(&[&number]),
            ));
        }
        let base = table.line_base;
        if !is_alone {
            sheets
                .notes
                .push(reasons::NOTE_LINE.with(&[&number, &(base + 1)]));
        }
        if first > 1 {
            sheets
                .notes
                .push(reasons::NOTE_HEADER.with(&[&(base + first)]));
        }
        if last > first {
            sheets.has_tall_header = true;
            sheets
                .notes
                .push(reasons::NOTE_HEADERS.with(&[&(base + first), &(base + last)]));
        }
        sheets.tables.push_back(table);
    }
    if sheets.tables.is_empty() && !is_alone && !is_empty {
        return Err(OpenFault::Malformed(reasons::NO_KNOWN_HEADER));
    }
    Ok(sheets)
}

/// What a sheet without a known header holds.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Content {
    Persons,
    /// Persons below a header of other names.
    Table,
    /// A cover or a summary.
    Other,
}

/// Looks through a sheet, and returns to its header, which ends on the line `last`.
fn content<R: BufRead>(table: &mut Table<R>, last: u64) -> Result<Content, OpenFault> {
    let (titles, header) = (table.titles.clone(), table.header.clone());
    let (mut content, mut has_header) = (Content::Other, false);
    table.rewind();
    while content == Content::Other && table.advance()? {
        if sections::is_person(table) {
            content = if has_header {
                Content::Table
            } else {
                Content::Persons
            };
        }
        has_header |=
            sections::filled(table.loose_cells()).len() >= 3 && !is_numbering(table.loose_cells());
    }
    table.rewind();
    if content == Content::Table {
        table.read_header(|_| false)?;
        while table.record.line < last && table.advance()? {}
        (table.titles, table.header) = (titles, header);
    }
    Ok(content)
}

impl<R: BufRead> Sheets<R> {
    /// Persons continue the sheet before them. Any other sheet is skipped.
    fn add_headless(
        &mut self,
        mut table: Table<R>,
        number: u64,
        content: Content,
    ) -> Result<(), OpenFault> {
        if content == Content::Other {
            self.notes.push(reasons::NOTE_SHEET.with(&[&number]));
            return Ok(());
        }
        let Some(before) = self.tables.back() else {
            let cause = reasons::IN_SHEET
                .with(&[&number])
                .with_reason(reasons::NO_HEADER);
            return Err(OpenFault::Malformed(cause));
        };
        table.header.clone_from(&before.header);
        table.widen(self.names.len());
        self.notes.extend([
            reasons::NOTE_CONTINUED.with(&[&number]),
            reasons::NOTE_LINE.with(&[&number, &(table.line_base + 1)]),
        ]);
        self.tables.push_back(table);
        Ok(())
    }
}
