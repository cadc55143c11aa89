//! Agreement of birth dates.

use crate::compare::{Level, within_one_edit};

/// How far an estimated or deliberately changed year of birth is usually off.
const YEARS_OFF_MAX: u32 = 3;
/// The lunar year begins between 21 January and 20 February, and a leap month shifts it further.
/// A lunar date, read as a solar one, is therefore this many days early.
const LUNAR_DAYS_EARLY: std::ops::RangeInclusive<u32> = 18..=55;
/// The least difference in age between parent and child.
const GENERATION_YEARS: u32 = 15;

/// Reduces 1 January to its year, because offices enter it when only the year is known.
pub(crate) fn known_part(date: &str) -> &str {
    date.strip_suffix(" 01 01").unwrap_or(date)
}

pub(crate) fn compare(left: &str, right: &str) -> Level {
    let [a, b] = [left, right].map(|date| {
        let mut parts = known_part(date).split(' ');
        [parts.next(), parts.next(), parts.next()]
    });
    let close_years = || years_apart(left, right).is_some_and(|years| years <= YEARS_OFF_MAX);
    if a[1].is_none() || b[1].is_none() {
        return match a[0] == b[0] {
            true => Level::Partial,
            false if close_years() => Level::Similar,
            false => Level::Different,
        };
    }
    if a == b {
        Level::Exact
    } else if a == [b[0], b[2], b[1]] {
        Level::Reordered
    } else if within_one_edit(left, right)
        || (a[1..] == b[1..] && close_years())
        || may_be_lunar(a, b)
    {
        Level::Typo
    } else if a[0] == b[0] || a[1..] == b[1..] {
        Level::Similar
    } else {
        Level::Different
    }
}

pub(crate) fn are_a_generation_apart(left: &str, right: &str) -> bool {
    years_apart(left, right).is_some_and(|years| years >= GENERATION_YEARS)
}

fn years_apart(left: &str, right: &str) -> Option<u32> {
    let year = |date: &str| date.split(' ').next()?.parse::<u32>().ok();
    Some(year(left)?.abs_diff(year(right)?))
}

fn may_be_lunar(left: [Option<&str>; 3], right: [Option<&str>; 3]) -> bool {
    let days = |date: [Option<&str>; 3]| {
        let [year, month, day] = date.map(|part| part?.parse::<u16>().ok().map(u32::from));
        Some((year? * 12 + month?) * 487 / 16 + day?)
    };
    let days = days(left).zip(days(right));
    days.is_some_and(|(a, b)| LUNAR_DAYS_EARLY.contains(&a.abs_diff(b)))
}
