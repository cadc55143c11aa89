//! Calendar dates, and birth dates that may be a year alone.

use std::fmt;

use time::{Date, Month};

use crate::values::faults::FaultReason;
use crate::values::ids::Timestamp;
use crate::values::limits::{YEAR_MAX, YEAR_MIN};
use crate::values::reasons;

/// Viet Nam keeps UTC+7 all year; legal days are counted there.
const LOCAL_OFFSET_MS: i64 = 7 * 3_600 * 1_000;
const DAY_MS: i64 = 86_400_000;
/// The Julian day number of 1970-01-01.
const EPOCH_DAY: i32 = 2_440_588;

/// A day of the proleptic Gregorian calendar, years 1800 to 2399.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CalendarDate {
    year: u16,
    month: u8,
    day: u8,
}

impl CalendarDate {
    /// The last day of the calendar.
    pub const MAX: Self = Self::constant(YEAR_MAX, 12, 31);

    /// A date that is known to exist, for constants.
    pub(crate) const fn constant(year: u16, month: u8, day: u8) -> Self {
        Self { year, month, day }
    }

    /// A date that exists.
    ///
    /// # Errors
    /// The year is outside 1800 to 2399, the month outside 1 to 12, or the month has no such day.
    pub fn new(year: u16, month: u8, day: u8) -> Result<Self, FaultReason> {
        year_in_range(year)?;
        if !(1..=12).contains(&month) {
            return Err(reasons::MONTH);
        }
        let last = days_in_month(year, month);
        if day == 0 || day > last {
            return Err(reasons::DAY_OF_MONTH.with(&[&last]));
        }
        Ok(Self { year, month, day })
    }

    /// Reads `yyyy-mm-dd` or `yyyymmdd`.
    ///
    /// # Errors
    /// The text has another form, or there is no such day.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        match BirthDate::parse(text)? {
            BirthDate::Full(date) => Ok(date),
            BirthDate::YearOnly(_) => Err(reasons::FULL_DATE),
        }
    }

    /// Year, 1800 to 2399.
    #[must_use]
    pub const fn year(self) -> u16 {
        self.year
    }

    /// Month, 1 to 12.
    #[must_use]
    pub const fn month(self) -> u8 {
        self.month
    }

    /// Day of the month, 1 to 31.
    #[must_use]
    pub const fn day(self) -> u8 {
        self.day
    }

    /// The day that it is in Viet Nam (UTC+7) at an instant; clamped to the first and last day of the calendar.
    #[must_use]
    pub fn in_viet_nam(at: Timestamp) -> Self {
        let days = at.0.saturating_add(LOCAL_OFFSET_MS).div_euclid(DAY_MS);
        civil_from_days(days)
    }

    /// The first instant of the day in Viet Nam.
    #[must_use]
    pub fn midnight_in_viet_nam(self) -> Timestamp {
        Timestamp(days_from_civil(self) * DAY_MS - LOCAL_OFFSET_MS)
    }

    pub(crate) fn is_weekend(self) -> bool {
        // 1970-01-03 was a Saturday.
        matches!(days_from_civil(self).rem_euclid(7), 2 | 3)
    }

    /// The same day some years earlier, or 28 February for the 29th.
    pub(crate) fn years_earlier(self, years: u16) -> Self {
        let year = self.year.saturating_sub(years).max(YEAR_MIN);
        Self::constant(
            year,
            self.month,
            self.day.min(days_in_month(year, self.month)),
        )
    }

    /// The following day; the last day of the calendar is its own successor.
    #[must_use]
    pub fn next(self) -> Self {
        Self::new(self.year, self.month, self.day + 1)
            .or_else(|_| Self::new(self.year, self.month + 1, 1))
            .or_else(|_| Self::new(self.year + 1, 1, 1))
            .unwrap_or(self)
    }

    /// The day before; the first day of the calendar is its own predecessor.
    #[must_use]
    pub fn previous(self) -> Self {
        Self::in_viet_nam(Timestamp(self.midnight_in_viet_nam().0 - 1))
    }

    /// The day so many days later, at most the last one of the calendar. Counts them: for a few.
    #[must_use]
    pub fn days_later(self, days: u16) -> Self {
        (0..days).fold(self, |day, _| day.next())
    }

    /// The same day so many months later, or the last one of that month where it has no such day.
    #[must_use]
    pub fn months_later(self, months: u16) -> Self {
        let months = u16::from(self.month) - 1 + months;
        let year = (self.year + months / 12).min(YEAR_MAX);
        let month = u8::try_from(months % 12).map_or(12, |month| month + 1);
        Self {
            year,
            month,
            day: self.day.min(days_in_month(year, month)),
        }
    }
}

impl fmt::Display for CalendarDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:04}-{:02}-{:02}", self.year, self.month, self.day)
    }
}

/// Dates in records are personal data.
impl fmt::Debug for CalendarDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<date>")
    }
}

/// A date of birth or death: a full date, or a year alone where no more is known (QCVN 109:2017/BTTTT allows it).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BirthDate {
    /// The day is known.
    Full(CalendarDate),
    /// Only the year is known, 1800 to 2399.
    YearOnly(u16),
}

