//! Recognises the rows between the persons of a list: headings, subtotals and repeated headers.

use std::io::BufRead;

use banyan_domain::values::FaultReason;

use super::Column;
use super::heading::is_numbering;
use super::layout::Layout;
use super::names::Target;
use super::placeholder::{simplified, tells_of_departure};
use crate::reasons;
use crate::table::{HEADER_NAMES_MIN, Table};
use crate::values::{self, Font, SEXES, YEARS, hamlet, same_words};

/// A row that is not a person.
pub(super) enum Divider {
    Hamlet(String),
    Total {
        of_hamlet: bool,
    },
    Header,
    Serial,
    /// Text that may be a heading of another kind. It is refused.
    Text,
    /// A heading such as "Đã chết". It is refused, and so are the rows of its section.
    Departed,
    /// A heading such as "Đang thường trú", which ends that section. It is refused.
    Present,
    /// The header of a table with other columns. It is refused, and so are the rows below it.
    OtherHeader,
}

impl Divider {
    /// The note that counts such rows; `None` if they are not skipped.
    pub(super) fn note(&self) -> Option<FaultReason> {
        match self {
            Self::Hamlet(_) => Some(reasons::COUNT_HEADINGS),
            Self::Total { .. } => Some(reasons::COUNT_TOTALS),
            Self::Header => Some(reasons::COUNT_HEADERS),
            Self::Serial => Some(reasons::COUNT_SERIALS),
            Self::Text | Self::Departed | Self::Present | Self::OtherHeader => None,
        }
    }

    /// Updates the hamlet of the rows below.
    pub(super) fn change_hamlet(&self, hamlet: &mut Option<String>) {
        match self {
            Self::Hamlet(name) => *hamlet = Some(name.clone()),
            Self::Total { of_hamlet: true }
            | Self::Text
            | Self::Departed
            | Self::Present
            | Self::OtherHeader => *hamlet = None,
            Self::Total { .. } | Self::Header | Self::Serial => {}
        }
    }
}

fn is_personal(cell: &str) -> bool {
    cell.len() >= 9 && values::is_digits(cell)
        || values::date(cell).is_ok_and(|it| YEARS.contains(&it.year))
}

/// Whether the record looks like a person, whatever its columns are.
pub(super) fn is_person<R: BufRead>(table: &Table<R>) -> bool {
    let cells = filled(table.loose_cells());
    let is_sex = |cell: &str| cell.eq_ignore_ascii_case("x") || values::word(cell, &SEXES).is_ok();
    let has_sex = cells.iter().any(|it| is_sex(it.1));
    // Four digits alone may be a count.
    cells.len() >= 3
        && cells
            .iter()
            .any(|it| is_personal(it.1) && (has_sex || it.1.len() > 4))
}

/// The cells that are not blank, with their positions.
pub(super) fn filled<'a>(cells: impl Iterator<Item = &'a str>) -> Vec<(usize, &'a str)> {
    let cells = cells.map(str::trim).enumerate();
    cells.filter(|it| !it.1.is_empty()).collect()
}

/// The hamlet that a title above the header names.
pub(super) fn title_hamlet<R>(table: &Table<R>, layout: &Layout) -> Option<String> {
    let mut cells = table.titles.iter().flatten().rev();
    cells.find_map(|it| hamlet::heading(&layout.unicode(it), true))
}

/// The line of a title that tells of a departure, or the first line if the sheet's name does.
pub(super) fn title_departure<R>(table: &Table<R>, layout: &Layout) -> Option<u64> {
    title_line(table, layout.font, tells_of_departure)
}

