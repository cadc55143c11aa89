//! The two ends of a log filter: a day, a minute or a second in Viet Nam.

use banyan_import::values;
use banyan_wire::person::date_from_wire;
use banyan_wire::v1::ErrorDetail;

use crate::Input;
use crate::filter::invalid;

/// The first and last millisecond; 0 for an open end.
pub(super) fn of(input: &Input) -> Result<(i64, i64), ErrorDetail> {
    let read = |name| match input.get(name) {
        "" => Ok((0, 0)),
        text => span(text).ok_or_else(|| invalid(name, "filter_moment")),
    };
    match (read("since_ms")?.0, read("until_ms")?.1) {
        (since, until) if until != 0 && until < since => Err(invalid("until_ms", "filter_order")),
        (since, until) => Ok((since.max(0), until)),
    }
}

fn span(text: &str) -> Option<(i64, i64)> {
    let (day, time) = text
        .rsplit_once(' ')
        .filter(|it| it.1.contains(':'))
        .unwrap_or((text, ""));
    let day = date_from_wire(&values::date(day.trim()).ok()?, "").ok()?;
    let (mut start, mut length) = (day.midnight_in_viet_nam().get(), 86_400_000);
    for (part, count) in time
        .splitn(3, ':')
        .zip([24, 60, 60])
        .filter(|_| !time.is_empty())
    {
        length /= count;
        start += length
            * part
                .parse::<i64>()
                .ok()
                .filter(|it| (0..count).contains(it))?;
    }
    Some((start, start + length - 1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ui;

    #[test]
    fn a_shown_time_selects_its_second_minute_or_day() {
        for time in (1_600_000_000_000..).step_by(987_654_321).take(300) {
            let text = ui::exact_time(time);
            for (signs, length) in [(19, 1_000), (16, 60_000), (10, 86_400_000)] {
                let (first, last) = span(&text[..signs]).unwrap();
                assert!(
                    (first..=last).contains(&time) && last - first + 1 == length,
                    "{text}"
                );
            }
        }
        for text in [
            "31/02/2026",
            "1/2/2026 24:00",
            "1/2/2026 1:",
            "1/2/2026 1:2:3:4",
            "2026",
        ] {
            assert_eq!(span(text), None, "{text}");
        }
    }
}
