//! Reads a sheet of an `.xlsx` workbook.

use std::io::Cursor;

use calamine::{DataRef, Xlsx};
use quick_xml::events::Event;

use super::package::{self, Archive, attribute, elements};
use super::sheet::{Grid, NO_VALUE, Position};
use super::workbook::ReadError;

pub(super) type Book<'a> = Xlsx<Cursor<&'a [u8]>>;

pub(super) fn read(
    book: &mut Book<'_>,
    file: &[u8],
    name: &str,
    grid: &mut Grid<'_>,
) -> Result<(), ReadError> {
    grid.merged = book
        .merge_cells_by_sheet_name(name)
        .or(Err(ReadError::Damaged))?;
    let mut reader = book
        .worksheet_cells_reader(name)
        .or(Err(ReadError::Damaged))?;
    while let Some((cell, style)) = reader
        .next_cell_with_style_id()
        .or(Err(ReadError::Damaged))?
    {
        let (at, style) = (cell.get_position(), reader.styles().get(style));
        let value: calamine::Data = cell.get_value().clone().into();
        let format = style.and_then(|it| it.number_format.as_ref());
        grid.value(at, &value, format.map_or("", |it| &it.format_code))?;
        let font = style.and_then(|it| it.font.as_ref());
        if value != calamine::Data::Empty && font.is_some_and(|it| it.strikethrough) {
            grid.hide(at.0..at.0.saturating_add(1));
        }
    }
    if grid.is_empty() {
        return Ok(());
    }
    // The library does not report comments or hidden rows.
    let mut archive = package::open(file)?;
    let (part, mut number) = (part_of(&mut archive, name)?, 0_u32);
    mark_comments(&mut archive, &part, grid)?;
    let mut has_formula = false;
    package::walk(&mut archive, &part, |event| {
        let Event::Start(tag) = event else {
            return Ok(());
        };
        match tag.local_name().into_inner() {
            "f" => has_formula = true,
            "row" => {
                number = attribute(&tag, "r")
                    .parse()
                    .unwrap_or(number.saturating_add(1));
                if matches!(attribute(&tag, "hidden").as_str(), "1" | "true")
                    || attribute(&tag, "ht").parse() == Ok(0.0_f64)
                {
                    grid.hide(number.saturating_sub(1)..number);
                }
            }
            _ => {}
        }
        Ok(())
    })?;
    if has_formula {
        drop(reader);
        mark_uncalculated(book, name, grid)?;
    }
    Ok(())
}

/// Libraries save formulas without their results. Such a cell must not be read as empty.
fn mark_uncalculated(
    book: &mut Book<'_>,
    name: &str,
    grid: &mut Grid<'_>,
) -> Result<(), ReadError> {
    let mut reader = book
        .worksheet_cells_reader(name)
        .or(Err(ReadError::Damaged))?;
    while let Some(cell) = reader
        .next_cell_with_formula_metadata()
        .or(Err(ReadError::Damaged))?
    {
        if cell.formula.is_some() && cell.value == DataRef::Empty {
            grid.text(cell.pos, NO_VALUE.to_owned())?;
        }
    }
    Ok(())
}

fn mark_comments(
    archive: &mut Archive<'_>,
    sheet: &str,
    grid: &mut Grid<'_>,
) -> Result<(), ReadError> {
    let (folder, name) = sheet.split_at(sheet.rfind('/').map_or(0, |at| at + 1));
    let (links, mut target) = (format!("{folder}_rels/{name}.rels"), None);
    if package::find(archive, &links).is_some() {
        elements(archive, &links, "Relationship", |tag| {
            if attribute(tag, "Type").ends_with("/comments") {
                target = Some(attribute(tag, "Target"));
            }
        })?;
    }
    let Some(target) = target else {
        return Ok(());
    };
    let mut path = Vec::from_iter(folder.split_terminator('/'));
    for step in target.split('/') {
        match step {
            "" => path.clear(),
            "." => {}
            ".." => _ = path.pop(),
            _ => path.push(step),
        }
    }
    elements(archive, &path.join("/"), "comment", |tag| {
        if let Some(at) = position(&attribute(tag, "ref")) {
            grid.comment(at);
        }
    })
}

/// Reads a reference such as `AB12`.
fn position(reference: &str) -> Option<Position> {
    let (letters, row) = reference.split_at(reference.find(|it: char| !it.is_ascii_uppercase())?);
    let column = letters
        .bytes()
        .take(3)
        .fold(0, |sum, it| sum * 26 + u32::from(it - b'A') + 1);
    row.parse::<u32>()
        .ok()?
        .checked_sub(1)
        .zip(u32::checked_sub(column, 1))
}

/// The path of a sheet in the archive.
fn part_of(archive: &mut Archive<'_>, sheet: &str) -> Result<String, ReadError> {
    let (mut book, mut id, mut target) = ("xl/workbook.xml".to_owned(), None, String::new());
    elements(archive, "_rels/.rels", "Relationship", |tag| {
        if attribute(tag, "Type").ends_with("/officeDocument") {
            book = attribute(tag, "Target").trim_start_matches('/').to_owned();
        }
    })?;
    elements(archive, &book, "sheet", |tag| {
        if id.is_none() && attribute(tag, "name") == sheet {
            id = Some(attribute(tag, "id"));
        }
    })?;
    let (folder, name) = book.split_at(book.rfind('/').map_or(0, |at| at + 1));
    elements(
        archive,
        &format!("{folder}_rels/{name}.rels"),
        "Relationship",
        |tag| {
            if Some(attribute(tag, "Id")) == id {
                target = attribute(tag, "Target");
            }
        },
    )?;
    Ok(target
        .strip_prefix('/')
        .map_or_else(|| format!("{folder}{target}"), str::to_owned))
}
