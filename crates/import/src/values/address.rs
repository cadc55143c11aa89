//! Reads an address in one cell beside the units that other cells or flags give.

use banyan_domain::values::FaultReason;

use super::hamlet::{
    is_below_ward, is_house, is_in, is_number, is_numbered, precedes_local_name, runs_into_ward,
    words,
};
use super::place::{Lookup, split_address};
use super::unit::{AFTER, BEFORE, Miss, has_kind, overlap};
use super::{country, is_digits};
use crate::reasons;

/// A province, a district and a ward, each a name, a code or empty.
pub(crate) type Units<'a> = [&'a str; 3];

pub(crate) fn units_of(place: &[String; 5]) -> Units<'_> {
    [0, 1, 2].map(|level| place[level].trim())
}

impl Lookup {
    /// Whether two sets of units can describe one place. One that says less agrees.
    pub(crate) fn agree(self, one: Units<'_>, other: Units<'_>) -> bool {
        let is_same =
            |(one, other): (&&str, &str)| one.is_empty() || other.is_empty() || *one == other;
        if one == other || one == [""; 3] || other == [""; 3] {
            return true;
        }
        let smallest = |units| {
            self.codes(units)
                .ok()?
                .into_iter()
                .rfind(|it| !it.is_empty())
        };
        match smallest(one).zip(smallest(other)) {
            Some((one, other)) => overlap(&one, &other),
            None => one.iter().zip(other).all(is_same),
        }
    }

    /// The parts of an address; `None` if it is only text within the `given` units.
    ///
    /// # Errors
    /// The text has two readings.
    pub(crate) fn read_address(
        self,
        text: &str,
        given: Units<'_>,
    ) -> Result<Option<[String; 5]>, FaultReason> {
        let parts = self.read_from_end(text, given)?;
        if parts.is_none() && !given[2].is_empty() && self.has_distant_part(text, given) {
            return Err(reasons::OTHER_PLACE);
        }
        Ok(parts)
    }

    /// Whether any part of an address is foreign, or names only units away from the given ward.
    fn has_distant_part(self, text: &str, given: Units<'_>) -> bool {
        let parts = text
            .split([',', ';', '–', '\n', '(', ')'])
            .flat_map(|it| it.split(" - "));
        let mut previous = "";
        parts.map(str::trim).any(|part| {
            let (before, words) = (std::mem::replace(&mut previous, part), words(part));
            let units = units_named(part, &words, before);
            let is_away = |[.., ward]: [String; 3]| !units.iter().any(|it| overlap(it, &ward));
            is_foreign_part(part, &words)
                || !units.is_empty() && self.codes(given).is_ok_and(is_away)
        })
    }

    fn read_from_end(
        self,
        text: &str,
        given: Units<'_>,
    ) -> Result<Option<[String; 5]>, FaultReason> {
        // Most cells end with a house or a hamlet, and need no search among the units.
        let last = text
            .rsplit([',', ';', '-', '–', '\n'])
            .next()
            .unwrap_or_default();
        if is_numbered(last) && !self.ends_elsewhere(last, given) {
            return Ok(None);
        }
        let Some(parts) = split_address(text, self) else {
            return self.read_without_province(text, given);
        };
        let (units, last) = (units_of(&parts), last_part(&parts[3]));
        let is_given = |level: usize| !given[level].is_empty() && self.agree(units, given);
        if let Some(district) = self.namesake_district(units) {
            let words = words(last);
            let is_ward = |start| BEFORE.code(&words[start..].join(" "), 5, &district).is_ok();
            let is_former = (0..words.len()).any(|at| !is_digits(&words[at]) && is_ward(at));
            if is_former || !is_below_ward(last) && !is_given(2) {
                return Err(reasons::WARD_OR_DISTRICT);
            }
        }
        let lacks_ward = parts[4].is_empty() && units[2].is_empty() && !given[2].is_empty();
        if lacks_ward && !(is_given(2) && is_below_ward(last)) {
            return Err(reasons::OTHER_PLACE);
        }
        Ok(Some(parts))
    }

    /// Reads "Xóm 3, xã Kim Liên" within the given province.
    fn read_without_province(
        self,
        text: &str,
        given: Units<'_>,
    ) -> Result<Option<[String; 5]>, FaultReason> {
        if given == [""; 3] {
            return Ok(None);
        }
        if is_distant(last_part(text)) {
            return Err(reasons::OTHER_PLACE);
        }
        let parts = self
            .province_name(given)
            .and_then(|province| split_address(&format!("{text}, {province}"), self));
        if let Some(parts) = parts {
            let units @ [_, district, ward] = units_of(&parts);
            let is_known = self.codes(units).is_ok();
            if !ward.is_empty() && (!district.is_empty() || has_kind(ward) && is_known) {
                return Ok(Some(parts));
            }
            let is_street =
                is_house(last_part(&parts[3])) && !has_kind(ward) && !has_kind(district);
            let is_unit = is_known || has_kind(ward) && !ward.contains('.');
            if is_unit && !is_street && !self.agree(units, given) {
                return Err(reasons::OTHER_PLACE);
            }
            if is_known && !(district.is_empty() && ward.is_empty()) {
                return Ok(None);
            }
        }
        if runs_into_ward(text) || self.ends_elsewhere(last_part(text), given) {
            return Err(reasons::OTHER_PLACE);
        }
        Ok(None)
    }

