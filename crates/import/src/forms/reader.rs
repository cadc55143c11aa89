//! Reading forms from a table or JSON Lines, one row at a time, each with its own verdict.

use std::io::{self, BufRead};

use banyan_wire::v1;

use super::names::Target;
use super::{
    COLUMNS, Column, Form, FormFault, Format, HeaderFault, Mapping, command, header, json, repair,
};
use crate::table::{Options, Table};
use crate::values;

/// Longest line that is read, in bytes. A longer one is refused and skipped without being held in memory.
pub const LINE_BYTES_MAX: usize = 64 * 1024;

/// Why a file cannot be read as forms at all.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The input failed.
    #[error("cannot read the header")]
    Io(#[from] io::Error),
    /// The file holds nothing.
    #[error("file is empty: a CSV file starts with a line that names its columns")]
    Empty,
    /// The file or its header is unreadable, or does not fit the options.
    #[error("header cannot be read: {0}")]
    Malformed(String),
    /// The header's names do not fit.
    #[error("invalid header: {0}")]
    Header(HeaderFault),
}

/// One row of a file.
#[derive(Debug)]
pub struct Row {
    /// First line of the row in the file, from 1.
    pub line: u64,
    /// Number of that line below the header, from 0; lines of white space are not counted.
    pub ordinal: u64,
    /// Bytes of the file up to the end of this line.
    pub end_offset: u64,
    /// What the row's idempotency key has beside its time: the same whenever the same file is read.
    pub key_bits: [u8; 10],
    /// The form's number where it could be read, else empty.
    pub form_number: String,
    /// The command, or everything that is wrong with the row.
    pub content: Result<v1::Command, Vec<FormFault>>,
}

/// Reads rows. One bad line never disturbs its neighbours.
pub struct Reader<R: BufRead> {
    table: Table<R>,
    format: Format,
    header: Vec<String>,
    header_line: u64,
    targets: Vec<Target>,
    lacks_nationality: bool,
    /// Decided from the start of the file, so that a resumed import decides the same.
    month_first: bool,
}

impl<R: BufRead> std::fmt::Debug for Reader<R> {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter
            .debug_struct("Reader")
            .field("format", &self.format)
            .field("line", &self.table.record.line)
            .finish_non_exhaustive()
    }
}

impl<R: BufRead> Reader<R> {
    /// Starts reading; of a CSV file the header is read and checked at once.
    ///
    /// # Errors
    /// [`OpenError`] if the header does not fit; nothing has been read as a row then.
    pub fn open(input: R, format: Format) -> Result<Self, OpenError> {
        Self::open_with(input, format, &Options::default(), &[])
    }

    /// [`Self::open`] with an encoding, a sheet or column mappings.
    ///
    /// # Errors
    /// As [`Self::open`].
    pub fn open_with(
        input: R,
        format: Format,
        options: &Options,
        map: &[Mapping],
    ) -> Result<Self, OpenError> {
        Self::open_until(input, format, options, map, &|| false)
    }

    /// [`Self::open_with`] that gives up on a workbook once `stop` returns `true`. It asks `stop`
    /// only in a program that has called [`crate::table::isolate_workbooks`].
    ///
    /// # Errors
    /// As [`Self::open`]. An abandoned workbook is reported as taking too long.
    pub fn open_until(
        input: R,
        format: Format,
        options: &Options,
        map: &[Mapping],
        stop: &dyn Fn() -> bool,
    ) -> Result<Self, OpenError> {
        let mut table = Table::open_until(input, options, stop)?;
        let header = match format {
            Format::Csv => table.read_header(|name| header::target_of(name, map).is_some())?,
            Format::JsonLines if map.is_empty() => COLUMNS
                .iter()
                .map(|column| column.name().to_owned())
                .collect(),
            Format::JsonLines => {
                return Err(OpenError::Malformed("--map does not apply to JSON".into()));
            }
        };
        let targets = header::targets_of(&header, map)?;
        Ok(Self {
            header_line: table.record.line,
            lacks_nationality: !targets.contains(&Target::Column(Column::Nationalities)),
            month_first: values::suggests_month_first(&String::from_utf8_lossy(table.ahead())),
            table,
            format,
            header,
            targets,
        })
    }

    /// Each name in the header and what it is read as; `-` if it is ignored.
    pub fn columns(&self) -> impl Iterator<Item = (&str, String)> {
        self.header
            .iter()
            .map(String::as_str)
            .zip(self.targets.iter().map(|target| target.name()))
    }

    /// What the reader skips or assumes in this file.
    #[must_use]
    pub fn notes(&self) -> Vec<String> {
        let mut notes = Vec::new();
        if self.header_line > 1 {
            notes.push(format!(
                "the header is on line {}; the lines above it are skipped",
                self.header_line
            ));
        }
        for (position, (name, target)) in (1..).zip(self.header.iter().zip(&self.targets)) {
            if *target == Target::Ignored {
                notes.push(format!("column {position} ({name}) is ignored"));
            }
        }
        if self.lacks_nationality {
            notes.push("there is no nationalities column, so every row gets VN".to_owned());
        }
        notes
    }

