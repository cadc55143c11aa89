//! Reads a sheet of an `.xls` workbook. The library gives the values. Number formats, struck-out
//! text and hidden rows come from the records, which [MS-XLS] section 2.4 describes.

use std::collections::HashMap;
use std::io::{Cursor, Read as _};

use calamine::{Reader as _, Xls, XlsError};

use super::sheet::{Grid, Position};
use super::workbook::{BYTES_MAX, ReadError};

const FORMULA: u16 = 0x0006;
const EOF: u16 = 0x000a;
const NOTE: u16 = 0x001c;
const FONT: u16 = 0x0031;
const BOUND_SHEET: u16 = 0x0085;
const MUL_RK: u16 = 0x00bd;
const XF: u16 = 0x00e0;
const LABEL_SST: u16 = 0x00fd;
const NUMBER: u16 = 0x0203;
const LABEL: u16 = 0x0204;
const ROW: u16 = 0x0208;
const RK: u16 = 0x027e;
const FORMAT: u16 = 0x041e;

pub(super) struct Book<'a> {
    pub(super) values: Xls<Cursor<&'a [u8]>>,
    stream: Vec<u8>,
    /// The offset of each sheet in the stream, with its name.
    sheets: Vec<(usize, String)>,
    formats: HashMap<u16, String>,
    /// For each cell style, its number format and whether its font is struck out.
    styles: Vec<(u16, bool)>,
}

impl<'a> Book<'a> {
    pub(super) fn open(file: &'a [u8]) -> Result<Self, ReadError> {
        let mut container =
            cfb::CompoundFile::open(Cursor::new(file)).or(Err(ReadError::Damaged))?;
        // Encrypted `.xlsx` files and those of Excel 95 use the same container without this stream.
        let (source, mut stream) = (container.open_stream("Workbook"), Vec::new());
        let mut source = source
            .or(Err(ReadError::Unsupported))?
            .take(BYTES_MAX as u64);
        source
            .read_to_end(&mut stream)
            .or(Err(ReadError::Damaged))?;
        let values = Xls::new(Cursor::new(file)).map_err(|error| match error {
            XlsError::Password => ReadError::Unsupported,
            _ => ReadError::Damaged,
        })?;
        let built_in = [
            (16, "d-mmm"),
            (17, "mmm-yy"),
            (18, "h:mm"),
            (19, "h:mm"),
            (20, "h:mm"),
            (21, "h:mm"),
        ];
        let mut formats = HashMap::from(built_in.map(|(id, code)| (id, code.to_owned())));
        let (mut sheets, mut fonts, mut styles) = (Vec::new(), Vec::new(), Vec::new());
        for (kind, data) in records(&stream) {
            match kind {
                BOUND_SHEET => {
                    let offset = usize::from(word(data, 0)) | usize::from(word(data, 2)) << 16;
                    sheets.push((offset, string(data, 7)));
                }
                FONT => fonts.push(word(data, 2) & 0x08 != 0),
                FORMAT => _ = formats.insert(word(data, 0), string(data, 4)),
                XF => {
                    // There is no font number 4.
                    let font = usize::from(word(data, 0));
                    let is_struck = fonts.get(font - usize::from(font > 4)) == Some(&true);
                    styles.push((word(data, 2), is_struck));
                }
                _ => {}
            }
        }
        Ok(Self {
            values,
            stream,
            sheets,
            formats,
            styles,
        })
    }

    pub(super) fn read(&mut self, name: &str, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        let sheet = self.sheets.iter().find(|(_, known)| known == name);
        let stream = sheet.and_then(|(offset, _)| self.stream.get(*offset..));
        let (mut styles, mut hidden) = (HashMap::<Position, u16>::new(), Vec::new());
        for (kind, data) in records(stream.ok_or(ReadError::Damaged)?) {
            let (row, column) = (u32::from(word(data, 0)), u32::from(word(data, 2)));
            match kind {
                ROW if word(data, 12) & 0x20 != 0 => hidden.push(row),
                FORMULA | LABEL | LABEL_SST | NUMBER | RK => {
                    styles.insert((row, column), word(data, 4));
                }
                NOTE => grid.comment((row, column)),
                MUL_RK => {
                    let (cells, _) = data.get(4..).unwrap_or_default().as_chunks::<6>();
                    styles.extend(
                        (column..)
                            .zip(cells)
                            .map(|(column, cell)| ((row, column), word(cell, 0))),
                    );
                }
                _ => {}
            }
        }
        let range = self
            .values
            .worksheet_range(name)
            .or(Err(ReadError::Damaged))?;
        let (top, left) = range.start().unwrap_or_default();
        for (row, column, value) in range.used_cells() {
            let at = (top + row as u32, left + column as u32);
            let style = styles
                .get(&at)
                .and_then(|id| self.styles.get(usize::from(*id)));
            let (format, is_struck) = style.copied().unwrap_or_default();
            grid.value(
                at,
                value,
                self.formats.get(&format).map_or("", String::as_str),
            )?;
            hidden.extend(is_struck.then_some(at.0));
        }
        hidden.into_iter().for_each(|row| grid.hide(row..row + 1));
        grid.merged = self
            .values
            .merge_cells_by_sheet_name(name)
            .or(Err(ReadError::Damaged))?;
        Ok(())
    }
}

/// The type and data of each record, up to the end of the substream.
fn records(mut stream: &[u8]) -> impl Iterator<Item = (u16, &[u8])> {
    std::iter::from_fn(move || {
        let (kind, length) = (word(stream, 0), usize::from(word(stream, 2)));
        let data;
        (data, stream) = stream.get(4..)?.split_at_checked(length)?;
        (kind != EOF).then_some((kind, data))
    })
}

/// The little-endian number at an offset; zero beyond the end.
fn word(data: &[u8], at: usize) -> u16 {
    let bytes = data.get(at..).and_then(<[u8]>::first_chunk);
    bytes.map_or(0, |bytes| u16::from_le_bytes(*bytes))
}

/// The string that fills a record from an offset. Its first byte gives the width of a character.
fn string(data: &[u8], at: usize) -> String {
    match data.get(at..).and_then(<[u8]>::split_first) {
        Some((flags, text)) if flags & 1 == 0 => text.iter().copied().map(char::from).collect(),
        Some((_, text)) => String::from_utf16le_lossy(text.as_chunks::<2>().0.as_flattened()),
        None => String::new(),
    }
}
