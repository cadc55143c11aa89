//! Reads lists of the ID cards that were issued before the registry, one card to a row.

mod columns;
mod row;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;
use std::io::{self, BufRead};

use banyan_domain::values::FaultReason;
use banyan_wire::v1;
use columns::Field;
pub use columns::Mapping;

use super::reader::{HIDDEN, suggests_month_first};
use super::{Format, OpenFault, RowFault, footer, json, repair, sections, sheets};
use crate::reasons;
use crate::table::{Options, Table};
use crate::values::{self, Font};

/// A heading may have its number in a cell of its own.
const HEADING_CELLS_MAX: usize = 2;

/// What the user says about a list that the file itself does not.
#[derive(Debug, Clone, Default)]
pub struct Settings {
    /// The encoding and the sheet.
    pub table: Options,
    /// Columns to read as other columns, or to ignore.
    pub map: Vec<Mapping>,
    /// Reads hidden and struck-out rows instead of refusing them.
    pub include_hidden: bool,
    /// The cards are to be removed, which needs neither a name nor a birth date.
    pub remove: bool,
}

/// One row of a list.
pub struct Row {
    /// First line of the row in the file, from 1.
    pub line: u64,
    /// Bytes of the file up to the end of the row.
    pub end_offset: u64,
    /// One cell for each column. A row that cannot be split is whole in the first.
    pub cells: Vec<String>,
    /// The step that imports the card, or what is wrong with the row.
    pub content: Result<v1::CardCommand, Vec<RowFault>>,
}

/// Reads rows. One bad line never disturbs its neighbours.
pub struct Reader<R> {
    table: Table<R>,
    later_sheets: VecDeque<Table<R>>,
    format: Format,
    names: Vec<String>,
    fields: Vec<Field>,
    font: Option<Font>,
    settings: Settings,
    month_first: bool,
    notes: Vec<String>,
    earlier_blank_rows: u64,
    /// The line of a title or a heading which says that cards below it are not valid.
    warning: Option<u64>,
    /// Whether a row of this sheet has had no state.
    has_stateless_row: bool,
}

impl<R: BufRead> Reader<R> {
    /// Reads and checks the header.
    ///
    /// # Errors
    /// The file is unreadable, or its header lacks a required column or has an unknown one.
    pub fn open(input: R, format: Format, settings: &Settings) -> Result<Self, OpenFault> {
        let mut tables = Table::open_all(input, &settings.table, &|| false)?;
        for table in &mut tables {
            json::check_start(table, format)?;
            table.names_min = columns::REQUIRED.len();
            if table.sheet.is_none() && table.ahead().trim_ascii_start().starts_with(b"<") {
                let cause =
                    "it holds XML or HTML, and a list of cards must be a table or JSON Lines";
                return Err(OpenFault::Malformed(cause.into()));
            }
        }
        let font = settings.table.encoding.as_deref().and_then(Font::of_label);
        let (mut tables, names, mut notes) = match format {
            Format::Csv => {
                let is_name = |name: &str| columns::field_of(name, &settings.map).is_some();
                let sheets = sheets::read(tables, &is_name, font)?;
                (
                    sheets.tables,
                    sheets.names,
                    sheets.notes.iter().map(ToString::to_string).collect(),
                )
            }
            Format::JsonLines if settings.map.is_empty() => {
                let names = columns::READ.map(|(field, _)| field.name().to_owned());
                (tables.into(), names.into(), Vec::new())
            }
            Format::JsonLines => {
                return Err(OpenFault::Malformed("--map does not apply to JSON".into()));
            }
        };
        let table = tables.pop_front().ok_or(OpenFault::Empty)?;
        let fields = columns::resolve(&names, &settings.map, !settings.remove)?;
        notes.extend(columns::notes(&names, &fields));
        let mut reader = Self {
            table,
            later_sheets: tables,
            format,
            names,
            fields,
            font,
            settings: settings.clone(),
            month_first: false,
            notes,
            earlier_blank_rows: 0,
            warning: None,
            has_stateless_row: false,
        };
        reader.start_sheet()?;
        Ok(reader)
    }

