//! The month of a report.

/// Reads `yyyy-mm` or `mm/yyyy` as year and month.
pub fn parse_month(text: &str) -> Result<(u32, u32), &'static str> {
    let parts = text
        .split_once('-')
        .or_else(|| text.split_once('/').map(|(month, year)| (year, month)));
    parts
        .and_then(|(year, month)| year.parse().ok().zip(month.parse().ok()))
        .ok_or("must be yyyy-mm")
}
