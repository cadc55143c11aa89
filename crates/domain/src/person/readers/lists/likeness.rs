//! Compares the names and birth dates of rows and records.

use crate::{BirthDate, PersonData, PersonName, Sex, fold};

/// Whether `row` is `stored` in other letter case, tone placement or spacing, or without
/// diacritics.
pub(super) fn is_same_text(stored: &str, row: &str) -> bool {
    let signs = |text: &str| {
        let words = text.split(|it: char| it.is_whitespace() || ",.".contains(it));
        String::from_iter(words.map(PersonName::spelling))
    };
    fold(stored) == fold(row)
        && stored.contains('/') == row.contains('/')
        && (row.is_ascii() || signs(stored) == signs(row))
}

/// A name without diacritics fits every spelling. Twins are often named like Thúy and Thủy.
pub(super) fn is_same_name(one: &PersonName, other: &PersonName) -> bool {
    let (one, other) = (one.full(), other.full());
    is_same_text(&one, &other) || is_same_text(&other, &one)
}

/// Whether the date has a day. 1 January often stands for an unknown one.
pub(crate) fn has_day(date: BirthDate) -> bool {
    date.day()
        .is_some_and(|it| (it.month(), it.day()) != (1, 1))
}

fn is_same_family(one: &PersonName, other: &PersonName) -> bool {
    // Earlier imports stored middle names as part of the family name.
    let first = |name: &PersonName| name.family().split(' ').next().map(fold);
    first(one) == first(other)
}

pub(super) fn is_same_sex(one: &PersonData, other: &PersonData) -> bool {
    one.sex == other.sex || [one.sex, other.sex].contains(&Sex::Unknown)
}

/// A PIN with a wrong serial number leads to a stranger of the same birth year and sex, so those
/// prove nothing. Two of family name, given name and birth day must agree.
pub(super) fn may_hold_number(stored: &PersonData, row: &PersonData) -> bool {
    let agreements = [
        is_same_family(&stored.name, &row.name),
        fold(stored.name.given()) == fold(row.name.given()),
        stored.birth_date == row.birth_date && has_day(row.birth_date),
    ];
    agreements.into_iter().filter(|it| *it).count() >= 2
}

/// Whether name, birth date and sex are the same.
pub(super) fn is_identical(stored: &PersonData, row: &PersonData) -> bool {
    stored.birth_date == row.birth_date
        && is_same_sex(stored, row)
        && is_same_name(&stored.name, &row.name)
}

/// Whether name and sex are the same, and the row has only the year of the stored birth date.
pub(super) fn lacks_only_day(stored: &PersonData, row: &PersonData) -> bool {
    row.birth_date == BirthDate::YearOnly(stored.birth_date.year())
        && is_same_sex(stored, row)
        && is_same_name(&stored.name, &row.name)
}

/// Whether one typing error could turn the stored name, birth date and sex into the row's.
pub(super) fn is_similar(stored: &PersonData, row: &PersonData) -> bool {
    let (old, new) = (&stored.name, &row.name);
    if stored.birth_date != row.birth_date {
        return is_same_sex(stored, row)
            && is_near(stored.birth_date, row.birth_date)
            && old.folded() == new.folded();
    }
    if old.folded() == new.folded() {
        return true;
    }
    let is_same_middle = fold(old.middle()) == fold(new.middle());
    let is_mistyped = match fold(old.given()) == fold(new.given()) {
        true if has_day(row.birth_date) => is_same_family(old, new) || is_same_middle,
        _ => is_one_edit(&old.folded(), &new.folded()),
    };
    is_same_sex(stored, row) && is_mistyped
}

fn is_near(one: BirthDate, other: BirthDate) -> bool {
    let (Some(one), Some(other)) = (one.day(), other.day()) else {
        return one.year() == other.year();
    };
    let is_same_year = one.year() == other.year();
    let (is_same_month, is_same_day) = (one.month() == other.month(), one.day() == other.day());
    let is_swapped = (one.month(), one.day()) == (other.day(), other.month());
    let is_unknown = [one, other].iter().any(|it| !has_day((*it).into()));
    match is_same_year {
        true => is_same_month || is_same_day || is_swapped || is_unknown,
        false => is_same_month && is_same_day && !is_unknown,
    }
}

/// Whether one letter is added, dropped or replaced, or two are swapped.
pub(super) fn is_one_edit(one: &str, other: &str) -> bool {
    let (one, other) = (one.as_bytes(), other.as_bytes());
    let start = one.iter().zip(other).take_while(|(a, b)| a == b).count();
    let (one, other) = (&one[start..], &other[start..]);
    let ends = one.iter().rev().zip(other.iter().rev());
    let end = ends.take_while(|(a, b)| a == b).count();
    match (&one[..one.len() - end], &other[..other.len() - end]) {
        ([a, b], [c, d]) => (a, b) == (d, c),
        (one, other) => one.len() <= 1 && other.len() <= 1,
    }
}
