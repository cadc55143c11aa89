//! Tells the values that a row's cells state from those of flags, headings and defaults.

use std::io::BufRead;

use banyan_domain::PersonField;

use super::layout::Layout;
use super::placeholder::is_ditto;
use super::places::{self, Place};
use super::{COLUMNS, Column, Form};
use crate::table::Table;

/// The values of a row that no cell states.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Origin {
    /// Fields that come only from a flag, a heading or a default.
    pub assumed: Vec<PersonField>,
    /// Places whose street is a cell, but whose units are not.
    pub assumed_units: Vec<PersonField>,
    /// Places whose units are cells, but whose street is not.
    pub assumed_streets: Vec<PersonField>,
    /// Fields that an export marks as inferred.
    pub inferred: Vec<PersonField>,
    /// The row is from an export.
    pub is_exported: bool,
}

fn field_of(column: Column) -> Option<PersonField> {
    let path = column.path().strip_prefix("data.")?;
    PersonField::parse(path.split('.').next()?).ok()
}

fn is_blank(text: &str) -> bool {
    text.trim().is_empty()
}

/// The places that a flag, a heading or a PIN may complete, as the row's cells give them.
pub(super) fn own_places(layout: &Layout, form: &Form) -> Vec<(Column, Place)> {
    let usual = [Column::BirthRegistrationProvince, Column::PermanentProvince];
    let others = (layout.supplied_places.iter().copied()).filter(|it| !usual.contains(it));
    let firsts = usual.into_iter().chain(others);
    firsts.map(|it| (it, places::get(form, it))).collect()
}

impl Origin {
    /// Reads the names with which an export marks a row. A later release may know more of them.
    pub(super) fn mark_exported(&mut self, names: &str) {
        let fields = names.split([' ', ';']).map(PersonField::parse);
        self.inferred = fields.filter_map(Result::ok).collect();
        self.is_exported = true;
    }

    /// Compares the complete form of a list's row with its [`own_places`] and with the flags.
    pub(super) fn of<R: BufRead>(
        layout: &Layout,
        table: &Table<R>,
        form: &Form,
        own: &[(Column, Place)],
        heading: Option<&str>,
    ) -> Self {
        let mut origin = Self::default();
        let flagged = layout.flagged_columns(table);
        for field in flagged.iter().filter_map(|it| field_of(*it)) {
            let mut cells = COLUMNS
                .iter()
                .filter(|it| !flagged.contains(it) && !is_blank(form.get(**it)));
            if !origin.assumed.contains(&field) && cells.all(|it| field_of(*it) != Some(field)) {
                origin.assumed.push(field);
            }
        }
        // A ditto mark and a workbook of refused rows also copy what flags have given.
        let has_copies = layout.is_corrections || table.loose_cells().any(is_ditto);
        for (first, own) in own {
            let is_home = *first == Column::PermanentProvince;
            let (whole, supplied) = (
                places::get(form, *first),
                layout.supplied_place(table, form, *first),
            );
            let is_assumed = |part: usize| {
                let is_supplied = whole[part] == supplied[part]
                    || is_home && part == 3 && heading == Some(whole[part].as_str());
                match is_blank(&own[part]) {
                    // A member may have taken the address from the head's cells.
                    true => is_supplied || !is_home,
                    false => is_supplied && has_copies,
                }
            };
            let smallest = [2, 1, 0, 4].into_iter().find(|it| !is_blank(&whole[*it]));
            let street = (!is_blank(&whole[3])).then(|| is_assumed(3));
            let list = match (smallest.map(is_assumed), street) {
                (Some(true), Some(false)) => &mut origin.assumed_units,
                (Some(false), Some(true)) => &mut origin.assumed_streets,
                (Some(true), _) | (_, Some(true)) => &mut origin.assumed,
                _ => continue,
            };
            list.extend(field_of(*first));
        }
        origin
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Format, Reader, Settings};
    use super::*;

    #[test]
    fn only_a_cell_states_a_value() {
        use PersonField::{BirthRegistrationPlace, Ethnicity, Nationalities, PermanentResidence};
        let flags = [
            "office=CA.40",
            "form_number=DS/{line}",
            "ethnicity=Kinh",
            "permanent_province=40",
            "permanent_ward=16681",
        ];
        let settings = Settings {
            supplied: flags.map(|it| it.parse().unwrap()).into(),
            ..Settings::default()
        };
        let list = "pin,full_name,birth_date,sex,ethnicity,permanent_detail\n\
                    040060123451,Lô Văn Tám,1960,male,Thái,Số 5\n\
                    040058123453,Sầm Văn Ba,1958,male,,\n";
        let reader = Reader::open(list.as_bytes(), Format::Csv, &settings, &|| false).unwrap();
        let rows = Vec::from_iter(reader.map(|it| it.unwrap().origin));
        assert_eq!(rows[0].assumed, [Nationalities, BirthRegistrationPlace]);
        assert_eq!(rows[0].assumed_units, [PermanentResidence]);
        let assumed = [
            Ethnicity,
            PermanentResidence,
            Nationalities,
            BirthRegistrationPlace,
        ];
        assert_eq!(rows[1].assumed, assumed);
    }
}
