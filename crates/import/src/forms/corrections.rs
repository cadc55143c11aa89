//! Writes what a row took from other rows and from flags into its cells, so that it can stand alone.

use unicode_normalization::UnicodeNormalization as _;

use super::layout::Layout;
use super::names::Target;
use super::placeholder::is_ditto;
use super::{COLUMNS, Column, Form, places};

/// A row for a workbook of refused rows.
pub(super) struct Copy<'a> {
    pub(super) layout: &'a Layout,
    /// The columns after those of the layout, which the workbook gains as its rows need them.
    pub(super) added: &'a mut Vec<(String, Target)>,
    pub(super) cells: Vec<String>,
}

impl Copy<'_> {
    /// `own` is the row read alone, and `whole` the row as it was read in its list.
    pub(super) fn complete(mut self, own: &Form, whole: &Form, hamlet: &str) -> Vec<String> {
        let name = |first: Column, count| {
            let parts = (0..count).map(|part| whole.get(first.offset(part)));
            Vec::from_iter(parts.filter(|it| !it.is_empty())).join(" ")
        };
        for (index, target) in self.layout.targets.iter().enumerate() {
            let value = match *target {
                _ if !is_ditto(&self.cells[index]) => continue,
                Target::Column(column) | Target::PinOrCmnd(column) => name(column, 1),
                Target::FullName(family) => name(family, 3),
                Target::Hamlet => hamlet.to_owned(),
                _ => continue,
            };
            self.write(*target, &value);
        }
        for column in [Column::HouseholdNumber, Column::HeadPin] {
            if own.get(column).trim().is_empty() {
                self.write(Target::Column(column), whole.get(column));
            }
        }
        let head = Column::HeadFamilyName;
        if own.get(Column::HeadGivenName).trim().is_empty() {
            if self.layout.targets.contains(&Target::Column(head)) {
                self.write_parts(whole, head, 3);
            } else {
                self.write(Target::FullName(head), &name(head, 3));
            }
        }
        for first in COLUMNS.iter().filter(|it| it.name().ends_with("_province")) {
            let place = places::get(whole, *first);
            if place == places::get(own, *first) {
                continue;
            }
            let address = Target::Address(*first);
            if self.layout.targets.contains(&address) && place[4].is_empty() {
                let parts = [3, 2, 1, 0].map(|part| place[part].as_str());
                let parts = Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty()));
                self.write(address, &parts.join(", "));
            } else {
                self.write_parts(whole, *first, 5);
            }
        }
        self.cells
    }

    /// Stands in for a comment or heading, so that the row is refused until an officer clears it.
    pub(super) fn mark_remark(&mut self) {
        let mut cells = self.layout.targets.iter().zip(&self.cells);
        if !cells.any(|(target, cell)| {
            *target == Target::Remark && cell.chars().any(char::is_alphabetic)
        }) {
            self.write(Target::Remark, "Xem danh sách gốc / See the original list");
        }
    }

    fn write_parts(&mut self, form: &Form, first: Column, count: usize) {
        for column in (0..count).map(|part| first.offset(part)) {
            self.write(Target::Column(column), form.get(column));
        }
    }

    fn write(&mut self, target: Target, value: &str) {
        if value.is_empty() {
            return;
        }
        let holds = |it: &Target| match (*it, target) {
            (Target::PinOrCmnd(one), Target::Column(other)) => one == other,
            // Beside columns for its units, an address is the rest.
            (Target::Address(first), Target::Column(other)) => first.offset(3) == other,
            _ => *it == target,
        };
        let added = self.added.iter().map(|it| &it.1);
        let known = self.layout.targets.iter().chain(added).position(holds);
        let index = known.unwrap_or_else(|| {
            self.added.push((target.name(), target));
            self.layout.targets.len() + self.added.len() - 1
        });
        self.cells
            .resize(self.cells.len().max(index + 1), String::new());
        // Among cells in a legacy font, combining marks show that this one is not.
        self.cells[index] = match self.layout.font {
            Some(_) => value.nfd().collect(),
            None => value.to_owned(),
        };
    }
}
