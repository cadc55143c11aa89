//! The weekly hours in which drills may run unattended.

use std::fmt;
use std::process::Command;
use std::str::FromStr;
use std::time::Duration;

const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
const DAY: i64 = 86_400;
const WEEK: i64 = 7 * DAY;
/// 5 January 1970 was a Monday.
const FIRST_MONDAY: i64 = 4 * DAY;
const LENGTH_MIN: i64 = 15 * 60;
const FORM: &str =
    "a window reads `Sun 02:00-04:00` or `Sat,Sun 23:00-01:00 +07:00`; without days it is daily";

/// Times are in seconds. The offset from UTC is fixed, so daylight saving does not move a window.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Window {
    /// The days on which it opens; 0 is Monday.
    days: Vec<i64>,
    start: i64,
    length: i64,
    offset: i64,
}

fn clock(text: &str) -> Option<i64> {
    let (hours, minutes) = text.split_once(':').filter(|it| it.1.len() == 2)?;
    let (hours, minutes) = (hours.parse::<u8>().ok()?, minutes.parse::<u8>().ok()?);
    (hours < 24 && minutes < 60).then(|| i64::from(hours) * 3_600 + i64::from(minutes) * 60)
}

fn offset(text: &str) -> Option<i64> {
    match text.split_at_checked(1)? {
        ("+", time) => clock(time),
        ("-", time) => clock(time).map(|it| -it),
        _ => (text == "UTC").then_some(0),
    }
}

/// The `time` crate cannot read the time zone in a process with threads.
fn local_offset() -> Option<i64> {
    let output = Command::new("date").arg("+%:z").output().ok()?;
    offset(String::from_utf8_lossy(&output.stdout).trim())
}

fn hours(seconds: i64) -> String {
    let seconds = seconds.rem_euclid(DAY);
    format!("{:02}:{:02}", seconds / 3_600, seconds % 3_600 / 60)
}

fn names(days: impl Iterator<Item = i64>) -> String {
    Vec::from_iter(days.map(|it| DAYS[it as usize])).join(",")
}

impl FromStr for Window {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut words = text.split_whitespace().peekable();
        let mut days = Vec::from_iter(0..7);
        if let Some(list) = words.next_if(|it| !it.contains(':')) {
            let day = |name| (0..).zip(DAYS).find(|it| it.1.eq_ignore_ascii_case(name));
            let listed = list.split(',').map(|name| day(name).map(|it| it.0));
            let listed = listed.collect::<Option<Vec<i64>>>().ok_or(FORM)?;
            days.retain(|it| listed.contains(it));
        }
        let (start, end) = words.next().and_then(|it| it.split_once('-')).ok_or(FORM)?;
        let (start, end) = clock(start).zip(clock(end)).ok_or(FORM)?;
        let offset = words.next().map_or_else(local_offset, offset).ok_or(FORM)?;
        let length = (end - start).rem_euclid(DAY);
        match words.next() {
            Some(_) => Err(FORM),
            None if length < LENGTH_MIN => Err("a window must last at least 15 minutes"),
            None => Ok(Self {
                days,
                start,
                length,
                offset,
            }),
        }
    }
}

impl fmt::Display for Window {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.days.len() < DAYS.len() {
            write!(out, "{} ", names(self.days.iter().copied()))?;
        }
        let (start, end) = (hours(self.start), hours(self.start + self.length));
        let sign = if self.offset < 0 { '-' } else { '+' };
        write!(out, "{start}-{end} {sign}{}", hours(self.offset.abs()))
    }
}

impl Window {
    /// When it opens, counted from Monday 00:00 UTC.
    fn openings(&self) -> impl Iterator<Item = i64> {
        let days = self.days.iter();
        days.map(|day| (day * DAY + self.start - self.offset).rem_euclid(WEEK))
    }

    /// How long it stays open from this Unix time. `None` if it is closed.
    pub fn remaining(&self, now: i64) -> Option<Duration> {
        let open_for = self
            .openings()
            .map(|it| (now - FIRST_MONDAY - it).rem_euclid(WEEK));
        let left = open_for.map(|it| self.length - it).find(|it| *it > 0)?;
        Some(Duration::from_secs(left.unsigned_abs()))
    }

    /// The Unix time at which it opens next.
    pub fn next(&self, now: i64) -> i64 {
        let waits = self
            .openings()
            .map(|it| WEEK - (now - FIRST_MONDAY - it).rem_euclid(WEEK));
        now + waits.min().unwrap_or(WEEK)
    }

    pub(super) fn seconds(&self) -> i64 {
        self.length
    }

    /// Its openings as a calendar event of systemd.
    pub(super) fn calendar(&self) -> String {
        let days = names(self.openings().map(|it| it / DAY));
        format!("{days} {} UTC", hours(self.start - self.offset))
    }
}

#[cfg(test)]
mod tests {
    use time::macros::datetime;

    use super::*;

    #[test]
    fn a_window_is_open_only_between_its_times() {
        let window: Window = "sun,Mon 23:30-01:00 +07:00".parse().unwrap();
        assert_eq!(window.to_string(), "Mon,Sun 23:30-01:00 +07:00");
        let opens = datetime!(2027-01-10 23:30 +7).unix_timestamp();
        for (after, left) in [
            (-1, None),
            (0, Some(5_400)),
            (5_399, Some(1)),
            (5_400, None),
            (DAY, Some(5_400)),
            (2 * DAY, None),
        ] {
            assert_eq!(
                window.remaining(opens + after),
                left.map(Duration::from_secs),
                "{after}"
            );
        }
        assert_eq!(window.next(opens - 1), opens);
        assert_eq!(window.next(opens + DAY), opens + WEEK);
    }

    #[test]
    fn the_calendar_is_in_utc() {
        for (text, calendar) in [
            ("Mon 02:00-04:00 +07:00", "Sun 19:00 UTC"),
            ("Sun 22:00-23:00 -03:30", "Mon 01:30 UTC"),
            (
                "02:00-04:00 +00:00",
                "Mon,Tue,Wed,Thu,Fri,Sat,Sun 02:00 UTC",
            ),
        ] {
            let window: Window = text.parse().unwrap();
            assert_eq!(
                (&*window.calendar(), &*window.to_string()),
                (calendar, text)
            );
        }
    }

    #[test]
    fn an_unclear_or_short_window_is_refused() {
        for text in [
            "",
            "Sun",
            "Sonntag 02:00-04:00",
            "2-4",
            "02:00-24:30",
            "02:00-02:00",
            "02:00-02:14",
            "02:00-04:00 ICT",
            "02:00-04:00 UTC x",
        ] {
            assert!(text.parse::<Window>().is_err(), "{text}");
        }
    }
}
