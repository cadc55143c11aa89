//! The month of a report.

use banyan_wire::v1;

/// The columns that end each row of a monthly report's file.
pub const ORIGIN_COLUMNS: [&str; 4] = ["month", "node", "last_entry_at", "staleness_seconds"];

/// The cells of [`ORIGIN_COLUMNS`]. `time` formats milliseconds.
pub fn origin(
    (year, month): (u32, u32),
    as_of: Option<&v1::AsOf>,
    time: fn(i64) -> String,
    unknown: &str,
) -> [String; 4] {
    let committed = as_of.map(|it| it.commit_time_ms).filter(|it| *it > 0);
    let staleness = as_of.and_then(|it| it.staleness_ms);
    let cells = [
        Some(format!("{year}-{month:02}")),
        as_of.map(|it| it.node.clone()),
        committed.map(time),
        staleness.map(|it| it.div_ceil(1000).to_string()),
    ];
    cells.map(|it| it.unwrap_or_else(|| unknown.to_owned()))
}

/// Reads `yyyy-mm` or `mm/yyyy` as year and month.
pub fn parse_month(text: &str) -> Result<(u32, u32), &'static str> {
    let parts = text
        .split_once('-')
        .or_else(|| text.split_once('/').map(|(month, year)| (year, month)));
    parts
        .and_then(|(year, month)| year.parse().ok().zip(month.parse().ok()))
        .ok_or("must be yyyy-mm")
}