    /// Whether a text without commas ends with a country or another province. Names of one word,
    /// such as Đức and Mỹ, end too many hamlets' names to count.
    fn ends_elsewhere(self, text: &str, given: Units<'_>) -> bool {
        let words = words(text);
        (1..words.len().saturating_sub(1)).any(|at| {
            let name = words[at..].join(" ");
            let is_province = || {
                [&BEFORE, &AFTER]
                    .iter()
                    .any(|it| it.code(&name, 2, "").is_ok())
            };
            !precedes_local_name(&words[at - 1])
                && !is_digits(&name)
                && (is_province() && !self.agree([&name, "", ""], given)
                    || matches!(country(&name), code if code.len() == 2 && code != "VN"))
        })
    }

    fn province_name(self, units: Units<'_>) -> Option<&'static str> {
        let code = self
            .codes(units)
            .ok()?
            .into_iter()
            .find(|it| !it.is_empty())?;
        AFTER
            .province_name(&code)
            .or_else(|| BEFORE.province_name(&code))
    }

    /// The former district whose name today's ward has, if only the name says which is meant.
    pub(crate) fn namesake_district(self, [province, district, ward]: Units<'_>) -> Option<String> {
        if !district.is_empty() || ward.is_empty() || has_kind(ward) {
            return None;
        }
        let within = |province: &str| {
            let province = BEFORE.code(province, 2, "")?;
            BEFORE.code(ward, 3, &province)
        };
        // The district may have been in a province that was merged into the one named.
        let merged = |_| {
            let [.., code] = self.codes([province, "", ward]).or(Err(Miss::Unknown))?;
            within(BEFORE.province_name(&code).ok_or(Miss::Unknown)?)
        };
        within(province).or_else(merged).ok()
    }
}

/// The units that a part of an address may name, given the part `before` it.
fn units_named(part: &str, words: &[String], before: &str) -> Vec<&'static str> {
    let (Some(first), Some(last)) = (words.first(), words.last()) else {
        return Vec::new();
    };
    match last.as_str() {
        // "Lô HN" is a plot.
        _ if words
            .iter()
            .rev()
            .nth(1)
            .is_some_and(|it| precedes_local_name(it)) => {}
        "hn" => return vec!["01"],
        "hp" => return vec!["31"],
        "sg" | "hcm" | "tphcm" => return vec!["79"],
        _ => {}
    }
    if precedes_local_name(first) && !first.starts_with('q') {
        return Vec::new();
    }
    let is_marked = has_kind(part) || is_in("p|q|tp|tx|tt|tỉnh", first);
    let is_local = if is_number(last) {
        // "P.12" is a room, and a leading "Q1" a block.
        first == "p" || before.is_empty() && !is_marked
    } else {
        !is_marked && is_house(before)
    };
    if is_local {
        return Vec::new();
    }
    let units = [BEFORE.named(part), AFTER.named(part)].concat();
    // Nearly every hamlet and street shares its bare name with a ward somewhere.
    if is_marked || units.iter().any(|it| it.len() < 5) {
        units
    } else {
        Vec::new()
    }
}

/// Whether a part has a foreign kind of street, city or postcode. A foreign word is not enough:
/// Pasteur is a street, and Vinhomes an estate.
fn is_foreign_part(part: &str, words: &[String]) -> bool {
    const SIGNS: &str = "street|road|avenue|ave|blvd|rue|strasse|daero|gil|chome|seoul|busan|\
        incheon|tokyo|osaka|taipei|berlin|praha|moscow|sydney|california|texas|usa";
    let Some(first) = words.first() else {
        return false;
    };
    let has_postcode = matches!(words, [_, .., last] if last.len() == 5 && is_digits(last));
    is_in("xklđ|xkld", first)
        || part.is_ascii()
            && (is_number(first) || !precedes_local_name(first))
            && (has_postcode
                || words.iter().any(|it| is_in(SIGNS, it))
                || part
                    .split(' ')
                    .any(|it| it.ends_with("-ro") || it.ends_with("-gu")))
}

/// Whether a text is the everyday name of a city, or a bare foreign name such as Seoul.
fn is_distant(text: &str) -> bool {
    const CITIES: [&str; 10] = [
        "sài gòn",
        "sai gon",
        "sg",
        "hcm",
        "tphcm",
        "bắc kinh",
        "thượng hải",
        "đài bắc",
        "viêng chăn",
        "băng cốc",
    ];
    let words = words(text);
    let is_foreign = |word: &String| {
        word.len() > 3 && word.bytes().all(|it| it.is_ascii_alphabetic()) && !is_syllable(word)
    };
    !is_below_ward(text)
        && (CITIES.contains(&words.join(" ").as_str())
            || text.is_ascii() && words.iter().any(is_foreign))
}

/// Whether a word without diacritics has one run of vowels, and ends as Vietnamese words can.
fn is_syllable(word: &str) -> bool {
    let is_vowel = |it: char| "aeiouy".contains(it);
    let end = word
        .trim_start_matches(|it| !is_vowel(it))
        .trim_start_matches(is_vowel);
    ["", "c", "ch", "m", "n", "ng", "nh", "p", "t"].contains(&end)
}

fn last_part(text: &str) -> &str {
    text.rsplit(',').next().unwrap_or_default().trim()
}
