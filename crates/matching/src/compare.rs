//! Comparators, which reduce two values to a level of agreement.

use crate::date;
use crate::sound::Sound;
use crate::syllable::is_syllable;
use crate::term::Term;

/// The lowest Jaro-Winkler similarity of [`Level::Similar`] texts.
const SIMILARITY_MIN: f64 = 0.85;

/// How closely two values agree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Level {
    /// Equal after normalisation.
    Exact,
    /// Equal, but one name has no diacritics.
    Unaccented,
    /// The words of a name, the day and month, or the father and mother are in another order.
    Reordered,
    /// A middle name is omitted or abbreviated, a name has only its given name, or a date has only
    /// its year.
    Partial,
    /// One character is inserted, deleted, replaced or swapped with its neighbour; a name is
    /// spelt in dialect or Telex; or a date is lunar, or only its year is off, by at most three.
    Typo,
    /// A misspelt name whose family and given names are each within one edit, in either order.
    SeveralTypos,
    /// Similar texts, dates with the same year or birthday, a year that is close to a date, or two
    /// valid names like Lan and Loan.
    Similar,
    /// Only the middle names differ.
    OtherMiddleName,
    /// Only the family names differ.
    OtherFamilyName,
    /// None of the above.
    Different,
}

impl Level {
    pub(crate) const COUNT: usize = Self::Different as usize + 1;

    /// Returns the level's stable name.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Exact => "exact",
            Self::Unaccented => "unaccented",
            Self::Reordered => "reordered",
            Self::Partial => "partial",
            Self::Typo => "typo",
            Self::SeveralTypos => "several_typos",
            Self::Similar => "similar",
            Self::OtherMiddleName => "other_middle_name",
            Self::OtherFamilyName => "other_family_name",
            Self::Different => "different",
        }
    }
}

/// The kind of value in a field, which determines its levels.
#[derive(Debug, Clone, Copy)]
pub enum Comparator {
    /// Exact or different.
    Code,
    /// Exact, typo or different.
    Number,
    /// Exact, typo, similar or different.
    Text,
    /// `yyyy-mm-dd` or `yyyy`: exact, reordered, partial, typo, similar or different.
    Date,
    /// A Vietnamese full name: any level.
    Name,
}

impl Comparator {
    /// Compares two values. The order of the arguments does not matter.
    #[must_use]
    pub fn compare(self, left: &Term, right: &Term) -> Level {
        let (a, b) = (&*left.plain, &*right.plain);
        match self {
            Self::Name => compare_names(left, right, Sound::of(left).is_like(&Sound::of(right))),
            Self::Date => date::compare(a, b),
            _ if a == b => Level::Exact,
            Self::Number | Self::Text if within_one_edit(a, b) => Level::Typo,
            Self::Text if strsim::jaro_winkler(a, b) >= SIMILARITY_MIN => Level::Similar,
            _ => Level::Different,
        }
    }
}

pub(crate) fn compare_names(left: &Term, right: &Term, sound_alike: bool) -> Level {
    let (a, b) = (&*left.plain, &*right.plain);
    if a == b {
        return compare_marks(&left.marks, &right.marks);
    }
    if a.len() == b.len() && sorted_words(a) == sorted_words(b) {
        return Level::Reordered;
    }
    if sound_alike {
        return Level::Typo;
    }
    if is_given_name_of(left, right) || is_given_name_of(right, left) {
        return Level::Partial;
    }
    compare_name_parts(a, b)
}

fn is_given_name_of(given: &Term, full: &Term) -> bool {
    let start = full.plain.strip_suffix(&*given.plain);
    start.is_some_and(|start| start.ends_with(' '))
        && !given.plain.contains(' ')
        && (full.marks.rsplit(' ').next() == Some(&given.marks)
            || given.marks.is_empty()
            || full.marks.trim().is_empty())
}

fn compare_name_parts(a: &str, b: &str) -> Level {
    let [family_a, middle_a, given_a] = name_parts(a);
    let [family_b, middle_b, given_b] = name_parts(b);
    if within_one_edit(a, b) {
        let two_names = are_two_names(given_a, given_b) || are_two_names(middle_a, middle_b);
        return if two_names {
            Level::Similar
        } else {
            Level::Typo
        };
    }
    let same_ends = family_a == family_b && given_a == given_b;
    let close = |x, y| within_one_edit(x, y) && !are_two_names(x, y);
    let close_ends = (close(given_a, given_b) && within_one_edit(family_a, family_b))
        || (close(given_a, family_b) && close(family_a, given_b));
    if same_ends && (abbreviates(middle_a, middle_b) || abbreviates(middle_b, middle_a)) {
        Level::Partial
    } else if close_ends && !are_two_names(middle_a, middle_b) {
        Level::SeveralTypos
    } else if same_ends {
        Level::OtherMiddleName
    } else if middle_a == middle_b && given_a == given_b {
        Level::OtherFamilyName
    } else {
        Level::Different
    }
}

/// Whether two name parts differ although both are well formed. Twins often have rhyming names,
/// whereas a typo seldom leaves a valid syllable.
fn are_two_names(left: &str, right: &str) -> bool {
    left != right && left.split(' ').chain(right.split(' ')).all(is_syllable)
}

/// Compares the diacritics of two names that have the same letters.
fn compare_marks(left: &str, right: &str) -> Level {
    if left == right {
        Level::Exact
    } else if left.trim().is_empty() || right.trim().is_empty() {
        Level::Unaccented
    } else if left.rsplit(' ').next() == right.rsplit(' ').next() {
        Level::Typo
    } else {
        Level::Similar
    }
}

/// Splits a full name into family, middle and given name.
fn name_parts(name: &str) -> [&str; 3] {
    let (rest, given) = name.rsplit_once(' ').unwrap_or(("", name));
    let (family, middle) = rest.split_once(' ').unwrap_or((rest, ""));
    [family, middle, given]
}

fn sorted_words(text: &str) -> Vec<&str> {
    let mut words: Vec<&str> = text.split(' ').collect();
    words.sort_unstable();
    words
}

/// Whether `short` is `long` with words omitted or reduced to initials.
fn abbreviates(short: &str, long: &str) -> bool {
    let mut words = long.split(' ');
    short
        .split_whitespace()
        .all(|part| words.any(|word| word == part || (part.len() == 1 && word.starts_with(part))))
}

/// Whether the Damerau-Levenshtein distance in bytes is at most one. Takes linear time.
pub(crate) fn within_one_edit(left: &str, right: &str) -> bool {
    let common = left
        .bytes()
        .zip(right.bytes())
        .take_while(|(a, b)| a == b)
        .count();
    let (left, right) = (&left.as_bytes()[common..], &right.as_bytes()[common..]);
    match (left, right) {
        ([], rest) | (rest, []) => rest.len() <= 1,
        ([a, b, x @ ..], [c, d, y @ ..]) if (a, b, x) == (d, c, y) => true,
        ([_, x @ ..], [_, y @ ..]) => x == y || x == right || left == y,
    }
}