impl From<CalendarDate> for BirthDate {
    fn from(day: CalendarDate) -> Self {
        Self::Full(day)
    }
}

/// A date of death or of being declared missing has the same two forms.
pub type DeathDate = BirthDate;

impl BirthDate {
    /// A year alone.
    ///
    /// # Errors
    /// The year is outside 1800 to 2399.
    pub fn year_only(year: u16) -> Result<Self, FaultReason> {
        year_in_range(year).map(|()| Self::YearOnly(year))
    }

    /// From three numbers; month and day both zero mean a year alone.
    ///
    /// # Errors
    /// There is no such date, or only one of month and day is zero.
    pub fn from_parts(year: u32, month: u32, day: u32) -> Result<Self, FaultReason> {
        let year = u16::try_from(year).map_err(|_| year_fault())?;
        if month == 0 && day == 0 {
            return Self::year_only(year);
        }
        let month = u8::try_from(month).map_err(|_| reasons::MONTH)?;
        let day = u8::try_from(day).map_err(|_| reasons::DAY)?;
        if month == 0 || day == 0 {
            return Err(reasons::MONTH_AND_DAY);
        }
        CalendarDate::new(year, month, day).map(Self::Full)
    }

    /// Reads `yyyy-mm-dd`, `yyyymmdd` or `yyyy`.
    ///
    /// # Errors
    /// The text has another form, or there is no such date.
    pub fn parse(text: &str) -> Result<Self, FaultReason> {
        let form = || reasons::DATE_ISO;
        if !text.is_ascii() {
            return Err(form());
        }
        let number = |part: &str| -> Result<u32, FaultReason> {
            if part.bytes().all(|byte| byte.is_ascii_digit()) {
                part.parse().map_err(|_| form())
            } else {
                Err(form())
            }
        };
        let (year, month, day) = match (text.len(), text.as_bytes()) {
            (4, _) => return Self::from_parts(number(text)?, 0, 0),
            (8, _) => (&text[..4], &text[4..6], &text[6..]),
            (10, [_, _, _, _, b'-', _, _, b'-', _, _]) => (&text[..4], &text[5..7], &text[8..]),
            _ => return Err(form()),
        };
        let (month, day) = (number(month)?, number(day)?);
        if month == 0 || day == 0 {
            return Err(reasons::DATE_ZERO);
        }
        Self::from_parts(number(year)?, month, day)
    }

    /// The year, 1800 to 2399.
    #[must_use]
    pub const fn year(self) -> u16 {
        match self {
            Self::Full(date) => date.year,
            Self::YearOnly(year) => year,
        }
    }

    /// The day, where it is known.
    #[must_use]
    pub const fn day(self) -> Option<CalendarDate> {
        match self {
            Self::Full(date) => Some(date),
            Self::YearOnly(_) => None,
        }
    }

    /// The first day that it can be.
    pub(crate) const fn earliest(self) -> CalendarDate {
        match self {
            Self::Full(date) => date,
            Self::YearOnly(year) => CalendarDate {
                year,
                month: 1,
                day: 1,
            },
        }
    }

    /// The last day that it can be.
    #[must_use]
    pub const fn latest(self) -> CalendarDate {
        match self {
            Self::Full(date) => date,
            Self::YearOnly(year) => CalendarDate {
                year,
                month: 12,
                day: 31,
            },
        }
    }

    /// The last day that it can be of what was written down on a day, which had happened by then.
    #[must_use]
    pub fn latest_by(self, written: CalendarDate) -> CalendarDate {
        self.latest().min(written)
    }

    /// Whether this date is certainly before the other: years decide where a day is not known.
    #[must_use]
    pub fn certainly_before(self, other: Self) -> bool {
        match (self, other) {
            (Self::Full(left), Self::Full(right)) => left < right,
            _ => self.year() < other.year(),
        }
    }

    /// Whether this date is certainly after a day.
    #[must_use]
    pub fn certainly_after(self, day: CalendarDate) -> bool {
        Self::Full(day).certainly_before(self)
    }
}

impl fmt::Display for BirthDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full(date) => date.fmt(f),
            Self::YearOnly(year) => write!(f, "{year:04}"),
        }
    }
}

impl fmt::Debug for BirthDate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<date>")
    }
}

fn year_fault() -> FaultReason {
    reasons::YEAR.with(&[&YEAR_MIN, &YEAR_MAX])
}

fn year_in_range(year: u16) -> Result<(), FaultReason> {
    if (YEAR_MIN..=YEAR_MAX).contains(&year) {
        Ok(())
    } else {
        Err(year_fault())
    }
}

fn days_in_month(year: u16, month: u8) -> u8 {
    Month::try_from(month).map_or(31, |month| month.length(year.into()))
}

