//! Parsers for the cells of files: those of [`banyan_wire::text`], and what only files need.

use banyan_domain::values::FaultReason;

use crate::reasons;

mod address;
mod date_order;
mod font;
pub(crate) mod hamlet;
mod place;
mod unit;

pub(crate) use address::units_of;
pub use banyan_wire::text::{
    BLOOD_GROUPS, CodeList, DEATH_KINDS, ETHNICITIES, MARITAL_STATUSES, RELATIONS, RELIGIONS,
    SEXES, compact, country, date, is_digits, split_name, word,
};
pub(crate) use banyan_wire::text::{YEARS, is_one_of, letters, same_words};
pub(crate) use date_order::{depends_on_order, shows_date_order, suggests_month_first};
pub(crate) use font::{Font, has_unicode};
pub(crate) use place::{Lookup, split_address};

pub(crate) const ZEROS_LOST: &str =
    "leading zeros seem lost: format the column as text and retype the value";

/// Whether a conversion of the encoding has replaced letters with question marks or U+FFFD.
#[must_use]
pub fn has_lost_letters(text: &str) -> bool {
    text.contains(char::REPLACEMENT_CHARACTER)
        || text.match_indices('?').any(|(at, _)| {
            text[..at].ends_with(char::is_alphabetic)
                || text[at + 1..].starts_with(char::is_alphabetic)
        })
}

/// Compacts a personal number of `width` digits. It is never padded: a digit missing elsewhere
/// would turn it into another person's number.
pub(crate) fn personal_number(text: &str, width: usize) -> Result<String, FaultReason> {
    let number = compact(text);
    if is_digits(&number) && !number.starts_with('0') && (width - 2..width).contains(&number.len())
    {
        return Err(reasons::ZEROS.with(&[&width, &ZEROS_LOST]));
    }
    if number.contains("E+") || number.contains("e+") {
        return Err(reasons::ROUNDED);
    }
    Ok(number)
}
