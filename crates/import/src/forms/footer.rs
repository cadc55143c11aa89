//! Recognises the totals, dates and signatures below a list.

use std::io::{self, BufRead};

use banyan_domain::values::FaultReason;
use unicode_normalization::UnicodeNormalization as _;

use crate::reasons;
use crate::table::Table;
use crate::values::{self, Font, SEXES};

/// How the first row of a footer starts. Diacritics count, because "Tống Công" starts a name.
const OPENINGS: &str = "tổng|cộng|danh sách này|danh sách gồm|danh sách có|ấn định|người lập|\
    cán bộ lập|xác nhận|ghi chú|lưu ý|nơi nhận|tm.|t/m|thủ trưởng|trưởng công an|trưởng thôn|(ký|\
    tong cong:|tong so|nguoi lap|total|prepared by";
const ROWS_MAX: usize = 40;
/// How much of a row is searched for an opening or a dateline.
const OPENING_BYTES_MAX: usize = 1_000;

/// Whether the record opens a footer, and no row from there to the end may be a person.
pub(super) fn starts<R: BufRead>(table: &mut Table<R>, font: Option<Font>) -> io::Result<bool> {
    if !is_opening(table, font) {
        return Ok(false);
    }
    let (mut rest, is_all) = table.peek()?;
    for _ in 0..ROWS_MAX {
        if !rest.advance()? {
            return Ok(is_all);
        }
        let is_personal = |cell: &str| {
            let cell = cell.trim();
            values::date(cell).is_ok()
                || values::word(cell, &SEXES).is_ok()
                || cell.len() >= 9 && values::is_digits(cell)
        };
        if rest.loose_cells().next().is_none()
            || !is_opening(&rest, font) && rest.loose_cells().any(is_personal)
        {
            break;
        }
    }
    Ok(false)
}

/// A footer that has been skipped.
pub(super) struct Footer {
    /// Counts its rows.
    pub(super) note: FaultReason,
    /// The lines that tell of a death or a departure.
    pub(super) departures: Vec<u64>,
    /// The first line with a cell for which the reader's own test holds.
    pub(super) marked: Option<u64>,
}

/// Skips the footer of a list that registers persons. One that tells of a death or a departure
/// refuses the file, because it does not say which row is meant.
pub(super) fn skip_or_refuse<R: BufRead>(table: &mut Table<R>) -> io::Result<FaultReason> {
    let footer = skip(table, |_| false)?;
    match footer.departures.first() {
        Some(line) => Err(io::Error::new(
            io::ErrorKind::InvalidData,
            reasons::FOOTER_REMARK.with(&[line]),
        )),
        None => Ok(footer.note),
    }
}

/// Skips the footer that the record opens.
pub(super) fn skip<R: BufRead>(
    table: &mut Table<R>,
    marks: impl Fn(&str) -> bool,
) -> io::Result<Footer> {
    let (line, mut count, mut departures, mut marked) = (table.line(), 0, Vec::new(), None);
    loop {
        count += 1;
        if table
            .loose_cells()
            .any(super::placeholder::tells_of_departure)
        {
            departures.push(table.line());
        }
        if table.loose_cells().any(&marks) {
            marked.get_or_insert(table.line());
        }
        if !table.advance()? {
            return Ok(Footer {
                note: reasons::NOTE_FOOTER.with(&[&line, &count]),
                departures,
                marked,
            });
        }
    }
}

fn is_opening<R: BufRead>(table: &Table<R>, font: Option<Font>) -> bool {
    let cells: Vec<&str> = table
        .loose_cells()
        .map(str::trim)
        .filter(|it| !it.is_empty())
        .collect();
    let has_date = cells
        .iter()
        .any(|it| values::date(it).is_ok_and(|date| date.day > 0));
    let text = cells.join(" ");
    let text = font
        .and_then(|font| font.read(&text, false).ok()?)
        .unwrap_or(text);
    let text: String = text[..text.floor_char_boundary(OPENING_BYTES_MAX)]
        .trim_start_matches(['*', ' '])
        .to_lowercase()
        .nfc()
        .collect();
    let is_dateline =
        cells.len() <= 3 && ["ngày", "tháng", "năm"].iter().all(|it| text.contains(it));
    !has_date && (is_dateline || OPENINGS.split('|').any(|it| text.starts_with(it)))
}
