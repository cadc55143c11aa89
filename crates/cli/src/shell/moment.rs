//! Times as people and programs read them: Viet Nam's clock on the terminal, UTC in JSON.

use banyan_wire::v1;
use time::format_description::well_known::Rfc3339;
use time::macros::{format_description, offset};
use time::{Date, OffsetDateTime, PrimitiveDateTime, Time, UtcOffset};

/// Viet Nam has one time zone and no summer time.
const VIET_NAM: UtcOffset = offset!(+7);

/// A replicated time as Viet Nam's clock shows it, for instance `2026-11-22 20:15:07`.
pub(crate) fn local(milliseconds: i64) -> String {
    let format = format_description!("[year]-[month]-[day] [hour]:[minute]:[second]");
    at(milliseconds)
        .and_then(|moment| moment.to_offset(VIET_NAM).format(format).ok())
        .unwrap_or_else(|| "unknown".to_owned())
}

/// The day in Viet Nam, by this machine's clock.
pub(crate) fn today() -> Option<v1::Date> {
    let now = OffsetDateTime::now_utc().to_offset(VIET_NAM).date();
    Some(v1::Date {
        year: u32::try_from(now.year()).ok()?,
        month: u8::from(now.month()).into(),
        day: now.day().into(),
    })
}

/// The milliseconds of a moment that somebody has typed: one of RFC 3339, or a day, which stands for its end in Viet Nam.
pub(crate) fn parse(text: &str) -> Result<i64, String> {
    let moment = match Date::parse(text, format_description!("[year]-[month]-[day]")) {
        Ok(day) => {
            let end = Time::from_hms_milli(23, 59, 59, 999).unwrap_or(Time::MIDNIGHT);
            day.with_time(end).assume_offset(VIET_NAM)
        }
        Err(_) => OffsetDateTime::parse(text, &Rfc3339).map_err(|_| {
            "must be yyyy-mm-dd, or a timestamp like 2026-11-22T10:00:00+07:00".to_owned()
        })?,
    };
    milliseconds(moment)
}

/// The milliseconds of a minute that somebody has typed: `2026-11-22 21:30` by the clocks of Viet Nam, or a moment of RFC 3339.
pub(crate) fn parse_minute(text: &str) -> Result<i64, String> {
    let minute = format_description!("[year]-[month]-[day] [hour]:[minute]");
    let moment = match PrimitiveDateTime::parse(text, minute) {
        Ok(moment) => moment.assume_offset(VIET_NAM),
        Err(_) => OffsetDateTime::parse(text, &Rfc3339).map_err(|_| {
            "must be a time like \"2026-11-22 21:30\", or 2026-11-22T21:30:00+07:00".to_owned()
        })?,
    };
    milliseconds(moment)
}

fn milliseconds(moment: OffsetDateTime) -> Result<i64, String> {
    let milliseconds = moment.unix_timestamp_nanos() / 1_000_000;
    i64::try_from(milliseconds)
        .ok()
        .filter(|milliseconds| *milliseconds > 0)
        .ok_or_else(|| "must be after 1970".to_owned())
}

/// Zero stands for "nothing yet" in the protocol.
fn at(milliseconds: i64) -> Option<OffsetDateTime> {
    if milliseconds == 0 {
        return None;
    }
    OffsetDateTime::from_unix_timestamp_nanos(i128::from(milliseconds) * 1_000_000).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_is_shown_on_both_clocks() {
        let moment = 1_700_000_000_123;
        assert_eq!(local(moment), "2023-11-15 05:13:20");
        assert_eq!(
            banyan_wire::json::timestamp(moment).as_deref(),
            Some("2023-11-14T22:13:20.123Z")
        );
        assert_eq!(local(0), "unknown");
        assert_eq!(banyan_wire::json::timestamp(0), None);
    }

    #[test]
    fn a_day_stands_for_its_end_in_viet_nam() {
        assert_eq!(local(parse("2023-11-15").unwrap()), "2023-11-15 23:59:59");
        let moment = parse("2023-11-15T05:13:20+07:00").unwrap();
        assert_eq!(moment, 1_700_000_000_000);
        for wrong in ["2023-11-31", "yesterday", "1969-12-31"] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
        assert_eq!(parse_minute("2023-11-15 05:13").unwrap(), moment - 20_000);
        assert_eq!(parse_minute("2023-11-15T05:13:20+07:00").unwrap(), moment);
        assert!(parse_minute("2023-11-15").is_err());
    }
}