/// The day that lies `days` after 1970-01-01.
fn civil_from_days(days: i64) -> CalendarDate {
    // 1800-01-01 and 2399-12-31 in days from the epoch.
    let days = days.clamp(-62_091, 157_053) as i32;
    let date = Date::from_julian_day(EPOCH_DAY + days).expect("the day is clamped to the calendar");
    let (year, month, day) = date.to_calendar_date();
    CalendarDate::constant(year as u16, month.into(), day)
}

/// Days from 1970-01-01, the inverse of [`civil_from_days`].
fn days_from_civil(date: CalendarDate) -> i64 {
    let date = Month::try_from(date.month)
        .and_then(|month| Date::from_calendar_date(date.year.into(), month, date.day))
        .expect("a calendar date exists");
    i64::from(date.to_julian_day() - EPOCH_DAY)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_that_do_not_exist_are_refused_with_the_bound() {
        assert_eq!(
            CalendarDate::new(2023, 2, 29).unwrap_err().to_string(),
            "day must be 1 to 28 in that month"
        );
        assert!(CalendarDate::new(2024, 2, 29).is_ok());
        assert_eq!(
            CalendarDate::new(2024, 13, 1).unwrap_err().to_string(),
            "month must be 1 to 12"
        );
        assert_eq!(
            BirthDate::parse("20201301").unwrap_err().to_string(),
            "month must be 1 to 12"
        );
        assert!(BirthDate::parse("2020-00-00").is_err());
        assert!(BirthDate::from_parts(1990, 0, 3).is_err());
        assert!(BirthDate::parse("１９９０").is_err());
        assert!(BirthDate::parse("+199").is_err());
    }

    #[test]
    fn a_year_alone_is_a_birth_date() {
        assert_eq!(BirthDate::parse("1931").unwrap(), BirthDate::YearOnly(1931));
        assert_eq!(BirthDate::parse("1931").unwrap().to_string(), "1931");
        assert!(CalendarDate::parse("1931").is_err());
    }

    #[test]
    fn the_day_in_viet_nam_starts_at_17_hours_utc() {
        // 2026-11-22T16:59:59Z and one second later.
        assert_eq!(
            CalendarDate::in_viet_nam(Timestamp(1_795_366_799_000)).to_string(),
            "2026-11-22"
        );
        assert_eq!(
            CalendarDate::in_viet_nam(Timestamp(1_795_366_800_000)).to_string(),
            "2026-11-23"
        );
        assert_eq!(
            CalendarDate::in_viet_nam(Timestamp(0)).to_string(),
            "1970-01-01"
        );
        assert_eq!(
            CalendarDate::in_viet_nam(Timestamp(i64::MIN)).to_string(),
            "1800-01-01"
        );
        assert_eq!(
            CalendarDate::in_viet_nam(Timestamp(i64::MAX)).to_string(),
            "2399-12-31"
        );
    }

    #[test]
    fn known_days_have_their_midnight_weekend_and_month_length() {
        for (text, midnight_ms, is_weekend, month_days) in [
            ("1800-01-01", -5_364_687_600_000, false, 31),
            ("1900-02-28", -2_204_002_800_000, false, 28),
            ("1969-12-31", -111_600_000, false, 31),
            ("2000-02-29", 951_757_200_000, false, 29),
            ("2025-07-05", 1_751_648_400_000, true, 31),
            ("2100-02-28", 4_107_430_800_000, true, 28),
            ("2399-12-31", 13_569_354_000_000, false, 31),
        ] {
            let (day, midnight) = (CalendarDate::parse(text).unwrap(), Timestamp(midnight_ms));
            assert_eq!(day.midnight_in_viet_nam().0, midnight_ms, "{text}");
            assert_eq!(CalendarDate::in_viet_nam(midnight), day, "{text}");
            assert_eq!(day.is_weekend(), is_weekend, "{text}");
            assert_eq!(days_in_month(day.year, day.month), month_days, "{text}");
        }
    }

    #[test]
    fn each_day_begins_after_the_one_before() {
        let mut day = CalendarDate::new(YEAR_MIN, 1, 1).unwrap();
        while day.next() != day {
            let midnight = day.midnight_in_viet_nam();
            assert_eq!(CalendarDate::in_viet_nam(midnight), day);
            assert_eq!(day.next().midnight_in_viet_nam().0, midnight.0 + DAY_MS);
            day = day.next();
        }
        assert_eq!(day.year(), YEAR_MAX);
    }

    #[test]
    fn terms_are_counted_in_days_and_months() {
        let day = |text: &str| CalendarDate::parse(text).unwrap();
        assert_eq!(day("2026-12-22").days_later(10), day("2027-01-01"));
        assert_eq!(day("2026-11-30").months_later(3), day("2027-02-28"));
        assert_eq!(day("2026-12-31").months_later(24), day("2028-12-31"));
        assert_eq!(day("2399-12-31").months_later(1).year(), 2399);
    }

    #[test]
    fn every_day_is_the_successor_of_the_day_before() {
        let mut day = CalendarDate::new(1999, 12, 1).unwrap();
        for index in 0..1_500 {
            let expected = civil_from_days(10_926 + index);
            assert_eq!(day, expected, "{day} {expected}");
            day = day.next();
        }
    }
}
