//! Keys and values of the [statistics](banyan_domain::statistics).
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x70 | scope 7, first birth year 2 | for each cell: kind 1, arguments 2, count 4 |
//! | 0x71 | year 2, scope 7 | the same |
//!
//! A scope is 0 and a locality, or 1 and a locality that has only a province.

use banyan_domain::indexes::Measure;
use banyan_domain::statistics::{Cell, Counts, Movement, Period, RowKey, Scope};
use banyan_domain::{Locality, ProvinceCode, Sex};

use super::places::locality_bytes;
pub use super::tags::{COHORT, EVENTS};

pub(in crate::state) fn key(&RowKey(scope, period): &RowKey) -> [u8; 10] {
    let (kind, locality) = match scope {
        Scope::Locality(locality) => (0, locality),
        Scope::Province(province) => (
            1,
            Locality {
                province,
                ..Locality::default()
            },
        ),
    };
    let (tag, year, year_at, scope_at) = match period {
        Period::Cohort(year) => (COHORT, year, 8, 1),
        Period::Events(year) => (EVENTS, year, 1, 3),
    };
    let mut key = [tag; 10];
    key[year_at..][..2].copy_from_slice(&year.to_be_bytes());
    key[scope_at] = kind;
    key[scope_at + 1..][..6].copy_from_slice(&locality_bytes(&locality));
    key
}

pub(in crate::state) fn value(counts: &Counts) -> Vec<u8> {
    let mut value = Vec::with_capacity(7 * counts.len());
    for (cell, count) in counts {
        value.extend(cell_bytes(*cell));
        value.extend(count.to_be_bytes());
    }
    value
}

pub(in crate::state) fn parse_value(value: &[u8]) -> Option<Counts> {
    let (cells, []) = value.as_chunks::<7>() else {
        return None;
    };
    let mut counts = Counts::with_capacity(cells.len() + 1);
    for &[kind, first, second, count @ ..] in cells {
        let province = || ProvinceCode::new(str::from_utf8(&[first, second]).ok()?).ok();
        let cell = match kind {
            1 => Cell::Residents(first, Sex::from_code(second.into())?),
            2 => Cell::CardHolders(first, second),
            3 => Cell::Quality(Measure(first)),
            4 => Cell::Births,
            5 => Cell::Deaths,
            6 => Cell::MovedIn(province()?),
            7 => Cell::MovedOut(province()?),
            8 => Cell::Monthly(first, Movement::from_code(second.into())?),
            _ => return None,
        };
        counts.push((cell, u32::from_be_bytes(count)));
    }
    Some(counts)
}

pub(in crate::state) fn cell_bytes(cell: Cell) -> [u8; 3] {
    let moved = |kind, province: ProvinceCode| {
        let digits = province.as_str().as_bytes();
        [kind, digits[0], digits[1]]
    };
    match cell {
        Cell::Residents(offset, sex) => [1, offset, sex as u8],
        Cell::CardHolders(offset, last_age) => [2, offset, last_age],
        Cell::Quality(measure) => [3, measure.0, 0],
        Cell::Births => [4, 0, 0],
        Cell::Deaths => [5, 0, 0],
        Cell::MovedIn(province) => moved(6, province),
        Cell::MovedOut(province) => moved(7, province),
        Cell::Monthly(month, movement) => [8, month, movement as u8],
    }
}
