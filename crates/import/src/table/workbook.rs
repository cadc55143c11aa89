//! Reading and writing `.xlsx` workbooks. Unlike text files, they are held in memory.

use std::collections::BTreeMap;
use std::io::{self, Cursor, Read as _};

use calamine::{Data, Reader as _, SheetType, SheetVisible, Xlsx};
use rust_xlsxwriter::{Format, Workbook, XlsxError};

use crate::values::YEARS;

/// Limit on the file, on its unpacked size, and on the text of a sheet.
pub(super) const BYTES_MAX: usize = 128 << 20;
/// Excel's own limits.
const ROWS_MAX: u32 = 1 << 20;
const CELL_CHARS_MAX: usize = 32_767;
/// Charged against [`BYTES_MAX`] for each cell, in addition to its text.
const CELL_OVERHEAD_BYTES: usize = 16;
/// Replaces a date cell whose serial number may be a year: 1950 is displayed as 3 May 1905.
pub(super) const YEAR_OR_DATE: &str = "#YEAR?";
const COPY_VALUES: &str = "paste only its values into a new workbook, or save it as CSV";

/// Library errors are left out because they can quote cells.
#[derive(Debug, thiserror::Error)]
pub(super) enum ReadError {
    #[error("the file is damaged or is not an .xlsx workbook: save it as .xlsx or CSV")]
    Damaged,
    #[error("the workbook or the text of a sheet exceeds {} MiB when unpacked: save it as CSV", BYTES_MAX >> 20)]
    TooLarge,
    #[error("several sheets have data: choose one with --sheet")]
    SeveralSheets,
    #[error("--sheet matches no sheet of the workbook")]
    NoSuchSheet,
    #[error("the workbook has a cell format or other content that cannot be read: {COPY_VALUES}")]
    Unreadable,
    #[error("the workbook needs too much memory, usually because of cell formats: {COPY_VALUES}")]
    OutOfMemory,
    #[error("the workbook takes too long to read: {COPY_VALUES}")]
    TooSlow,
    #[error("the process that reads workbooks failed ({0}): try again, or save the file as CSV")]
    Process(#[from] io::Error),
    /// One of the other errors, as the child process worded it.
    #[error("{0}")]
    Refused(String),
}

type Book<'a> = Xlsx<Cursor<&'a [u8]>>;

/// Non-empty cells by row and column.
type Cells = BTreeMap<(u32, u32), String>;

/// Converts the named sheet, or the only visible one with data. Line numbers equal row numbers.
pub(super) fn to_csv(file: &[u8], sheet: Option<&str>) -> Result<Vec<u8>, ReadError> {
    check_size(file, BYTES_MAX)?;
    convert(open(file)?, sheet)
}

/// Reads the list of sheets, the styles and the shared strings.
pub(super) fn open(file: &[u8]) -> Result<Book<'_>, ReadError> {
    Xlsx::new(Cursor::new(file)).or(Err(ReadError::Damaged))
}

pub(super) fn convert(mut book: Book<'_>, sheet: Option<&str>) -> Result<Vec<u8>, ReadError> {
    let mut sheets = book.sheets_metadata().to_vec();
    sheets.retain(|found| match sheet {
        Some(name) => found.name == name,
        None => found.visible == SheetVisible::Visible && found.typ == SheetType::WorkSheet,
    });
    if sheets.is_empty() {
        return Err(ReadError::NoSuchSheet);
    }
    let mut cells = Cells::new();
    for sheet in sheets {
        let found = read_sheet(&mut book, &sheet.name)?;
        if cells.is_empty() {
            cells = found;
        } else if !found.is_empty() {
            return Err(ReadError::SeveralSheets);
        }
    }
    let (mut csv, mut last) = (Vec::new(), (0, 0));
    for ((row, column), text) in cells {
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
        let text = text.replace('"', "\"\"").replace(['\r', '\n'], " ");
        csv.extend_from_slice(format!("\"{text}\"").as_bytes());
        last = (row, column);
    }
    csv.push(b'\n');
    Ok(csv)
}

