//! Reads the names of a table's columns from a header of one or two rows.

use std::io::BufRead;

use super::names::{CONTINUED, Target};
use super::{Column, OpenFault};
use crate::reasons;
use crate::table::Table;
use crate::values::Font;

pub(super) struct Heading {
    pub(super) names: Vec<String>,
    /// The header's first and last row in its sheet.
    pub(super) lines: (u64, u64),
}

pub(super) fn read<R: BufRead>(
    table: &mut Table<R>,
    is_name: &dyn Fn(&str) -> bool,
    font: Option<Font>,
) -> Result<Heading, OpenFault> {
    let font_of = |name: &str| {
        Font::ALL
            .into_iter()
            .find(|it| !name.is_ascii() && is_name(&it.convert(name)))
    };
    let convert = |name: &str| match font {
        Some(font) if !is_name(name) => font
            .read(name, false)
            .ok()
            .flatten()
            .unwrap_or_else(|| name.to_owned()),
        _ => name.to_owned(),
    };
    let names = table.read_header(|name| is_name(name) || font_of(name).is_some())?;
    let mut names: Vec<String> = names.iter().map(|name| convert(name)).collect();
    if let Some(needed) = names
        .iter()
        .filter(|name| !is_name(name))
        .find_map(|name| font_of(name).filter(|it| Font::detect(name) == Some(*it)))
    {
        return Err(OpenFault::Malformed(
            reasons::IN_HEADER.with_reason(needed.advice()),
        ));
    }
    let (first_line, mut spans) = (table.record.line, Vec::from_iter(table.spans()));
    let mut ahead = table.peek()?.0;
    for may_have_names in [true, false] {
        if !ahead.advance()? {
            break;
        }
        let below: Vec<String> = ahead
            .loose_cells()
            .map(|cell| convert(cell.trim()))
            .collect();
        if let Some(joined) = join(&names, &below, is_name).filter(|_| may_have_names) {
            names = joined;
            spans.extend(ahead.spans());
        } else if !is_numbering(below.iter().map(String::as_str)) {
            break;
        }
        table.advance()?;
        table.header.push(table.owned_cells());
    }
    // A name under a merged header is spread over its columns.
    for (first, last) in spans {
        let name = names.get(first).cloned().unwrap_or_default();
        if matches!(Target::of_name(&name), Some(Target::FullName(_))) {
            let last = last.min(first + 2);
            names.resize(names.len().max(last + 1), String::new());
            for empty in names[first..=last].iter_mut().filter(|it| it.is_empty()) {
                *empty = format!("{name}{CONTINUED}");
            }
        }
    }
    table.widen(names.len());
    Ok(Heading {
        names,
        lines: (first_line, table.record.line),
    })
}

/// Joins "Thường trú" above "Tỉnh" and "Xã". Returns `None` unless every cell below repeats the
/// one above it or divides a group, as no row of data does.
fn join(above: &[String], below: &[String], is_name: &dyn Fn(&str) -> bool) -> Option<Vec<String>> {
    fn at(row: &[String], index: usize) -> &str {
        row.get(index).map_or("", String::as_str)
    }
    let (mut names, mut group, mut is_header) = (Vec::new(), "", false);
    for index in 0..above.len().max(below.len()) {
        let (top, part) = (at(above, index), at(below, index));
        if !top.is_empty() {
            group = top;
        }
        if part.is_empty() || part == top {
            is_header |= !part.is_empty();
            names.push(top.to_owned());
            continue;
        }
        let is_divided =
            top.is_empty() || at(above, index + 1).is_empty() && !at(below, index + 1).is_empty();
        if !is_divided || part.contains(|sign: char| sign.is_ascii_digit()) {
            return None;
        }
        let joined = format!("{group} {part}");
        let is_own_name = Target::of_name(group) == Some(Target::FullName(Column::FamilyName));
        let name = if is_own_name { part.to_owned() } else { joined };
        is_header |= is_name(&name);
        names.push(name);
    }
    is_header.then_some(names)
}

/// Whether a row only numbers the columns, as in "(1) (2) (3a) (3b)" or "A B 1 2 3".
pub(super) fn is_numbering<'a>(cells: impl Iterator<Item = &'a str>) -> bool {
    let labels = cells
        .map(|it| it.trim().trim_matches(['(', ')', '-']))
        .filter(|it| !it.is_empty())
        .skip_while(|it| matches!(it.as_bytes(), [b'A'..=b'Z']));
    let (mut count, mut last) = (0, 0);
    for label in labels {
        let digits = label.strip_suffix(|it: char| it.is_ascii_lowercase());
        match digits.unwrap_or(label).parse::<u32>() {
            Ok(number) if number == last + 1 || number == last && digits.is_some() => last = number,
            _ => return false,
        }
        count += 1;
    }
    count >= 3
}
