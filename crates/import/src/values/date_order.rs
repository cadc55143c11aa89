//! Detects files whose dates put the month first.

use banyan_wire::text::YEARS;

const SEPARATORS: [char; 3] = ['-', '/', '.'];

/// Whether a text has dates that can only be month first, and no more that can only be day first.
pub(crate) fn suggests_month_first(text: &str) -> bool {
    let (mut day_first, mut month_first) = (0, 0);
    for word in text.split(|sign: char| !sign.is_alphanumeric() && !SEPARATORS.contains(&sign)) {
        match before_year(word) {
            Some((13..=31, 1..=12)) => day_first += 1,
            Some((1..=12, 13..=31)) => month_first += 1,
            _ => {}
        }
    }
    month_first >= day_first.max(1)
}

/// Whether reading the month first would give another valid date.
pub(crate) fn depends_on_order(text: &str) -> bool {
    matches!(before_year(text), Some((one @ 1..=12, other @ 1..=12)) if one != other)
}

/// Whether a text is a date that can be read in only one order.
pub(crate) fn shows_date_order(text: &str) -> bool {
    // Every cell of a sheet is asked, so long texts are not searched.
    text.len() < 64
        && matches!(
            before_year(text),
            Some((13..=31, 1..=12) | (1..=12, 13..=31))
        )
}

fn before_year(text: &str) -> Option<(u8, u8)> {
    let mut parts = text.split(SEPARATORS).map(str::trim);
    let numbers = (parts.next()?.parse().ok()?, parts.next()?.parse().ok()?);
    YEARS
        .contains(&parts.next()?.get(..4)?.parse().ok()?)
        .then_some(numbers)
}
