//! Reads `.xlsx`, `.xls` and `.ods` workbooks, and writes `.xlsx`. They are held in memory.

use std::io::{self, Cursor, Read as _};

use crate::reasons;
use banyan_domain::values::FaultReason;
use calamine::{Reader as _, SheetType, SheetVisible, Xlsx};
use rust_xlsxwriter::{Format, Workbook, XlsxError};

use super::sheet::{Grid, Sheet};
use super::{EVERY_SHEET, ods, package, xls, xlsx};

/// Limit on the file, on its unpacked size, and on the text of its sheets.
pub(super) const BYTES_MAX: usize = 128 << 20;
/// Limit on the sheets with data that are read together.
const SHEETS_MAX: usize = 200;
/// Excel's own limit.
const CELL_CHARS_MAX: usize = 32_767;
pub(super) const ZIP_SIGNATURE: &[u8] = b"PK\x03\x04";
pub(super) const XLS_SIGNATURE: &[u8] = b"\xd0\xcf\x11\xe0";
const COPY_VALUES: &str = "paste only its values into a new workbook, or save it as CSV";

/// Library errors are left out because they can quote cells.
#[derive(Debug, serde::Serialize, serde::Deserialize)]
pub(super) enum ReadError {
    Damaged,
    Unsupported,
    TooManySheets,
    TooLarge,
    SeveralSheets,
    NoSuchSheet,
    Unreadable,
    OutOfMemory,
    TooSlow,
    Process(String),
}

impl From<io::Error> for ReadError {
    fn from(error: io::Error) -> Self {
        Self::Process(error.to_string())
    }
}

impl ReadError {
    pub(super) fn reason(&self) -> FaultReason {
        match self {
            Self::Damaged => reasons::DAMAGED,
            Self::Unsupported => reasons::ENCRYPTED,
            Self::TooManySheets => reasons::SHEETS_MAX.with(&[&SHEETS_MAX]),
            Self::TooLarge => reasons::UNPACKED.with(&[&(BYTES_MAX >> 20)]),
            Self::SeveralSheets => reasons::SEVERAL_SHEETS,
            Self::NoSuchSheet => reasons::NO_SHEET,
            Self::Unreadable => reasons::UNREADABLE.with(&[&COPY_VALUES]),
            Self::OutOfMemory => reasons::MEMORY.with(&[&COPY_VALUES]),
            Self::TooSlow => reasons::SLOW.with(&[&COPY_VALUES]),
            Self::Process(error) => reasons::PROCESS.with(&[error]),
        }
    }
}

pub(super) enum Book<'a> {
    Xlsx(Box<xlsx::Book<'a>>, &'a [u8]),
    Xls(Box<xls::Book<'a>>),
    Ods(ods::Book<'a>),
}

/// Converts the named sheet, every visible one, or the only visible one with data.
pub(super) fn read(file: &[u8], sheet: Option<&str>) -> Result<Vec<Sheet>, ReadError> {
    check_size(file, BYTES_MAX)?;
    convert(open(file)?, sheet)
}

/// Reads the list of sheets, the styles and the shared strings.
pub(super) fn open(file: &[u8]) -> Result<Book<'_>, ReadError> {
    if file.starts_with(XLS_SIGNATURE) {
        return Ok(Book::Xls(Box::new(xls::Book::open(file)?)));
    }
    let archive = package::open(file)?;
    if ods::Book::is_in(&archive) {
        return Ok(Book::Ods(ods::Book::open(archive)?));
    }
    let book = Xlsx::new(Cursor::new(file)).or(Err(ReadError::Damaged))?;
    Ok(Book::Xlsx(Box::new(book), file))
}

impl Book<'_> {
    /// The name of each sheet, and whether it is a visible table.
    fn sheets(&self) -> Vec<(String, bool)> {
        let sheets = match self {
            Self::Xlsx(book, _) => book.sheets_metadata(),
            Self::Xls(book) => book.values.sheets_metadata(),
            Self::Ods(book) => return book.sheets.clone(),
        };
        let describe = |it: &calamine::Sheet| {
            (
                it.name.clone(),
                it.visible == SheetVisible::Visible && it.typ == SheetType::WorkSheet,
            )
        };
        sheets.iter().map(describe).collect()
    }
}

pub(super) fn convert(book: Book<'_>, wanted: Option<&str>) -> Result<Vec<Sheet>, ReadError> {
    convert_with(book, wanted, false)
}

/// Swapped dates in one column put those of all columns and sheets in doubt.
fn convert_with(
    mut book: Book<'_>,
    wanted: Option<&str>,
    mut swaps_dates: bool,
) -> Result<Vec<Sheet>, ReadError> {
    let mut chosen: Vec<_> = (1..).zip(book.sheets()).collect();
    let hidden = chosen
        .iter()
        .filter(|(_, (_, is_visible))| !is_visible)
        .count();
    chosen.retain(|(_, (name, is_visible))| match wanted {
        None | Some(EVERY_SHEET) => *is_visible,
        Some(wanted) => name == wanted,
    });
    if chosen.is_empty() {
        return Err(ReadError::NoSuchSheet);
    }
    let (mut sheets, mut bytes_left) = (Vec::<Sheet>::new(), BYTES_MAX);
    for (number, (name, _)) in chosen {
        let mut grid = Grid::new(&mut bytes_left);
        match &mut book {
            Book::Xlsx(book, file) => xlsx::read(book, file, &name, &mut grid)?,
            Book::Xls(book) => book.read(&name, &mut grid)?,
            Book::Ods(book) => book.read(&name, &mut grid)?,
        }
        if !swaps_dates && grid.has_swapped_dates() {
            if !sheets.is_empty() {
                drop((sheets, grid));
                return convert_with(book, wanted, true);
            }
            swaps_dates = true;
        }
        if swaps_dates {
            grid.mark_swapped_dates()?;
        }
        match sheets.len() {
            _ if grid.is_empty() => continue,
            1.. if wanted != Some(EVERY_SHEET) => return Err(ReadError::SeveralSheets),
            SHEETS_MAX => return Err(ReadError::TooManySheets),
            _ => sheets.push(grid.finish(name, number)?),
        }
        if sheets.iter().map(|it| it.csv.len()).sum::<usize>() > BYTES_MAX {
            return Err(ReadError::TooLarge);
        }
    }
    if let (Some(EVERY_SHEET), Some(first)) = (wanted, sheets.first_mut()) {
        first.marks.skipped_sheets = hidden;
    }
    Ok(sheets)
}

/// Returns the unpacked size. Unpacks every entry, because the declared sizes can be wrong.
pub(super) fn check_size(file: &[u8], bytes_max: usize) -> Result<u64, ReadError> {
    if file.len() > bytes_max {
        return Err(ReadError::TooLarge);
    }
    if file.starts_with(XLS_SIGNATURE) {
        return Ok(file.len() as u64);
    }
    let mut archive = package::open(file)?;
    let mut left = bytes_max as u64;
    for index in 0..archive.len() {
        let entry = archive.by_index(index).or(Err(ReadError::Damaged))?;
        let bytes =
            io::copy(&mut entry.take(left + 1), &mut io::sink()).or(Err(ReadError::Damaged))?;
        left = left.checked_sub(bytes).ok_or(ReadError::TooLarge)?;
    }
    Ok(bytes_max as u64 - left)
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
