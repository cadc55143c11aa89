//! Text in CSV files that are opened in spreadsheets.

use std::borrow::Cow;

/// Prefixes an apostrophe to text that a spreadsheet would evaluate. Spreadsheets in some locales
/// start a new cell at each semicolon.
#[must_use]
pub fn without_formulas(text: &str) -> String {
    let parts = text.split(';').map(|part| {
        let guard = if needs_guard(part) { "'" } else { "" };
        format!("{guard}{part}")
    });
    parts.collect::<Vec<_>>().join(";")
}

/// The exact inverse of [`without_formulas`]. Other apostrophes stay.
#[must_use]
pub fn unescaped(text: &str) -> Cow<'_, str> {
    let is_guarded = |part: &str| part.starts_with('\'') && needs_guard(part);
    if !text.contains('\'') || !text.split(';').any(is_guarded) {
        return Cow::Borrowed(text);
    }
    let parts = text
        .split(';')
        .map(|part| &part[usize::from(is_guarded(part))..]);
    Cow::Owned(parts.collect::<Vec<_>>().join(";"))
}

/// Text that only looks guarded is guarded too, so that no two texts are written alike.
fn needs_guard(part: &str) -> bool {
    part.trim_start_matches(|sign: char| sign.is_whitespace() || sign == '"' || sign == '\'')
        .starts_with(['=', '+', '-', '@'])
}

/// One line of RFC 4180 CSV without formulas.
#[must_use]
pub fn line(cells: &[String]) -> String {
    let cells = cells.iter().map(|cell| match without_formulas(cell) {
        text if text.contains([',', '"', '\r', '\n']) => {
            format!("\"{}\"", text.replace('"', "\"\""))
        }
        text => text,
    });
    cells.collect::<Vec<_>>().join(",") + "\n"
}
