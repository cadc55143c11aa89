//! Reads tables as offices save them: workbooks, or text with any usual separator and line end.
//!
//! Text is streamed in constant memory. Every line below the header is part of a record or counted
//! as blank, and a malformed line does not affect its neighbours.

mod child;
mod ods;
mod package;
mod sheet;
mod splitter;
#[cfg(test)]
mod tests;
mod window;
mod workbook;
mod xls;
mod xlsx;

use std::cmp::Reverse;
use std::io::{self, BufRead};
use std::sync::Arc;

use banyan_domain::values::FaultReason;

use crate::forms::{LINE_BYTES_MAX, OpenFault};
use crate::reasons;
pub use child::isolate_workbooks;
use sheet::Marks;
use splitter::Splitter;
pub(crate) use window::Window;
pub use workbook::write_workbook;

/// Records searched for the header.
const HEADER_SEARCH_RECORDS: usize = 30;
/// A record with this many known column names is the header.
pub(crate) const HEADER_NAMES_MIN: usize = 3;

/// The sheet name that selects every visible sheet. No sheet can have it.
const EVERY_SHEET: &str = "*";

/// Settings that cannot be detected from a file.
#[derive(Debug, Clone, Default)]
pub struct Options {
    /// WHATWG label of the encoding, for text that is neither UTF-8 nor UTF-16. Forms can also
    /// be converted from the fonts `tcvn3` and `vni`.
    pub encoding: Option<String>,
    /// Name of the sheet, for a workbook with several. For forms, `*` reads all visible ones.
    pub sheet: Option<String>,
}

/// The current record of a [`Table`].
#[derive(Default)]
pub(crate) struct Record {
    /// Its first line, from 1.
    pub(crate) line: u64,
    /// Lines between the header and this record that hold more than ASCII white space. Idempotency
    /// keys depend on this definition, so it must not change.
    pub(crate) ordinal: u64,
    /// Its bytes, without the line end.
    pub(crate) raw: Vec<u8>,
    pub(crate) lacks_line_end: bool,
    too_long: bool,
}

pub(crate) struct Table<R> {
    window: Window<R>,
    /// `None` until the header is read; records are then whole lines, as JSON Lines needs.
    splitter: Option<Splitter>,
    /// Cells in the header; zero until it is read.
    width: usize,
    lines: u64,
    next_ordinal: u64,
    has_line_feeds: bool,
    pub(crate) blank_rows: u64,
    pub(crate) record: Record,
    /// `None` for a text file.
    pub(crate) sheet: Option<Arc<Marks>>,
    /// Added to the lines of one of several sheets, to make them unique in the file.
    pub(crate) line_base: u64,
    /// Bytes of the file that earlier sheets stand for.
    offset_base: u64,
    /// A record with this many known column names is the header.
    pub(crate) names_min: usize,
    /// The rows above the header, and those of the header, which a list may repeat on each page.
    pub(crate) titles: Vec<Vec<String>>,
    pub(crate) header: Vec<Vec<String>>,
    /// The line of each title.
    pub(crate) title_lines: Vec<u64>,
}

impl<R: BufRead> Table<R> {
    pub(crate) fn open(input: R, options: &Options) -> Result<Self, OpenFault> {
        match <[Self; 1]>::try_from(Self::open_all(input, options, &|| false)?) {
            Ok([table]) => Ok(table),
            Err(tables) if tables.is_empty() => Err(OpenFault::Empty),
            Err(_) => Err(OpenFault::Malformed(reasons::ONE_SHEET)),
        }
    }