    /// Blank rows passed so far.
    #[must_use]
    pub fn blank_rows(&self) -> u64 {
        self.table.blank_rows
    }

    /// Skips the next `count` rows that the iterator would yield, to resume an import.
    ///
    /// # Errors
    /// Whatever the input reports.
    pub fn skip_rows(&mut self, count: u64) -> io::Result<()> {
        for _ in 0..count {
            if !self.table.advance()? {
                break;
            }
        }
        Ok(())
    }

    /// Skips to the row on `line` and returns its cells, one for each of [`Self::columns`]. A row
    /// that cannot be split is returned whole in the first cell.
    ///
    /// # Errors
    /// Whatever the input reports; `InvalidData` if no row ahead starts on that line.
    pub fn cells_at(&mut self, line: u64) -> io::Result<Vec<String>> {
        while self.table.record.line < line && self.table.advance()? {}
        if self.table.record.line != line {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let cells = match self.format {
            Format::Csv => self
                .table
                .cells()
                .ok()
                .map(|cells| cells.map(str::to_owned).collect()),
            Format::JsonLines => self
                .form()
                .ok()
                .map(|form| form.values().map(str::to_owned).collect()),
        };
        let mut cells = cells
            .unwrap_or_else(|| vec![String::from_utf8_lossy(&self.table.record.raw).into_owned()]);
        cells.resize(self.header.len(), String::new());
        Ok(cells)
    }

    /// The next form as it is written, without the command that it asks for; none at the end.
    ///
    /// # Errors
    /// Whatever the input reports; a line that is no form, as `InvalidData`.
    pub fn next_form(&mut self) -> io::Result<Option<Form>> {
        let form = self.table.advance()?.then(|| self.form());
        form.transpose()
            .map_err(|_| io::ErrorKind::InvalidData.into())
    }

    fn form(&self) -> Result<Form, Vec<FormFault>> {
        let unreadable = |message| vec![FormFault::of_row(message)];
        if self.format == Format::JsonLines {
            let text = self.table.text().map_err(unreadable)?;
            return json::form_of(text.strip_prefix('\u{feff}').unwrap_or(text));
        }
        let (mut form, mut faults) = (Form::new(), Vec::new());
        let cells = self.table.cells().map_err(unreadable)?.enumerate();
        for (index, cell) in cells.filter(|(_, cell)| !cell.is_empty()) {
            let target = self.targets[index];
            if let Some(column) = target.columns().first() {
                let checked = self.table.check_cell(cell, column.takes_date());
                if let Err(cause) = checked.and_then(|()| target.fill(&mut form, cell)) {
                    faults.push(FormFault::of(*column, cause));
                }
            } else if target == Target::Unnamed && !cell.trim().is_empty() {
                let position = index + 1;
                faults.push(FormFault::of_row(format!(
                    "column {position} has no name: name it, or ignore it with --map {position}=-"
                )));
            }
        }
        if self.lacks_nationality {
            form.set(Column::Nationalities, "VN");
        }
        if faults.is_empty() {
            Ok(form)
        } else {
            Err(faults)
        }
    }

    fn row(&self) -> Row {
        let record = &self.table.record;
        let mut form_number = String::new();
        let mut content = self.form().and_then(|form| {
            form.get(Column::FormNumber).clone_into(&mut form_number);
            if self.month_first {
                repair::check_date_order(&form)?;
            }
            // A valid row is sent exactly as written: its key must always carry the same command.
            command::command_of(form).or_else(|_| repair::command_of(self.form()?))
        });
        if let Err(faults) = &mut content
            && record.lacks_line_end
            && faults.iter().any(|fault| fault.column == "row")
        {
            faults.push(FormFault::of_row(
                "file ends inside this row: it may have been cut off",
            ));
        }
        Row {
            line: record.line,
            ordinal: record.ordinal,
            end_offset: self.table.offset(),
            key_bits: key_bits(record.ordinal, &record.raw),
            form_number,
            content,
        }
    }
}

impl<R: BufRead> Iterator for Reader<R> {
    type Item = io::Result<Row>;

    fn next(&mut self) -> Option<Self::Item> {
        self.table
            .advance()
            .map(|found| found.then(|| self.row()))
            .transpose()
    }
}

/// What a row's idempotency key has beside its time. All rows of a file share the time, so the ordinal by the thousand comes
/// first, where RFC 9562 §6.2 puts a counter, and keys arrive nearly in their order; then BLAKE3 of ordinal and line.
pub(super) fn key_bits(ordinal: u64, line: &[u8]) -> [u8; 10] {
    let mut hasher = blake3::Hasher::new_derive_key("banyan form row, key of its import, 1");
    hasher.update(&ordinal.to_le_bytes());
    hasher.update(line);
    let mut bits = [0; 10];
    bits[3..].copy_from_slice(&hasher.finalize().as_bytes()[..7]);
    // A UUIDv7 takes four bits of the first byte, eight of the second and six of the third.
    let thousand = ordinal >> 10;
    bits[0] = (thousand >> 14).to_le_bytes()[0] & 0x0f;
    bits[1] = (thousand >> 6).to_le_bytes()[0];
    bits[2] = thousand.to_le_bytes()[0] & 0x3f;
    bits
}