    /// Each name in the header, and what it is read as; `-` if it is ignored.
    pub fn columns(&self) -> impl Iterator<Item = (&str, &'static str)> {
        self.names
            .iter()
            .map(String::as_str)
            .zip(self.fields.iter().map(|it| it.name()))
    }

    /// What the reader assumes in this file, and what it has skipped so far.
    #[must_use]
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// Blank rows passed so far.
    #[must_use]
    pub fn blank_rows(&self) -> u64 {
        self.earlier_blank_rows + self.table.blank_rows
    }

    /// Reads to the end, to find a footer that refuses the rows above it before any is sent.
    ///
    /// # Errors
    /// Whatever the input reports; `InvalidData` for such a footer.
    pub fn check_footers(mut self) -> io::Result<()> {
        while self.advance()? {}
        Ok(())
    }

    fn start_sheet(&mut self) -> io::Result<()> {
        // A sheet without a header stays under the headings of the sheet before it.
        let inherited = self.warning.filter(|_| self.table.record.line == 0);
        let title = sections::title_line(&self.table, self.font, row::tells_of_invalidity);
        (self.warning, self.has_stateless_row) = (title.or(inherited), false);
        self.detect_date_order()
    }

    /// Also judges each column alone, so that birth and expiry dates cannot outvote issue dates.
    fn detect_date_order(&mut self) -> io::Result<()> {
        let mut ahead = self.table.peek()?.0;
        let mut columns = vec![String::new(); self.fields.len()];
        while ahead.advance()? {
            for (column, cell) in columns.iter_mut().zip(ahead.loose_cells()) {
                column.extend([cell, " "]);
            }
        }
        let mut dates = self
            .fields
            .iter()
            .zip(&columns)
            .filter(|it| it.0.takes_date());
        self.month_first |= suggests_month_first(&self.table)
            || dates.any(|(_, text)| values::suggests_month_first(text));
        Ok(())
    }

    /// Moves to the next row, past footers and on to the next sheet.
    fn advance(&mut self) -> io::Result<bool> {
        loop {
            if self.table.advance()? {
                if self.format != Format::Csv {
                    return Ok(true);
                }
                if !footer::starts(&mut self.table, self.font)? {
                    self.observe_row();
                    return Ok(true);
                }
                self.skip_footer()?;
            }
            let Some(next) = self.later_sheets.pop_front() else {
                return Ok(false);
            };
            self.earlier_blank_rows += self.table.blank_rows;
            self.table = next;
            self.start_sheet()?;
        }
    }

    /// Notes a heading about invalid cards, or a row without a state.
    fn observe_row(&mut self) {
        let cells = sections::filled(self.table.loose_cells());
        if cells.len() <= HEADING_CELLS_MAX
            && cells
                .iter()
                .any(|(_, cell)| tells_of_invalidity(cell, self.font))
        {
            self.warning = Some(self.table.line());
        } else {
            let is_state = |(at, _): &(usize, &str)| self.fields.get(*at) == Some(&Field::State);
            self.has_stateless_row |= !cells.iter().any(is_state);
        }
    }

    fn skip_footer(&mut self) -> io::Result<()> {
        let font = self.font;
        let footer = footer::skip(&mut self.table, |cell| tells_of_invalidity(cell, font))?;
        if let Some(line) = footer
            .marked
            .filter(|_| self.has_stateless_row && !self.settings.remove)
        {
            let cause = format!(
                "line {line} of the footer says that cards are not valid: give each row a state, \
                 or delete that line"
            );
            return Err(io::Error::new(io::ErrorKind::InvalidData, cause));
        }
        let remarks = footer.departures.iter();
        let remarks = remarks.map(|line| reasons::NOTE_FOOTER_REMARK.with(&[line]));
        let notes = [footer.note].into_iter().chain(remarks);
        self.notes.extend(notes.map(|note| note.to_string()));
        Ok(())
    }

