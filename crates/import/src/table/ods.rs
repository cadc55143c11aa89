//! Reads an OpenDocument spreadsheet. The workbook library would drop its merged cells, hidden rows
//! and displayed text.

use std::collections::HashSet;

use calamine::Dimensions;
use quick_xml::escape::unescape;
use quick_xml::events::{BytesStart, Event};

use super::package::{self, Archive, attribute};
use super::sheet::{Grid, NO_VALUE, Parts, Position, YEAR_OR_DATE};
use super::workbook::ReadError;
use crate::values::{self, is_digits};

const CONTENT: &str = "content.xml";

pub(super) struct Book<'a> {
    archive: Archive<'a>,
    /// The name of each sheet, and whether it is visible.
    pub(super) sheets: Vec<(String, bool)>,
    struck_styles: HashSet<String>,
}

impl<'a> Book<'a> {
    pub(super) fn is_in(archive: &Archive<'_>) -> bool {
        archive.index_for_name(CONTENT).is_some()
    }

    pub(super) fn open(mut archive: Archive<'a>) -> Result<Self, ReadError> {
        let (mut sheets, mut style) = (Vec::new(), String::new());
        let (mut struck_styles, mut hidden_styles) = (HashSet::new(), HashSet::new());
        package::walk(&mut archive, CONTENT, |event| {
            let Event::Start(tag) = event else {
                return Ok(());
            };
            let value = |name| attribute(&tag, name);
            match tag.local_name().into_inner() {
                "style" => style = value("name"),
                "table-properties" if value("display") == "false" => {
                    hidden_styles.insert(style.clone());
                }
                "text-properties" if !matches!(&*value("text-line-through-style"), "" | "none") => {
                    struck_styles.insert(style.clone());
                }
                "table" => {
                    sheets.push((value("name"), !hidden_styles.contains(&value("style-name"))))
                }
                _ => {}
            }
            Ok(())
        })?;
        Ok(Self {
            archive,
            sheets,
            struck_styles,
        })
    }

    pub(super) fn read(&mut self, name: &str, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        let (mut row, mut is_inside, mut comments) = (Row::default(), false, 0_u32);
        package::walk(&mut self.archive, CONTENT, |event| {
            let (opened, closed) = match &event {
                Event::Start(tag) => (tag.local_name().into_inner(), ""),
                Event::End(tag) => ("", tag.local_name().into_inner()),
                _ => ("", ""),
            };
            match &event {
                Event::Start(tag) if opened == "table" => {
                    is_inside = attribute(tag, "name") == name
                }
                _ if opened == "annotation" => comments += 1,
                _ if closed == "annotation" => comments = comments.saturating_sub(1),
                Event::Text(text)
                    if is_inside && comments > 0 && text.contains(char::is_alphanumeric) =>
                {
                    grid.comment(row.at)
                }
                _ if !is_inside || comments > 0 => {}
                Event::Start(tag) => row.open(tag, &self.struck_styles, grid)?,
                Event::Text(text) => row.append(text, grid)?,
                Event::GeneralRef(entity) => {
                    let entity = format!("&{};", &**entity);
                    row.append(&unescape(&entity).or(Err(ReadError::Damaged))?, grid)?;
                }
                _ => row.close(closed, grid)?,
            }
            Ok(())
        })
    }
}

/// The row being read, with its current cell.
#[derive(Default)]
struct Row {
    at: Position,
    /// How often the row and the cell are repeated.
    repeats: (u32, u32),
    is_hidden: bool,
    is_struck: bool,
    in_paragraph: bool,
    kind: String,
    value: String,
    shown: String,
}

