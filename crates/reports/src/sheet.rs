//! Rows of text, streamed to a CSV file or a workbook.

use std::io::{self, BufWriter, Cursor, Seek, Write};
use std::ops::Range;
use std::path::Path;

use banyan_wire::csv;
use rust_xlsxwriter::{Format, Workbook, XlsxError};
use tempfile::NamedTempFile;

/// Excel's limit, including the header.
const SHEET_ROWS_MAX: u32 = 1_048_576;
const COLUMN_WIDTH: u8 = 22;

/// Where a file is written.
pub trait Target: Write + Seek + Send {
    /// A folder for temporary files. Without one, personal data stays in memory.
    fn scratch(&self) -> Option<&Path>;
}

impl Target for NamedTempFile {
    fn scratch(&self) -> Option<&Path> {
        self.path().parent()
    }
}

impl Target for Cursor<Vec<u8>> {
    fn scratch(&self) -> Option<&Path> {
        None
    }
}

/// A table in which no text is evaluated as a formula.
pub enum Sheet<W: Target> {
    Csv(BufWriter<W>),
    Xlsx(Box<Book>, W),
}

impl<W: Target> Sheet<W> {
    pub fn csv(file: W, header: &[String]) -> io::Result<Self> {
        let mut out = BufWriter::new(file);
        // Excel reads a file as UTF-8 only if it has a byte order mark.
        write!(out, "\u{feff}{}", csv::line(header))?;
        Ok(Self::Csv(out))
    }

    pub fn xlsx(file: W, header: &[String]) -> io::Result<Self> {
        let book = Book::new(file.scratch(), header).map_err(io::Error::other)?;
        Ok(Self::Xlsx(Box::new(book), file))
    }

    pub fn add(&mut self, cells: &[String]) -> io::Result<()> {
        match self {
            Self::Csv(out) => out.write_all(csv::line(cells).as_bytes()),
            Self::Xlsx(book, _) => book.add(cells).map_err(io::Error::other),
        }
    }

    /// Adds a row with counts in these columns, which a workbook stores as numbers.
    pub fn add_counts(&mut self, cells: &[String], counts: Range<usize>) -> io::Result<()> {
        let Self::Xlsx(book, _) = self else {
            return self.add(cells);
        };
        let mut texts = cells.to_vec();
        texts[counts.clone()].fill(String::new());
        book.add(&texts).map_err(io::Error::other)?;
        let sheet = book
            .workbook
            .worksheet_from_index(0)
            .map_err(io::Error::other)?;
        let whole = Format::new().set_num_format("0");
        for (column, cell) in (0..).zip(cells).take(counts.end).skip(counts.start) {
            let count = cell.parse::<f64>().map_err(io::Error::other)?;
            sheet
                .write_number_with_format(book.next_row - 1, column, count, &whole)
                .map_err(io::Error::other)?;
        }
        Ok(())
    }

    pub fn finish(self) -> io::Result<W> {
        match self {
            Self::Csv(out) => Ok(out.into_inner()?),
            Self::Xlsx(mut book, mut file) => {
                let saved = book.workbook.save_to_writer(&mut file);
                saved.map_err(io::Error::other)?;
                Ok(file)
            }
        }
    }
}

/// A workbook that starts a new sheet when one is full.
pub struct Book {
    workbook: Workbook,
    header: Vec<String>,
    text: Format,
    next_row: u32,
    /// Whether only the last row is kept in memory.
    streams: bool,
}

impl Book {
    fn new(scratch: Option<&Path>, header: &[String]) -> Result<Self, XlsxError> {
        let mut book = Self {
            workbook: Workbook::new(),
            header: header.to_vec(),
            text: Format::new().set_num_format("@"),
            next_row: 0,
            streams: scratch.is_some(),
        };
        if let Some(folder) = scratch {
            book.workbook.set_tempdir(folder)?;
        }
        book.start_sheet()?;
        Ok(book)
    }

    fn start_sheet(&mut self) -> Result<(), XlsxError> {
        let sheet = if self.streams {
            self.workbook.add_worksheet_with_constant_memory()?
        } else {
            self.workbook.add_worksheet()
        };
        sheet.set_freeze_panes(1, 0)?;
        let bold = self.text.clone().set_bold();
        for (column, name) in (0..).zip(&self.header) {
            sheet.set_column_format(column, &self.text)?;
            sheet.set_column_width(column, COLUMN_WIDTH)?;
            sheet.write_string_with_format(0, column, name, &bold)?;
        }
        self.next_row = 1;
        Ok(())
    }

    fn add(&mut self, cells: &[String]) -> Result<(), XlsxError> {
        if self.next_row == SHEET_ROWS_MAX {
            self.start_sheet()?;
        }
        let last = self.workbook.worksheets().len() - 1;
        let sheet = self.workbook.worksheet_from_index(last)?;
        for (column, cell) in (0..).zip(cells).filter(|(_, cell)| !cell.is_empty()) {
            sheet.write_string_with_format(self.next_row, column, cell, &self.text)?;
        }
        self.next_row += 1;
        Ok(())
    }
}