    /// The table of a text file, or one for each chosen sheet that has data.
    pub(crate) fn open_all(
        input: R,
        options: &Options,
        stop: &dyn Fn() -> bool,
    ) -> Result<Vec<Self>, OpenFault> {
        let mut window = Window::new(input);
        let Some(sheets) = window.detect(options, stop)? else {
            return Ok(vec![Self::new(window, None)]);
        };
        let rows = sheets
            .iter()
            .map(|it| memchr::memchr_iter(b'\n', &it.csv).count());
        let lines_per_sheet = match sheets.len() {
            0 | 1 => 0,
            _ => 10_u64.pow(rows.max().unwrap_or(0).max(999).ilog10() + 1),
        };
        let share = window.read_bytes() / sheets.len().max(1) as u64;
        let table = |(index, sheet): (u64, sheet::Sheet)| Self {
            line_base: sheet.marks.number * lines_per_sheet,
            offset_base: index * share,
            sheet: Some(Arc::new(sheet.marks)),
            ..Self::new(Window::of_text(sheet.csv, share), None)
        };
        Ok((0..).zip(sheets).map(table).collect())
    }

    fn new(window: Window<R>, splitter: Option<Splitter>) -> Self {
        Self {
            window,
            sheet: None,
            line_base: 0,
            offset_base: 0,
            names_min: HEADER_NAMES_MIN,
            titles: Vec::new(),
            title_lines: Vec::new(),
            header: Vec::new(),
            splitter,
            width: 0,
            lines: 0,
            next_ordinal: 0,
            has_line_feeds: false,
            blank_rows: 0,
            record: Record::default(),
        }
    }

    /// Finds the separator, skips title rows and returns the names in the header.
    pub(crate) fn read_header(
        &mut self,
        is_name: impl Fn(&str) -> bool,
    ) -> Result<Vec<String>, OpenFault> {
        let (separator, line) =
            find_header(self.window.ahead(), &is_name, self.names_min)?.ok_or(OpenFault::Empty)?;
        self.splitter = Some(Splitter::new(separator));
        while self.advance()? && self.record.line < line {
            let cells = self.splitter.iter().flat_map(Splitter::cells);
            let numbers = cells.filter(|cell| cell.bytes().any(|byte| byte.is_ascii_digit()));
            if numbers.count() >= 3 {
                return Err(OpenFault::Malformed(
                    reasons::ABOVE_HEADER.with(&[&self.record.line, &line]),
                ));
            }
            self.titles.push(self.owned_cells());
            self.title_lines.push(self.line());
        }
        self.header.push(self.owned_cells());
        let names = self.cells().map_err(OpenFault::Malformed)?;
        let names: Vec<String> = names.map(|name| name.trim().to_owned()).collect();
        (self.width, self.next_ordinal, self.blank_rows) = (names.len(), 0, 0);
        self.window.fill()?;
        Ok(names)
    }

    /// Returns to the start of a sheet, as if it had no header.
    pub(crate) fn rewind(&mut self) {
        self.window.rewind();
        self.splitter = Some(Splitter::new(b','));
        (self.width, self.lines, self.next_ordinal, self.blank_rows) = (0, 0, 0, 0);
        (self.titles, self.header, self.record) = Default::default();
    }

    /// Sets the number of cells in a row, for a header that extends beyond its first row.
    pub(crate) fn widen(&mut self, width: usize) {
        self.width = width;
    }

    /// A table of the whole records in the next 64 KiB, and whether they are all that remain.
    pub(crate) fn peek(&mut self) -> io::Result<(Table<&'static [u8]>, bool)> {
        self.window.fill()?;
        let (ahead, is_all) = (self.window.ahead(), self.window.sees_end());
        let end = memchr::memrchr2(b'\r', b'\n', ahead).map_or(0, |at| at + 1);
        let text = if is_all { ahead } else { &ahead[..end] };
        let splitter = self.splitter.as_ref().map(|it| Splitter::new(it.separator));
        let table = Table {
            width: self.width,
            lines: self.lines,
            sheet: self.sheet.clone(),
            titles: self.titles.clone(),
            header: self.header.clone(),
            ..Table::new(Window::of_text(text.to_vec(), 0), splitter)
        };
        Ok((table, is_all))
    }

    /// The record's line, unique among the sheets of the file.
    pub(crate) fn line(&self) -> u64 {
        self.line_base + self.record.line
    }

    fn row(&self) -> u32 {
        self.record.line.saturating_sub(1) as u32
    }

