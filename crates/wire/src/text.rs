//! Parsers and defaults for values as people type them. The command line, the console, import and
//! the HTTP API share them.
//!
//! A value with two possible readings is refused. Errors name the cause and never the value.

mod codes;
mod date;
mod headings;
mod words;

use banyan_domain::FIELDS;
use banyan_domain::values::{FaultReason, reasons};
use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use crate::person::{Slot, slot};
use crate::v1;
pub use codes::{CodeList, ETHNICITIES, RELIGIONS, ethnicity_of_1979};
pub use date::{YEARS, date, iso_date};
pub use headings::{HEADINGS, heading_of, key_of};
pub use words::*;

/// The value that a birth registration takes for a field or part of this name, if it is not given.
#[must_use]
pub fn birth_default(name: &str) -> Option<&'static str> {
    matches!(name, "nationality" | "nationalities").then_some("VN")
}

/// Normalises the value of a protobuf string field of this name: numbers lose their spaces, and
/// names of countries and list entries become codes. Other text is returned unchanged.
///
/// # Errors
/// The text is not in the field's code list.
pub fn normalise(name: &str, text: &str) -> Result<String, FaultReason> {
    let field = FIELDS.iter().find(|info| info.name == name);
    let mut blank = v1::PersonData::default();
    match (name, field.map(|info| slot(&mut blank, info.field))) {
        ("pin" | "pins" | "other_pin", _) | (_, Some(Slot::Number(_))) => Ok(compact(text)),
        ("country" | "nationality", _) | (_, Some(Slot::Countries(_))) => Ok(country(text)),
        (_, Some(Slot::Code(_, list))) if !text.is_empty() => list.code(text),
        _ => Ok(text.to_owned()),
    }
}

/// Parses a place: `40`, `412`, `16681` or `40/412/16681`, or a country such as `FR`, each with an
/// optional `:address`. The codes are not looked up.
///
/// # Errors
/// A message that describes the notation.
pub fn place(text: &str) -> Result<v1::Place, &'static str> {
    const NOTATION: &str = "must be a place: a code of 2 (province), 3 (district) or 5 (ward) \
        digits or all three as 40/412/16681, then `:address` if wanted; abroad: a country as FR, \
        then `:address`";
    let (codes, detail) = text.split_once(':').unwrap_or((text, ""));
    let mut place = v1::Place {
        country: "VN".to_owned(),
        detail: detail.trim().to_owned(),
        ..v1::Place::default()
    };
    let codes = codes.trim();
    if codes.len() == 2 && codes.bytes().all(|byte| byte.is_ascii_uppercase()) {
        codes.clone_into(&mut place.country);
        return Ok(place);
    }
    for code in codes.split('/').map(str::trim) {
        let unit = match code.len() {
            2 => &mut place.province,
            3 => &mut place.district,
            5 => &mut place.ward,
            _ => return Err(NOTATION),
        };
        if !is_digits(code) {
            return Err(NOTATION);
        }
        code.clone_into(unit);
    }
    Ok(place)
}

/// [`split_name`], with a message for text that is not a name.
///
/// # Errors
/// A reason that describes the notation.
pub fn name(text: &str) -> Result<v1::PersonName, FaultReason> {
    split_name(text).ok_or(reasons::NAME_NOTATION)
}

/// Parses countries separated by commas or semicolons.
#[must_use]
pub fn countries(text: &str) -> Vec<String> {
    let codes = text.split([',', ';']).map(country);
    codes.filter(|code| !code.is_empty()).collect()
}

/// Whether `text` is one or more ASCII digits.
#[must_use]
pub fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Removes the spaces from an identifier such as `040 187 000 001`.
#[must_use]
pub fn compact(text: &str) -> String {
    text.trim_start_matches('\u{feff}')
        .split_whitespace()
        .collect()
}

fn country_rows() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("text/countries.txt")
        .lines()
        .filter_map(|line| line.split_once(' ').filter(|(code, _)| *code != "#"))
}

/// Each country's code, Vietnamese name and English name. Viet Nam is first.
pub fn country_names() -> impl Iterator<Item = (&'static str, &'static str, &'static str)> {
    country_rows().map(|(code, names)| {
        let mut names = names.split('|');
        let vietnamese = names.next().unwrap_or(code);
        (code, vietnamese, names.next().unwrap_or(vietnamese))
    })
}

/// Normalises a country code, or returns the code for a Vietnamese or English name. Two ASCII
/// letters are always a code.
#[must_use]
pub fn country(text: &str) -> String {
    let text = text.trim();
    let named = if text.is_ascii() && text.len() <= 2 {
        None
    } else {
        country_rows().find(|(_, names)| is_one_of(text, names))
    };
    named.map_or(text, |(code, _)| code).to_ascii_uppercase()
}

/// Splits a name. A name of one word is a given name; of two words, family and given.
#[must_use]
pub fn split_name(text: &str) -> Option<v1::PersonName> {
    if text.contains('|') {
        let parts: Vec<&str> = text.split('|').map(str::trim).collect();
        let [family, middle, given] = parts.as_slice() else {
            return None;
        };
        return Some(name_of(family, (*middle).to_owned(), given));
    }
    let words: Vec<&str> = text.split_whitespace().collect();
    match words.as_slice() {
        [] => None,
        [given] => Some(name_of("", String::new(), given)),
        [family, middle @ .., given] => Some(name_of(family, middle.join(" "), given)),
    }
}

fn name_of(family: &str, middle: String, given: &str) -> v1::PersonName {
    v1::PersonName {
        family: family.to_owned(),
        middle,
        given: given.to_owned(),
    }
}

/// Whether `typed` matches one of `names`, which are separated by `|`.
#[must_use]
pub fn is_one_of(typed: &str, names: &str) -> bool {
    names.split('|').any(|name| same_words(typed, name))
}

/// Compares without regard to case, spacing and punctuation. Diacritics may be omitted or placed
/// differently (Hoà, Hòa), but not replaced: "Hộ" is not "Họ".
#[must_use]
pub fn same_words(typed: &str, known: &str) -> bool {
    let marks = |text: &str| {
        let mut marks: Vec<char> = text.nfd().filter(|sign| is_combining_mark(*sign)).collect();
        marks.sort_unstable();
        marks
    };
    letters(typed).eq(letters(known)) && (typed.is_ascii() || marks(typed) == marks(known))
}

/// The letters and digits of a text in lower case, without diacritics.
pub fn letters(text: &str) -> impl Iterator<Item = char> {
    text.nfd()
        .filter(|sign| {
            !sign.is_whitespace() && !is_combining_mark(*sign) && !"_-–.,:*/()'’‘".contains(*sign)
        })
        .map(|sign| {
            if "ĐđÐð".contains(sign) {
                'd'
            } else {
                sign.to_ascii_lowercase()
            }
        })
}

/// A JSON member's name in backticks, for an error. `None` if it does not look like an identifier:
/// a client may have put a PIN or a name where a key belongs.
#[must_use]
pub fn member_name(name: &str) -> Option<String> {
    let is_identifier = name.len() <= 40
        && name.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
        && name
            .bytes()
            .all(|it| it.is_ascii_alphanumeric() || b"_-.".contains(&it))
        && name.bytes().filter(u8::is_ascii_digit).count() <= 2;
    is_identifier.then(|| format!("`{name}`"))
}