    /// Why a row without a state cannot be taken for an active card.
    fn doubt(&self) -> Option<String> {
        let commented = self.table.commented_column().map(|at| {
            format!(
                "is required, because a comment in column {} may affect the card's validity",
                at + 1
            )
        });
        commented.or(self.warning.map(|line| {
            format!("is required, because line {line} or the sheet's name tells of cards that are not valid")
        }))
    }

    /// The cells of the record as they are displayed.
    fn cells(&self) -> Result<Vec<String>, Vec<RowFault>> {
        let (table, unreadable) = (&self.table, |cause: FaultReason| {
            vec![RowFault::of_row(cause)]
        });
        if self.format == Format::JsonLines {
            let text = table
                .text()
                .map_err(unreadable)?
                .trim_start_matches('\u{feff}');
            return json::cells_of(text, self.names.len(), |name| {
                self.names.iter().position(|it| it == name)
            });
        }
        let displayed = |(index, stored): (usize, &str)| {
            let is_sound = table
                .check_cell(stored, self.fields[index].takes_date())
                .is_ok();
            table
                .shown(index)
                .filter(|_| is_sound)
                .unwrap_or(stored)
                .to_owned()
        };
        Ok(table
            .cells()
            .map_err(unreadable)?
            .enumerate()
            .map(displayed)
            .collect())
    }

    /// The cell in Unicode, unless it may not hold what was meant.
    fn text(&self, field: Field, cell: &str) -> Result<String, FaultReason> {
        if field.is_read() {
            self.table.check_cell(cell, field.takes_date())?;
        }
        if self.month_first && field.takes_date() && values::depends_on_order(cell) {
            return Err(repair::AMBIGUOUS);
        }
        let converted = match self.font {
            _ if cell.is_ascii() || field == Field::Ignored => None,
            Some(font) => font.read(cell, false)?,
            None if self.settings.table.encoding.is_none() => {
                Font::detect(cell).map_or(Ok(None), |it| Err(it.advice()))?
            }
            None => None,
        };
        Ok(converted.as_deref().unwrap_or(cell).trim().to_owned())
    }

    fn command(&self, cells: &[String]) -> Result<v1::CardCommand, Vec<RowFault>> {
        if self.table.is_hidden() && !self.settings.include_hidden {
            return Err(vec![RowFault::of_row(HIDDEN)]);
        }
        let cells = self.fields.iter().zip(cells);
        let cells = cells.map(|(field, cell)| (*field, self.text(*field, cell)));
        let command = row::command(cells.collect(), !self.settings.remove)?;
        let is_stateless = command
            .existing
            .as_ref()
            .is_some_and(|card| card.state == 0);
        match self
            .doubt()
            .filter(|_| is_stateless && !self.settings.remove)
        {
            Some(cause) => Err(vec![RowFault::named(Field::State.name(), cause)]),
            None => Ok(command),
        }
    }

    fn row(&self) -> Row {
        let (content, mut cells) = match self.cells() {
            Ok(cells) => (self.command(&cells), cells),
            Err(faults) => (
                Err(faults),
                vec![String::from_utf8_lossy(&self.table.record.raw).into_owned()],
            ),
        };
        cells.resize(self.names.len(), String::new());
        Row {
            line: self.table.line(),
            end_offset: self.table.offset(),
            cells,
            content,
        }
    }
}

fn tells_of_invalidity(cell: &str, font: Option<Font>) -> bool {
    let converted = font.and_then(|font| font.read(cell, false).ok()?);
    row::tells_of_invalidity(converted.as_deref().unwrap_or(cell))
}

impl<R: BufRead> Iterator for Reader<R> {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        self.advance()
            .map(|more| more.then(|| self.row()))
            .transpose()
    }
}
