//! A person's name in the Vietnamese order: family, middle, given.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use crate::values::date::BirthDate;
use crate::values::faults::{Fault, FaultReason};
use crate::values::letters::{is_letter, lower};
use crate::values::level::FeatureLevel;
use crate::values::limits::{NAME_CHARS_MAX, NAME_PART_CHARS_MAX};
use crate::values::reasons;
use crate::values::spelling::{common, fold, spellings};
use crate::values::text::{bounded, normalise};

const ETH: [char; 2] = ['\u{d0}', '\u{f0}'];

/// Family, middle and given name, NFC. Family and middle may be empty (some ethnic groups use a single name); the given
/// name is never empty. At most [`NAME_CHARS_MAX`] characters with the spaces between.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct PersonName {
    /// Shared, because a record holds several names and the rules copy records.
    full: Arc<str>,
    family_end: u32,
    given_start: u32,
}

impl PersonName {
    /// Normalises and checks the three parts.
    ///
    /// # Errors
    /// Every fault: an empty given name, a part of more than [`NAME_PART_CHARS_MAX`] characters, a whole of more than
    /// [`NAME_CHARS_MAX`], a digit or another character that no name holds, a part without any letter. Fields are `family`, `middle`, `given`.
    pub fn new(family: &str, middle: &str, given: &str) -> Result<Self, Vec<Fault>> {
        let mut faults = Vec::new();
        let parts = [("family", family), ("middle", middle), ("given", given)];
        let [family, middle, given] = parts.map(|(field, raw)| {
            part(raw).unwrap_or_else(|fault| {
                faults.push(fault.at(field));
                Cow::Borrowed("")
            })
        });
        if given.is_empty() && !faults.iter().any(|fault| fault.field == "given") {
            faults.push(Fault::new("given", reasons::EMPTY));
        }
        if !faults.is_empty() {
            return Err(faults);
        }
        let mut full = String::with_capacity(family.len() + middle.len() + given.len() + 2);
        for part in [&family, &middle] {
            if !part.is_empty() {
                full.push_str(part);
                full.push(' ');
            }
        }
        let given_start = full.len() as u32;
        full.push_str(&given);
        let full = bounded(full.into(), NAME_CHARS_MAX).map_err(|fault| vec![fault.at("")])?;
        Ok(Self {
            full: full.into(),
            family_end: family.len() as u32,
            given_start,
        })
    }

    /// Splits a whole name as it is written: first word family, last word given, the rest middle.
    ///
    /// # Errors
    /// As [`PersonName::new`].
    pub fn parse(full: &str) -> Result<Self, Vec<Fault>> {
        let full = normalise(full, NAME_CHARS_MAX).map_err(|fault| vec![fault.at("")])?;
        match full.split_once(' ') {
            None => Self::new("", "", &full),
            Some((family, rest)) => match rest.rsplit_once(' ') {
                None => Self::new(family, "", rest),
                Some((middle, given)) => Self::new(family, middle, given),
            },
        }
    }

    /// Family name, possibly empty.
    #[must_use]
    pub fn family(&self) -> &str {
        &self.full[..self.family_end as usize]
    }

    /// Middle name, possibly empty.
    #[must_use]
    pub fn middle(&self) -> &str {
        self.full[self.family_end as usize..self.given_start as usize].trim_ascii()
    }

    /// Given name, never empty.
    #[must_use]
    pub fn given(&self) -> &str {
        &self.full[self.given_start as usize..]
    }

    /// The parts that are there, in order, with single spaces.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.full
    }

    /// A copy of [`Self::as_str`].
    #[must_use]
    pub fn full(&self) -> String {
        self.as_str().to_owned()
    }

    /// What two spellings of one name share: the whole name in lower case, letter by letter. The tables are part of the state
    /// format (ADR 0019).
    #[must_use]
    pub fn search_key(&self) -> String {
        let mut key = String::with_capacity(self.full.len());
        key.extend(self.full.chars().map(lower));
        key
    }

    /// Whether this is the same name, perhaps with its tone marks placed by the other habit (Hòa, Hoà) or another apostrophe.
    #[must_use]
    pub fn is_spelling_of(&self, other: &Self) -> bool {
        self.matches(other, FeatureLevel::FIRST)
    }

    /// Whether two names are spellings of each other under the rules of `level`.
    #[must_use]
    pub fn matches(&self, other: &Self, level: FeatureLevel) -> bool {
        self == other || common(self.search_key_at(level)) == common(other.search_key_at(level))
    }

    /// The full name, [folded](crate::fold).
    #[must_use]
    pub fn folded(&self) -> String {
        fold(&self.full)
    }

    /// What the equivalent spellings of a name, or of a part of one, have in common.
    #[must_use]
    pub fn spelling(text: &str) -> String {
        let mut key = String::with_capacity(text.len());
        key.extend(text.chars().map(|sign| {
            if ETH.contains(&sign) {
                'đ'
            } else {
                lower(sign)
            }
        }));
        common(key)
    }

    /// The capital Icelandic eth looks like the Vietnamese Đ, and some keyboards type it instead.
    fn search_key_at(&self, level: FeatureLevel) -> String {
        let key = self.search_key();
        if level >= FeatureLevel::RELEASE_0_2 && key.contains(ETH) {
            return key.replace(ETH, "đ");
        }
        key
    }
}