/// Returns the unpacked size. Unpacks every entry, because the declared sizes can be wrong.
pub(super) fn check_size(file: &[u8], bytes_max: usize) -> Result<u64, ReadError> {
    if file.len() > bytes_max {
        return Err(ReadError::TooLarge);
    }
    let mut archive = zip::ZipArchive::new(Cursor::new(file)).or(Err(ReadError::Damaged))?;
    let mut left = bytes_max as u64;
    for index in 0..archive.len() {
        let entry = archive.by_index(index).or(Err(ReadError::Damaged))?;
        let bytes =
            io::copy(&mut entry.take(left + 1), &mut io::sink()).or(Err(ReadError::Damaged))?;
        left = left.checked_sub(bytes).ok_or(ReadError::TooLarge)?;
    }
    Ok(bytes_max as u64 - left)
}

fn read_sheet(book: &mut Book<'_>, name: &str) -> Result<Cells, ReadError> {
    let merged = book
        .merge_cells_by_sheet_name(name)
        .or(Err(ReadError::Damaged))?;
    let mut reader = book
        .worksheet_cells_reader(name)
        .or(Err(ReadError::Damaged))?;
    let (mut cells, mut left) = (Cells::new(), BYTES_MAX);
    // Shared strings and merged ranges can expand far beyond the unpacked size.
    let mut charge = |text: String| {
        left = left
            .checked_sub(text.len() + CELL_OVERHEAD_BYTES)
            .ok_or(ReadError::TooLarge)?;
        Ok::<_, ReadError>(text)
    };
    while let Some(cell) = reader.next_cell().or(Err(ReadError::Damaged))? {
        let text = text_of(cell.get_value().clone().into());
        if !text.is_empty() {
            cells.insert(cell.get_position(), charge(text)?);
        }
    }
    // A cell merged across rows, such as a household's address, belongs to each of them.
    // A range creates no rows below the last one with a cell of its own.
    let last_row = cells.keys().next_back().map_or(0, |&(row, _)| row);
    for range in merged {
        if let Some(text) = cells.get(&range.start).cloned() {
            for row in range.start.0..=range.end.0.min(last_row) {
                cells.insert((row, range.start.1), charge(text.clone())?);
            }
        }
    }
    Ok(cells)
}

fn text_of(cell: Data) -> String {
    match cell {
        Data::DateTime(date) if YEARS.contains(&(date.as_f64() as u32)) => YEAR_OR_DATE.to_owned(),
        // Below 1 is a time of day; the upper bound is the year 10000.
        Data::DateTime(date)
            if date.is_datetime() && (1.0..2_958_466.0).contains(&date.as_f64()) =>
        {
            let (year, month, day, ..) = date.to_ymd_hms_milli();
            format!("{year:04}-{month:02}-{day:02}")
        }
        Data::DateTime(_) | Data::Error(_) => "#VALUE!".to_owned(),
        other => other.to_string(),
    }
}

/// Builds a workbook of text cells, which keep leading zeros and are never evaluated as formulas.
///
/// # Errors
/// The table exceeds the size of a sheet.
pub fn write_workbook(header: &[String], rows: &[Vec<String>]) -> io::Result<Vec<u8>> {
    let build = || -> Result<_, XlsxError> {
        let mut book = Workbook::new();
        let sheet = book.add_worksheet().set_freeze_panes(1, 0)?;
        let text = Format::new().set_num_format("@");
        let bold = text.clone().set_bold();
        for (column, name) in (0..).zip(header) {
            sheet.set_column_format(column, &text)?;
            sheet.set_column_width(column, 26)?;
            sheet.write_string_with_format(0, column, name, &bold)?;
        }
        for (row, cells) in (1..).zip(rows) {
            for (column, cell) in (0..).zip(cells).filter(|(_, cell)| !cell.is_empty()) {
                let cell: String = cell.chars().take(CELL_CHARS_MAX).collect();
                sheet.write_string_with_format(row, column, cell, &text)?;
            }
        }
        book.save_to_buffer()
    };
    build().map_err(io::Error::other)
}
