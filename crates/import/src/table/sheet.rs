//! Turns the cells of a sheet into CSV, and records what the CSV cannot show.
//!
//! Idempotency keys hash the CSV, so a cell's stored text must never change. What a cell displays
//! goes into [`Marks`].

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use calamine::{Data, Dimensions};
use serde::{Deserialize, Serialize};

use super::workbook::{BYTES_MAX, ReadError};
use crate::values::{YEARS, shows_date_order};

/// Excel's own limit.
const ROWS_MAX: u32 = 1 << 20;
/// Charged for each cell, in addition to its text.
const CELL_OVERHEAD_BYTES: usize = 16;
/// Replaces a date cell whose serial number may be a year: 1950 is displayed as 3 May 1905.
pub(super) const YEAR_OR_DATE: &str = "#YEAR?";
pub(super) const NO_VALUE: &str = "#VALUE!";
/// Stands between the two readings of a date whose day and month may be swapped.
pub(super) const EITHER: &str = " or ";

/// Three in five real dates have a day above 12. Fewer than one for this many ambiguous dates are
/// taken for later corrections.
const AMBIGUOUS_PER_CORRECTED: i64 = 8;

/// A row and a column, from 0.
pub(super) type Position = (u32, u32);

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Marks {
    pub(crate) name: String,
    /// Position among the sheets of the workbook, from 1.
    pub(crate) number: u64,
    /// How many sheets were left out of `--sheet '*'`.
    pub(crate) skipped_sheets: usize,
    /// By row and column, the text of cells that display something other than they store.
    pub(super) shown: BTreeMap<u32, BTreeMap<u32, String>>,
    /// The columns with a cell whose type is a date.
    #[serde(default)]
    pub(super) date_columns: BTreeSet<u32>,
    /// Rows that are hidden or have struck-out text.
    pub(super) hidden: BTreeSet<u32>,
    /// By row, the column of a cell with a comment.
    pub(super) comments: BTreeMap<u32, u32>,
    /// The row, first column and last column of cells merged across columns.
    pub(super) spans: Vec<[u32; 3]>,
}

pub(crate) struct Sheet {
    pub(super) csv: Vec<u8>,
    pub(super) marks: Marks,
}

/// The parts of a date that a cell displays.
#[derive(Clone, Copy)]
pub(super) enum Parts {
    All,
    Year,
    MonthAndYear,
    NoYear,
}

/// The cells of a sheet while it is read.
pub(super) struct Grid<'a> {
    cells: BTreeMap<Position, String>,
    /// Month and day of the cells that display a full date.
    dates: BTreeMap<Position, (u8, u8)>,
    marks: Marks,
    pub(super) merged: Vec<Dimensions>,
    /// Shared strings, repeats and merged ranges can expand far beyond the unpacked size.
    bytes_left: &'a mut usize,
}

