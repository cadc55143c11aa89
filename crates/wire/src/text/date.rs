//! Dates, written year first or day first. The month never comes first.

use std::ops::RangeInclusive;

use banyan_domain::BirthDate;
use banyan_domain::values::{FaultReason, reasons};

use crate::person::birth_date_to_wire;
use crate::v1;

/// Years that the registry accepts.
pub const YEARS: RangeInclusive<u32> = 1800..=2399;

const SEPARATORS: [char; 3] = ['-', '/', '.'];
const NOTATION: FaultReason = reasons::DATE_NOTATION;
const TIME_OF_DAY: FaultReason = reasons::DATE_WITH_TIME;
const INCOMPLETE: FaultReason = reasons::DATE_PARTIAL;

/// Parses a date or a year. Only the notation is checked, not the calendar.
///
/// # Errors
/// The likely cause, without the value.
pub fn date(text: &str) -> Result<v1::Date, FaultReason> {
    let mut text = text.trim();
    // Exports append midnight. Any other time may be the result of a time zone shift.
    if let Some((day, time)) = text.split_once([' ', 'T'])
        && time.contains(':')
    {
        if !time.chars().all(|sign| "0:.Z".contains(sign)) {
            return Err(TIME_OF_DAY);
        }
        text = day;
    }
    let parts: Vec<&str> = text.split(SEPARATORS).map(str::trim).collect();
    if !parts.iter().all(|part| super::is_digits(part)) {
        return Err(NOTATION);
    }
    let number = |part: &str| part.parse::<u32>().or(Err(NOTATION));
    let (year, month, day) = match (&parts[..], parts[0].len()) {
        (&[year], 4) => {
            return Ok(v1::Date {
                year: number(year)?,
                month: 0,
                day: 0,
            });
        }
        // No year starts with the number of a month, so the two orders cannot be confused.
        (&[all], 8) if YEARS.contains(&number(&all[4..])?) => (&all[4..], &all[2..4], &all[..2]),
        (&[all], 8) => (&all[..4], &all[4..6], &all[6..]),
        (&[_], 5) => {
            return Err(reasons::DATE_SERIAL);
        }
        (&[one, other], _) if one.len() == 4 || other.len() == 4 => return Err(INCOMPLETE),
        (&[year, month, day], 4) => (year, month, day),
        (&[day, month, year], _) if year.len() == 4 => {
            if number(month)? > 12 {
                return Err(reasons::DATE_ORDER);
            }
            (year, month, day)
        }
        (&[_, _, _], _) => return Err(reasons::YEAR_DIGITS),
        _ => return Err(NOTATION),
    };
    let (year, month, day) = (number(year)?, number(month)?, number(day)?);
    if month == 0 || day == 0 {
        return Err(INCOMPLETE);
    }
    Ok(v1::Date { year, month, day })
}

/// Parses exactly `yyyy-mm-dd` or `yyyy`, and checks the calendar. APIs take no other notation,
/// because a program that sends `03/04/2020` may mean either order.
#[must_use]
pub fn iso_date(text: &str) -> Option<v1::Date> {
    let date = BirthDate::parse(text).ok();
    date.filter(|date| date.to_string() == text)
        .map(birth_date_to_wire)
}