impl Row {
    fn open(
        &mut self,
        tag: &BytesStart<'_>,
        struck: &HashSet<String>,
        grid: &mut Grid<'_>,
    ) -> Result<(), ReadError> {
        let count = |name| attribute(tag, name).parse().unwrap_or(1_u32).max(1);
        match tag.local_name().into_inner() {
            "table-row" => {
                self.repeats.0 = count("number-rows-repeated");
                self.is_hidden = matches!(&*attribute(tag, "visibility"), "collapse" | "filter");
            }
            "table-cell" | "covered-table-cell" => {
                self.repeats.1 = count("number-columns-repeated");
                self.is_struck = struck.contains(&attribute(tag, "style-name"));
                self.kind = attribute(tag, "value-type");
                self.value = attribute(
                    tag,
                    if self.kind == "date" {
                        "date-value"
                    } else {
                        "value"
                    },
                );
                if tag.attributes().map_while(Result::ok).any(|it| {
                    it.key.local_name().into_inner() == "value-type" && it.value == "error"
                }) {
                    "error".clone_into(&mut self.kind);
                }
                self.shown.clear();
                let end = (
                    self.at.0.saturating_add(count("number-rows-spanned") - 1),
                    self.at
                        .1
                        .saturating_add(count("number-columns-spanned") - 1),
                );
                if end != self.at {
                    grid.charge(0)?;
                    grid.merged.push(Dimensions {
                        start: self.at,
                        end,
                    });
                }
            }
            "span" => self.is_struck |= struck.contains(&attribute(tag, "style-name")),
            "p" | "s" | "tab" | "line-break" => {
                self.in_paragraph = true;
                if !self.shown.is_empty() {
                    self.append(" ", grid)?;
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn append(&mut self, text: &str, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        if self.in_paragraph {
            grid.charge(0)?;
            self.shown.push_str(text);
        }
        Ok(())
    }

    fn close(&mut self, name: &str, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        let rows = self.at.0..self.at.0.saturating_add(self.repeats.0);
        match name {
            "p" => self.in_paragraph = false,
            "table-cell" | "covered-table-cell" => {
                let columns = self.at.1..self.at.1.saturating_add(self.repeats.1);
                self.at.1 = columns.end;
                if !self.shown.is_empty() || !self.value.is_empty() {
                    self.is_hidden |= self.is_struck;
                    for row in rows {
                        columns
                            .clone()
                            .try_for_each(|column| self.add((row, column), grid))?;
                    }
                }
            }
            "table-row" => {
                self.at = (rows.end, 0);
                if self.is_hidden {
                    grid.hide(rows);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn add(&self, at: Position, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        match self.kind.as_str() {
            "date" => self.add_date(at, grid),
            "time" | "error" => grid.text(at, NO_VALUE.to_owned()),
            _ if self.value.is_empty() => grid.text(at, self.shown.clone()),
            _ => {
                let digits = self.shown.replace([' ', '-'], "");
                if digits != self.value
                    && digits.trim_start_matches('0') == self.value
                    && is_digits(&digits)
                {
                    grid.show(at, digits)?;
                }
                grid.text(at, self.value.clone())
            }
        }
    }

    fn add_date(&self, at: Position, grid: &mut Grid<'_>) -> Result<(), ReadError> {
        let (day, time) = self.value.split_once('T').unwrap_or((&self.value, ""));
        let Ok(date) = values::date(day) else {
            return grid.text(at, NO_VALUE.to_owned());
        };
        // The days with the serial numbers 1800 to 2399, and those up to serial number 1.
        if ("1904-12-04"..="1906-07-26").contains(&day)
            || ("1899-12-30"..="1899-12-31").contains(&day)
        {
            return grid.text(at, YEAR_OR_DATE.to_owned());
        }
        let numbers: Vec<&str> = self
            .shown
            .split(|sign: char| !sign.is_ascii_digit())
            .filter(|it| !it.is_empty())
            .collect();
        let names_month =
            self.shown.contains(char::is_alphabetic) && !self.shown.to_lowercase().contains("th");
        let has_year = numbers
            .iter()
            .any(|it| it.parse() == Ok(date.year) || it.parse() == Ok(date.year % 100));
        let parts = match numbers.len() + usize::from(names_month) {
            1 if numbers.iter().any(|it| it.len() > 4) => Parts::All,
            1 | 2 if !has_year => Parts::NoYear,
            1 => Parts::Year,
            2 => Parts::MonthAndYear,
            _ => Parts::All,
        };
        let mut time = time.split(':').map(|it| it.parse().unwrap_or(0));
        let time = (time.next().unwrap_or(0), time.next().unwrap_or(0));
        grid.date(
            at,
            (date.year as u16, date.month as u8, date.day as u8),
            time,
            parts,
        )
    }
}