    /// Whether the record is a hidden row of a sheet, or has struck-out text.
    pub(crate) fn is_hidden(&self) -> bool {
        self.sheet
            .as_ref()
            .is_some_and(|it| it.hidden.contains(&self.row()))
    }

    /// The column of a cell of the record that has a comment.
    pub(crate) fn commented_column(&self) -> Option<usize> {
        let column = self.sheet.as_ref()?.comments.get(&self.row())?;
        Some(*column as usize)
    }

    /// Whether the column has a cell that the spreadsheet stores as a date.
    pub(crate) fn has_date_cell(&self, column: usize) -> bool {
        let sheet = self.sheet.as_ref();
        sheet.is_some_and(|it| it.date_columns.contains(&(column as u32)))
    }

    /// What a cell of the record displays, if that is not what it stores.
    pub(crate) fn shown(&self, column: usize) -> Option<&str> {
        let row = self.sheet.as_ref()?.shown.get(&self.row())?;
        row.get(&(column as u32)).map(String::as_str)
    }

    /// The first and last column of each cell of the record that is merged across columns.
    pub(crate) fn spans(&self) -> impl Iterator<Item = (usize, usize)> {
        let spans = self.sheet.iter().flat_map(|it| &it.spans);
        spans
            .filter(|[row, ..]| *row == self.row())
            .map(|[_, first, last]| (*first as usize, *last as usize))
    }

    /// The record's cells, however many they are; none if it is unreadable.
    pub(crate) fn loose_cells(&self) -> impl Iterator<Item = &str> {
        self.splitter
            .iter()
            .filter(|_| !self.record.too_long)
            .flat_map(Splitter::cells)
    }

    pub(crate) fn owned_cells(&self) -> Vec<String> {
        self.loose_cells().map(str::to_owned).collect()
    }

    /// Moves to the next record that is not blank. Returns `false` at the end of the input.
    pub(crate) fn advance(&mut self) -> io::Result<bool> {
        loop {
            self.window.fill()?;
            if self.window.ahead().is_empty() {
                return Ok(false);
            }
            self.read_record()?;
            if !self.is_blank() {
                return Ok(true);
            }
            self.blank_rows += 1;
        }
    }

    /// The record as text, or why it is unreadable.
    pub(crate) fn text(&self) -> Result<&str, FaultReason> {
        if self.record.too_long {
            return Err(reasons::LINE_LONG.with(&[&LINE_BYTES_MAX]));
        }
        std::str::from_utf8(&self.record.raw)
            .map_err(|error| reasons::NOT_UTF8.with(&[&(error.valid_up_to() + 1)]))
    }

    /// One cell for each column of the header, or why the record is unreadable.
    pub(crate) fn cells(&self) -> Result<impl Iterator<Item = &str>, FaultReason> {
        self.text()?;
        let splitter = self.splitter.as_ref().filter(|splitter| splitter.count > 0);
        let splitter = splitter.ok_or(reasons::QUOTE)?;
        let (found, width) = (splitter.count, self.width);
        // A workbook omits trailing empty cells. In text, another width may mean shifted cells.
        if width > 0 && (found > width || (found < width && self.sheet.is_none())) {
            return Err(reasons::WIDTH.with(&[&found, &width]));
        }
        Ok(splitter
            .cells()
            .chain(std::iter::repeat_n("", width.saturating_sub(found))))
    }

    /// Refuses a workbook cell that no longer holds what was typed into it.
    pub(crate) fn check_cell(&self, cell: &str, takes_date: bool) -> Result<(), FaultReason> {
        if self.sheet.is_none() {
            return Ok(());
        }
        let is_date = cell.find('-') == Some(4) && crate::values::date(cell).is_ok();
        match cell {
            sheet::NO_VALUE => Err(reasons::FORMULA),
            sheet::YEAR_OR_DATE => Err(reasons::YEAR_AS_DATE),
            _ if takes_date && cell.contains(sheet::EITHER) => Err(reasons::SWAPPED),
            _ if is_date && !takes_date => Err(reasons::TURNED_DATE),
            _ => Ok(()),
        }
    }