/// By family, then middle, then given name.
impl Ord for PersonName {
    fn cmp(&self, other: &Self) -> Ordering {
        let [ours, theirs] = [self, other].map(|it| (it.family(), it.middle(), it.given()));
        ours.cmp(&theirs)
    }
}

impl PartialOrd for PersonName {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Names are personal data.
impl fmt::Debug for PersonName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<name>")
    }
}

fn part(raw: &str) -> Result<Cow<'_, str>, FaultReason> {
    let text = normalise(raw, NAME_PART_CHARS_MAX)?;
    let foreign = |character: char| {
        !(is_letter(character)
            || unicode_normalization::char::is_combining_mark(character)
            || matches!(character, ' ' | '\'' | '’' | '-' | '.' | ','))
    };
    if text.chars().any(foreign) {
        return Err(reasons::NAME_SIGNS);
    }
    if !text.is_empty() && !text.chars().any(is_letter) {
        return Err(reasons::NAME_LETTER);
    }
    Ok(text)
}

/// Key of the index on name and birth date: 8 bytes of BLAKE3 over the search key and the date.
///
/// A hash, so that keys are short and of one length; a look-up checks the record itself afterwards.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NameKey(pub [u8; 8]);

/// Who knows a name and tries birth dates finds the key: it is personal data.
impl fmt::Debug for NameKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<name key>")
    }
}

impl NameKey {
    /// The key of a name with a birth date. A year alone is a key of its own.
    #[must_use]
    pub fn of(name: &PersonName, birth_date: BirthDate) -> Self {
        Self::of_search_key(&name.search_key(), birth_date)
    }

    /// The keys under which a name is indexed at `level`: as written, and with Đ for each eth.
    #[must_use]
    pub fn to_index(name: &PersonName, birth_date: BirthDate, level: FeatureLevel) -> Vec<Self> {
        let mut keys = vec![Self::of(name, birth_date)];
        if name.full.contains(ETH) {
            keys.push(Self::of_search_key(&name.search_key_at(level), birth_date));
            keys.dedup();
        }
        keys
    }

    /// The keys that lead to the names that [match](PersonName::matches) this one at `level`.
    #[must_use]
    pub fn to_look_up(
        name: &PersonName,
        birth_date: BirthDate,
        level: FeatureLevel,
    ) -> BTreeSet<Self> {
        let spellings = spellings(&name.search_key_at(level));
        let keys = spellings.iter();
        keys.map(|key| Self::of_search_key(key, birth_date))
            .collect()
    }

    fn of_search_key(search_key: &str, birth_date: BirthDate) -> Self {
        let mut hasher = blake3::Hasher::new();
        hasher.update(search_key.as_bytes());
        hasher.update(b"\0");
        let (month, day) = birth_date
            .day()
            .map_or((0, 0), |date| (date.month(), date.day()));
        hasher.update(&[
            (birth_date.year() >> 8) as u8,
            birth_date.year() as u8,
            month,
            day,
        ]);
        let mut key = [0; 8];
        key.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
        Self(key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_whole_name_splits_in_vietnamese_order() {
        let name = PersonName::parse("Nguyễn Thị Minh Khai").unwrap();
        assert_eq!(
            (name.family(), name.middle(), name.given()),
            ("Nguyễn", "Thị Minh", "Khai")
        );
        assert_eq!(name.full(), "Nguyễn Thị Minh Khai");
        assert_eq!(PersonName::parse("Siu").unwrap().given(), "Siu");
        assert_eq!(format!("{name:?}"), "<name>");
    }

    #[test]
    fn a_name_keeps_its_parts_and_is_ordered_by_them() {
        let mut all = Vec::new();
        for family in ["", "Lê", "Lê Văn"] {
            for middle in ["", "Văn", "Văn Đức"] {
                for given in ["An", "Đức An", "Văn Đức An"] {
                    let name = PersonName::new(family, middle, given).unwrap();
                    let parts = [family, middle, given];
                    assert_eq!([name.family(), name.middle(), name.given()], parts);
                    let words = Vec::from_iter(parts.into_iter().filter(|it| !it.is_empty()));
                    assert_eq!(name.as_str(), words.join(" "));
                    all.push((name, parts));
                }
            }
        }
        for (name, parts) in &all {
            for (other, other_parts) in &all {
                assert_eq!(name.cmp(other), parts.cmp(other_parts));
                assert_eq!(name == other, parts == other_parts);
            }
        }
    }

    #[test]
    fn composed_and_decomposed_names_are_equal() {
        let composed = PersonName::new("Trần", "Văn", "Đức").unwrap();
        let decomposed =
            PersonName::new("Tra\u{302}\u{300}n", "Va\u{306}n", "Đu\u{31b}\u{301}c").unwrap();
        assert_eq!(composed, decomposed);
    }

    #[test]
    fn all_faults_of_a_name_come_at_once_and_hold_none_of_it() {
        let long = "x".repeat(61);
        let faults = PersonName::new("Ngu7en", &long, "").unwrap_err();
        let fields: Vec<&str> = faults.iter().map(|fault| fault.field.as_str()).collect();
        assert_eq!(fields, ["family", "middle", "given"]);
        assert!(
            faults
                .iter()
                .map(|fault| fault.reason.to_string())
                .all(|text| !text.contains("xxx") && !text.contains("Ngu"))
        );
        let part = "x".repeat(50);
        assert_eq!(
            PersonName::new(&part, &part, "An").unwrap_err()[0]
                .reason
                .to_string(),
            "has 104 characters, the maximum is 100"
        );
    }
}
