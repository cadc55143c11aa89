//! The administrative units before and after the reform of July 2025, by name and by code.

use std::collections::{HashMap, HashSet};
use std::sync::LazyLock;

use banyan_domain::values::FaultReason;
use banyan_domain::{AreaCode, Units};
use unicode_normalization::UnicodeNormalization as _;

use super::{is_digits, letters, same_words};
use crate::{reasons, reforms, table};

/// The kinds of unit and their abbreviations.
const KINDS: [(&str, &str); 8] = [
    ("Thành phố ", "TP"),
    ("Quận ", "Q"),
    ("Huyện ", "H"),
    ("Thị xã ", "TX"),
    ("Phường ", "P"),
    ("Xã ", "X"),
    ("Thị trấn ", "TT"),
    ("Đặc khu ", "ĐK"),
];
const OTHER_NAMES: [(&str, &str); 4] = [
    ("46", "Huế"),
    ("46", "Thừa Thiên Huế"),
    ("77", "Bà Rịa Vũng Tàu"),
    ("79", "HCM"),
];

/// Why a text names no unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Miss {
    Unknown,
    Several,
    Number,
    Notation,
    Ended,
    Undated,
}

impl Miss {
    pub(crate) fn reason(self) -> FaultReason {
        match self {
            Self::Unknown => reasons::UNIT_UNKNOWN,
            Self::Several => reasons::UNIT_SEVERAL,
            Self::Number => reasons::UNIT_NUMBER,
            Self::Notation => reasons::UNIT_NOTATION,
            Self::Ended => reasons::UNIT_CHANGED,
            Self::Undated => reasons::UNIT_UNDATED,
        }
    }
}

/// The units in force at one time.
#[derive(Default)]
pub(super) struct List {
    /// The name of each code, and the code above it.
    units: HashMap<String, (String, String)>,
    /// Codes and spellings by the letters of the spelling.
    by_name: HashMap<String, Vec<(String, String)>>,
    /// Each unit with each former unit whose area it has taken, wholly or in part.
    heirs: HashSet<(String, String)>,
}

/// The list of January 2025.
pub(super) static BEFORE: LazyLock<List> = LazyLock::new(|| {
    let (units, mut list) = (Units::first_list(), List::default());
    for unit in units.all() {
        let above = units.above(unit);
        let above = above.as_ref().map_or("", AreaCode::as_str);
        list.add(unit.as_str(), units.name(unit).unwrap_or_default(), above);
    }
    list
});

/// The list of July 2025. The reform names every unit that remains.
pub(super) static AFTER: LazyLock<List> = LazyLock::new(|| {
    let reforms = reforms::read(reforms::JULY_2025, &table::Options::default());
    let mut list = List::default();
    for change in reforms.into_iter().flatten().flat_map(|it| it.units) {
        list.add(&change.unit, &change.name, &change.above);
        let formers = change.heir_of.into_iter().chain(change.part_of);
        list.heirs
            .extend(formers.map(|it| (change.unit.clone(), it)));
    }
    list
});

/// Whether a text starts like the name of a ward or a district, as in "Xã" or "P.".
pub(super) fn has_kind(text: &str) -> bool {
    let text: String = text.to_lowercase().nfc().collect();
    KINDS.iter().any(|(kind, short)| {
        text.starts_with(&kind.to_lowercase()) || text.starts_with(&(short.to_lowercase() + "."))
    })
}

/// Whether a code has the same name in both lists.
pub(super) fn is_unchanged(code: &str) -> bool {
    let names = BEFORE.units.get(code).zip(AFTER.units.get(code));
    names.is_some_and(|((before, _), (after, _))| same_words(before, after))
}

/// Whether two units share any area. One of a later reform may lie in any larger unit.
pub(super) fn overlap(one: &str, other: &str) -> bool {
    let covers = |area: &str, code: &str| {
        let is_unknown = !BEFORE.units.contains_key(code) && !AFTER.units.contains_key(code);
        AFTER.is_within(code, area)
            || BEFORE.is_within(code, area)
            || AFTER.heirs.contains(&(area.to_owned(), code.to_owned()))
            || is_unknown && area.len() < code.len()
    };
    covers(one, other) || covers(other, one)
}

impl List {
    fn add(&mut self, code: &str, name: &str, above: &str) {
        let mut names = vec![name.to_owned()];
        for (kind, short) in KINDS {
            if let Some(rest) = name.strip_prefix(kind) {
                names.extend([rest.to_owned(), format!("{short}. {rest}")]);
            }
        }
        if code.len() == 2 {
            let others = OTHER_NAMES.iter().filter(|(known, _)| *known == code);
            names.extend(others.map(|(_, name)| (*name).to_owned()));
            for name in names.clone() {
                names.extend(["Tỉnh", "Thành phố", "TP"].map(|kind| format!("{kind} {name}")));
            }
        }
        for name in names {
            let entry = self.by_name.entry(letters(&name).collect()).or_default();
            entry.push((code.to_owned(), name));
        }
        self.units
            .insert(code.to_owned(), (name.to_owned(), above.to_owned()));
    }

    pub(super) fn above(&self, code: &str) -> Option<&str> {
        self.units.get(code).map(|(_, above)| above.as_str())
    }

    /// The name of the province that is or contains a unit.
    pub(super) fn province_name(&self, code: &str) -> Option<&str> {
        let mut codes = std::iter::successors(Some(code), |code| self.above(code));
        let (name, _) = self.units.get(codes.find(|it| it.len() == 2)?)?;
        Some(name)
    }

    /// The codes of the units of any level and province that have this name.
    pub(super) fn named(&self, text: &str) -> Vec<&str> {
        let named = self.by_name.get(&letters(text).collect::<String>());
        let found = named
            .into_iter()
            .flatten()
            .filter(|it| same_words(text, &it.1));
        found.map(|it| it.0.as_str()).collect()
    }

    fn is_within(&self, code: &str, area: &str) -> bool {
        std::iter::successors(Some(code), |code| self.above(code)).any(|code| code == area)
    }

    /// Returns the code of `width` digits for a name or number, inside `parent` unless it is empty.
    pub(super) fn code(&self, text: &str, width: usize, parent: &str) -> Result<String, Miss> {
        if is_digits(text) {
            let code = format!("{text:0>width$}");
            // "4" is ward 00004 in Hà Nội, but means Phường 4 or Quận 4 elsewhere.
            let is_short = width > 2 && text.len() < width.min(4);
            if is_short && (parent.is_empty() || !self.is_within(&code, parent)) {
                return Err(Miss::Number);
            }
            return Ok(code);
        }
        if !text.starts_with(char::is_alphabetic) {
            return Err(Miss::Notation);
        }
        let named = self.by_name.get(&letters(text).collect::<String>());
        let mut found: Vec<_> = named.into_iter().flatten().collect();
        found.retain(|(code, name)| {
            code.len() == width
                && (parent.is_empty() || self.is_within(code, parent))
                && same_words(text, name)
        });
        // "Thanh Hòa" and "Thành Hoa" have the same letters and marks.
        let is_exact = |name: &str| {
            !text.is_ascii() && name.to_lowercase().nfc().eq(text.to_lowercase().nfc())
        };
        if found.iter().any(|(_, name)| is_exact(name)) {
            found.retain(|(_, name)| is_exact(name));
        }
        let (code, _) = found.first().ok_or(Miss::Unknown)?;
        if found.iter().any(|(other, _)| other != code) {
            return Err(Miss::Several);
        }
        Ok(code.clone())
    }
}