    /// Up to 64 KiB of the text after the current record.
    pub(crate) fn ahead(&self) -> &[u8] {
        self.window.ahead()
    }

    pub(crate) fn offset(&self) -> u64 {
        self.offset_base + self.window.offset()
    }

    fn read_record(&mut self) -> io::Result<()> {
        let ahead = self.window.ahead();
        let (mut end, mut next) = line_end(ahead, 0);
        self.lines += 1;
        let record = &mut self.record;
        (record.line, record.ordinal) = (self.lines, self.next_ordinal);
        record.too_long = end > LINE_BYTES_MAX;
        let has_text = |line: &[u8]| !line.trim_ascii().is_empty();
        self.next_ordinal += u64::from(record.too_long || has_text(&ahead[..end]));
        if let Some(splitter) = &mut self.splitter
            && !record.too_long
            && splitter.split(&ahead[..end]).is_none()
            && ahead[..end].contains(&b'"')
        {
            match splitter
                .split(ahead)
                .filter(|length| *length <= LINE_BYTES_MAX)
            {
                Some(length) if self.width == 0 || splitter.is_one_row(self.width) => {
                    while end < length {
                        (end, next) = line_end(ahead, next);
                        self.lines += 1;
                    }
                    let continued = ahead[..end].split(|byte| *byte == b'\n').skip(1);
                    self.next_ordinal += continued.filter(|line| has_text(line)).count() as u64;
                }
                _ => splitter.count = 0,
            }
        }
        record.raw.clear();
        record.raw.extend_from_slice(&ahead[..end]);
        record.lacks_line_end = end == next && !record.too_long;
        while record.too_long && end > 0 {
            self.window.consume(end);
            self.window.fill()?;
            (end, next) = line_end(self.window.ahead(), 0);
        }
        // In a file with line feeds, a stray CR must not shift the keys of later rows.
        match self.window.ahead()[end..next] {
            [b'\r'] if self.has_line_feeds => self.next_ordinal = record.ordinal,
            [.., b'\n'] => self.has_line_feeds = true,
            _ => {}
        }
        self.window.consume(next);
        Ok(())
    }

    fn is_blank(&self) -> bool {
        if self.record.raw.iter().any(u8::is_ascii_alphanumeric) {
            return false;
        }
        let is_empty = |text: &str| text.trim_start_matches('\u{feff}').trim().is_empty();
        let has_empty_cells =
            |splitter: &Splitter| splitter.count > 0 && splitter.cells().all(is_empty);
        self.text()
            .is_ok_and(|text| is_empty(text) || self.splitter.as_ref().is_some_and(has_empty_cells))
    }
}

/// Returns where the line at `start` ends and where the next one starts.
fn line_end(text: &[u8], start: usize) -> (usize, usize) {
    let end = memchr::memchr2(b'\r', b'\n', &text[start..]).map_or(text.len(), |at| start + at);
    match text[end..] {
        [] => (end, end),
        // Line ends that were converted twice. The first CR is part of the idempotency key.
        [b'\r', b'\r', b'\n', ..] => (end + 1, end + 3),
        [b'\r', b'\n', ..] => (end, end + 2),
        _ => (end, end + 1),
    }
}

/// Returns the separator and line of the header, or of the first record if none looks like one.
fn find_header(
    start: &[u8],
    is_name: &dyn Fn(&str) -> bool,
    names_min: usize,
) -> io::Result<Option<(u8, u64)>> {
    let mut first = None;
    for separator in *b",;\t|" {
        let mut probe = Table::new(Window::new(start), Some(Splitter::new(separator)));
        for _ in 0..HEADER_SEARCH_RECORDS {
            if !probe.advance()? {
                break;
            }
            let cells: Vec<&str> = probe.cells().into_iter().flatten().collect();
            if cells.iter().filter(|cell| is_name(cell.trim())).count() >= names_min {
                return Ok(Some((separator, probe.record.line)));
            }
            first = first.max(Some((Reverse(probe.record.line), cells.len(), separator)));
        }
    }
    Ok(first.map(|(Reverse(line), _, separator)| (separator, line)))
}
