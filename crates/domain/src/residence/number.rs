//! What a household number means, and where it stands in a list.

use crate::residence::domicile::HouseholdKey;
use crate::values::limits::HOUSEHOLD_NUMBER_CHARS_MAX;
use crate::{HouseholdId, Text, fold};

/// A household's number as it was written.
pub type HouseholdNumber = Text<HOUSEHOLD_NUMBER_CHARS_MAX>;

/// Returns what all spellings of a number have in common. Indexes store values derived from it.
///
/// Case, diacritics, spaces, leading zeros and a spreadsheet's `.0` do not count. Punctuation only
/// separates digits, so `HK-07` is `HK7`, while `1/12` and `11/2` differ. A leading `#` stays.
#[must_use]
pub fn canonical(number: &str) -> String {
    let written = String::from_iter(number.chars().filter(|it| !it.is_whitespace()));
    let written = written.trim_start_matches('\'');
    let whole = match written.split_once(['.', ',']) {
        Some((whole, "0" | "00")) if whole.bytes().all(|it| it.is_ascii_digit()) => whole,
        _ => written,
    };
    let mut plain = String::from(if whole.starts_with('#') { "#" } else { "" });
    for word in whole.split(|it: char| it.is_ascii_punctuation() || "–—".contains(it)) {
        let word = fold(word).to_ascii_uppercase();
        if plain.ends_with(is_digit) && word.starts_with(is_digit) {
            plain.push('-');
        }
        for sign in word.chars() {
            let has_leading_zero = plain
                .strip_suffix('0')
                .is_some_and(|before| !before.ends_with(is_digit));
            if has_leading_zero && is_digit(sign) {
                plain.pop();
            }
            plain.push(sign);
        }
    }
    plain
}

/// Reads `#12`, which lists show for the household with the id 12 if it has no number.
#[must_use]
pub fn household_id(number: &str) -> Option<HouseholdId> {
    let digits = number.trim().strip_prefix('#')?;
    digits.trim().parse().ok().map(HouseholdId)
}

const fn is_digit(sign: char) -> bool {
    sign.is_ascii_digit()
}

/// The first key of the numbers that are not small integers.
const SERIES: u32 = 1 << 30;
/// The first key of the households without a number.
const UNNUMBERED: u32 = 3 << 30;

/// The keys from feature level 5 on, which sort in the order of a list.
impl HouseholdKey {
    /// Integers come first, by value. Any other number is sorted by its last five digits, within
    /// the series that has the same text before them.
    #[must_use]
    pub fn of_number(number: &str) -> Self {
        let number = canonical(number);
        if let Some(value) = number.parse::<u32>().ok().filter(|it| *it < SERIES - 1) {
            return Self(value + 1);
        }
        let digits = number.bytes().rev().take(5).take_while(u8::is_ascii_digit);
        let (series, serial) = number.split_at(number.len() - digits.count());
        // 14 bits of the series' hash, and 17 bits for the digits.
        let series = Self::of(series).0 >> 18;
        Self(SERIES + (series << 17) + serial.parse::<u32>().unwrap_or(0))
    }

    /// Households without a number come last, in the order of their founding.
    #[must_use]
    pub fn of_unnumbered(household: HouseholdId) -> Self {
        Self(UNNUMBERED + (household.get() % u64::from(SERIES)) as u32)
    }
}