impl<'a> Grid<'a> {
    pub(super) fn new(bytes_left: &'a mut usize) -> Self {
        Self {
            cells: BTreeMap::new(),
            dates: BTreeMap::new(),
            marks: Marks::default(),
            merged: Vec::new(),
            bytes_left,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.cells.is_empty()
    }

    pub(super) fn charge(&mut self, bytes: usize) -> Result<(), ReadError> {
        let left = self.bytes_left.checked_sub(bytes + CELL_OVERHEAD_BYTES);
        *self.bytes_left = left.ok_or(ReadError::TooLarge)?;
        Ok(())
    }

    /// Marks rows whose cells have been added.
    pub(super) fn hide(&mut self, rows: Range<u32>) {
        let cells = self
            .cells
            .range((rows.start, 0)..(rows.end.max(rows.start), 0));
        self.marks.hidden.extend(cells.map(|((row, _), _)| *row));
    }

    pub(super) fn comment(&mut self, (row, column): Position) {
        if row < ROWS_MAX {
            self.marks.comments.entry(row).or_insert(column);
        }
    }

    pub(super) fn text(&mut self, at: Position, text: String) -> Result<(), ReadError> {
        if !text.is_empty() {
            self.charge(text.len())?;
            self.cells.insert(at, text);
        }
        Ok(())
    }

    pub(super) fn show(&mut self, (row, column): Position, text: String) -> Result<(), ReadError> {
        self.charge(text.len())?;
        self.marks
            .shown
            .entry(row)
            .or_default()
            .insert(column, text);
        Ok(())
    }

    /// Adds a cell of an Excel workbook with its number format.
    pub(super) fn value(
        &mut self,
        at: Position,
        value: &Data,
        format: &str,
    ) -> Result<(), ReadError> {
        match value {
            Data::DateTime(date) if YEARS.contains(&(date.as_f64() as u32)) => {
                self.text(at, YEAR_OR_DATE.to_owned())
            }
            // Below 1 is a time of day; the upper bound is the year 10000.
            Data::DateTime(date)
                if date.is_datetime() && (1.0..2_958_466.0).contains(&date.as_f64()) =>
            {
                let (year, month, day, hour, minute, ..) = date.to_ymd_hms_milli();
                self.date(at, (year, month, day), (hour, minute), parts_of(format))
            }
            Data::DateTime(_) | Data::Error(_) => self.text(at, NO_VALUE.to_owned()),
            Data::Int(_) | Data::Float(_) => {
                let (text, zeros) = (value.to_string(), symbols(format).replace([' ', '-'], ""));
                let width = zeros.len();
                if text.len() < width
                    && zeros.bytes().all(|it| it == b'0')
                    && crate::values::is_digits(&text)
                {
                    self.show(at, "0".repeat(width - text.len()) + &text)?;
                }
                self.text(at, text)
            }
            other => self.text(at, other.to_string()),
        }
    }

    pub(super) fn date(
        &mut self,
        at: Position,
        (year, month, day): (u16, u8, u8),
        (hour, minute): (u8, u8),
        parts: Parts,
    ) -> Result<(), ReadError> {
        let text = format!("{year:04}-{month:02}-{day:02}");
        self.marks.date_columns.insert(at.1);
        match parts {
            Parts::Year => self.show(at, year.to_string())?,
            Parts::MonthAndYear => self.show(at, format!("{month:02}/{year}"))?,
            Parts::NoYear => self.show(at, format!("{day:02}/{month:02}"))?,
            Parts::All if (hour, minute) != (0, 0) => {
                self.show(at, format!("{text} {hour:02}:{minute:02}"))?;
            }
            Parts::All => _ = self.dates.insert(at, (month, day)),
        }
        self.text(at, text)
    }

    /// The columns in which hardly any date cell has a day above 12.
    fn ambiguous_columns(&self) -> BTreeSet<u32> {
        let mut excess = BTreeMap::<u32, i64>::new();
        for ((_, column), (month, day)) in &self.dates {
            *excess.entry(*column).or_default() += match day {
                13.. => -AMBIGUOUS_PER_CORRECTED,
                _ => i64::from(month != day),
            };
        }
        excess.retain(|_, count| *count > 0);
        excess.into_keys().collect()
    }

    /// A spreadsheet that expects the other order turns 09/03/1985 into 3 September and leaves
    /// 25/07/2012 as text, in the same column.
    pub(super) fn has_swapped_dates(&self) -> bool {
        let (columns, mut cells) = (self.ambiguous_columns(), self.cells.iter());
        cells.any(|((_, column), text)| columns.contains(column) && shows_date_order(text))
    }

    pub(super) fn mark_swapped_dates(&mut self) -> Result<(), ReadError> {
        let columns = self.ambiguous_columns();
        for (at, (month, day)) in std::mem::take(&mut self.dates) {
            if columns.contains(&at.1) && month != day && day <= 12 {
                let year = self.cells[&at].get(..4).unwrap_or_default();
                self.show(
                    at,
                    format!("{month:02}/{day:02}/{year}{EITHER}{day:02}/{month:02}/{year}"),
                )?;
            }
        }
        Ok(())
    }

    /// A cell merged across rows, such as a household's address, belongs to each of them. A range
    /// creates no rows below the last one with a cell of its own.
    fn fill_merged(&mut self) -> Result<(), ReadError> {
        let last_row = self.cells.keys().next_back().map_or(0, |&(row, _)| row);
        for Dimensions { start, end } in std::mem::take(&mut self.merged) {
            let Some(text) = self.cells.get(&start).cloned() else {
                continue;
            };
            if end.1 > start.1 {
                self.charge(0)?;
                self.marks.spans.push([start.0, start.1, end.1]);
            }
            let shown = self
                .marks
                .shown
                .get(&start.0)
                .and_then(|row| row.get(&start.1))
                .cloned();
            for row in (start.0..=end.0.min(last_row)).skip(1) {
                self.text((row, start.1), text.clone())?;
                if let Some(shown) = &shown {
                    self.show((row, start.1), shown.clone())?;
                }
            }
        }
        Ok(())
    }

    /// Line numbers of the CSV equal row numbers.
    pub(super) fn finish(mut self, name: String, number: u64) -> Result<Sheet, ReadError> {
        self.fill_merged()?;
        let (mut csv, mut last) = (Vec::new(), (0, 0));
        for ((row, column), text) in self.cells {
            if row >= ROWS_MAX || csv.len() + column as usize > BYTES_MAX {
                return Err(ReadError::TooLarge);
            }
            let commas = if row == last.0 {
                column - last.1
            } else {
                column
            };
            csv.extend(std::iter::repeat_n(b'\n', (row - last.0) as usize));
            csv.extend(std::iter::repeat_n(b',', commas as usize));
            let mut text = text.replace('"', "\"\"");
            // Searching for one character is much faster than for a set.
            if text.contains('\r') || text.contains('\n') {
                text = text.replace(['\r', '\n'], " ");
            }
            csv.extend_from_slice(format!("\"{text}\"").as_bytes());
            last = (row, column);
        }
        csv.push(b'\n');
        let marks = Marks {
            name,
            number,
            ..self.marks
        };
        Ok(Sheet { csv, marks })
    }
}

/// The first section of a number format in lower case, without literal text and conditions.
fn symbols(format: &str) -> String {
    let (mut symbols, mut signs) = (String::new(), format.chars());
    while let Some(sign) = signs.next() {
        match sign {
            ';' => break,
            '"' => _ = signs.find(|it| *it == '"'),
            '[' => _ = signs.find(|it| *it == ']'),
            '\\' | '_' | '*' => _ = signs.next(),
            _ => symbols.push(sign.to_ascii_lowercase()),
        }
    }
    symbols
}

fn parts_of(format: &str) -> Parts {
    let symbols = symbols(format);
    match ['d', 'm', 'y'].map(|symbol| symbols.contains(symbol)) {
        // Built-in formats that depend on the locale have no code.
        [true, _, true] | [false, false, false] => Parts::All,
        [false, false, true] => Parts::Year,
        [false, true, true] => Parts::MonthAndYear,
        [_, _, false] => Parts::NoYear,
    }
}