/// The line of a title that passes a test, or the first line if the sheet's name does.
pub(super) fn title_line<R>(
    table: &Table<R>,
    font: Option<Font>,
    test: fn(&str) -> bool,
) -> Option<u64> {
    let tells = |text: &String| {
        let converted = font.and_then(|font| font.read(text, false).ok()?);
        // "Không tính người đã chết" says who is not listed.
        let text = simplified(converted.as_ref().unwrap_or(text));
        let exclusions = [
            "không tính",
            "không kể",
            "không gồm",
            "không bao gồm",
            "trừ ",
        ];
        let end = exclusions.iter().filter_map(|it| text.find(it)).min();
        test(&text[..end.unwrap_or(text.len())])
    };
    let mut titles = table.titles.iter().zip(&table.title_lines);
    let title = titles.find(|it| it.0.iter().any(tells)).map(|it| *it.1);
    let is_named = table.sheet.as_ref().is_some_and(|it| tells(&it.name));
    title.or(is_named.then_some(table.line_base + 1))
}

/// What the record is, unless it may be a person.
pub(super) fn divider<R: BufRead>(table: &Table<R>, layout: &Layout) -> Option<Divider> {
    if table.loose_cells().any(|it| is_personal(it.trim())) {
        return None;
    }
    let cells = filled(table.loose_cells());
    let repeats = |row: &Vec<String>| {
        let row = filled(row.iter().map(String::as_str));
        row.len() == cells.len()
            && row
                .iter()
                .zip(&cells)
                .all(|(one, other)| one.0 == other.0 && same_words(one.1, other.1))
    };
    if table.header.iter().any(repeats) || is_numbering(table.loose_cells()) {
        return Some(Divider::Header);
    }
    let target = |at: usize| layout.targets.get(at).copied();
    let is_serial = |&(at, cell): &(usize, &str)| {
        matches!(target(at), Some(Target::Ignored | Target::Unnamed))
            && cell.len() <= 6
            && cell.chars().all(|it| "0123456789IVXABCDE.".contains(it))
    };
    if matches!(&cells[..], [cell] if is_serial(cell)) {
        return Some(Divider::Serial);
    }
    let texts = cells
        .iter()
        .filter(|it| !is_serial(it) && !values::is_digits(it.1));
    let texts = Vec::from_iter(texts.map(|(at, cell)| (*at, layout.unicode(cell))));
    let (at, first) = texts.first()?;
    if is_total(first, texts.len() == 1) {
        let of_hamlet = texts.iter().any(|it| hamlet::names_hamlet(&it.1));
        return Some(Divider::Total { of_hamlet });
    }
    let names = texts.iter().filter(|it| Target::of_name(&it.1).is_some());
    if names.count() >= HEADER_NAMES_MIN {
        return Some(Divider::OtherHeader);
    }
    if texts.len() == 1 && tells_of_departure(first) && !table.titles.iter().any(repeats) {
        return Some(Divider::Departed);
    }
    if texts.len() == 1
        && let Some(name) = hamlet::heading(first, false)
    {
        return Some(Divider::Hamlet(name));
    }
    if table.titles.iter().any(repeats) {
        return Some(Divider::Header);
    }
    let (heading, present) = (
        simplified(first),
        ["đang thường trú", "đang cư trú", "hiện có"],
    );
    if texts.len() == 1 && present.iter().any(|it| heading.contains(it)) {
        return Some(Divider::Present);
    }
    // A number and a name are a person who lacks the rest.
    let is_name = target(*at).and_then(Target::column) == Some(Column::FamilyName)
        && cells.iter().any(|it| values::is_digits(it.1));
    (texts.len() == 1 && !is_name).then_some(Divider::Text)
}

/// Diacritics count, because "Tống Công" starts a name.
fn is_total(text: &str, is_alone: bool) -> bool {
    let words = hamlet::words(text);
    match &Vec::from_iter(words.iter().map(String::as_str))[..] {
        ["tổng" | "cộng" | "total" | "subtotal", ..] | ["tong", "so", ..] => true,
        ["tong", "cong", rest @ ..] => is_alone && rest.iter().all(|it| values::is_digits(it)),
        _ => false,
    }
}
