//! Generated blocks in Markdown pages, each between `<!-- generated: NAME -->` and `<!-- end -->`.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result};

/// Writes `page` into the directory `to`, with the named blocks replaced.
pub(crate) fn update(page: &Path, to: &Path, blocks: &[(&str, String)]) -> Result<()> {
    let mut text =
        fs::read_to_string(page).with_context(|| format!("cannot read {}", page.display()))?;
    for (name, content) in blocks {
        text = replace(&text, name, content)
            .with_context(|| format!("{} has no complete block named {name}", page.display()))?;
    }
    let path = to.join(page.file_name().unwrap_or_default());
    fs::create_dir_all(to)
        .and_then(|()| fs::write(&path, text))
        .with_context(|| format!("cannot write {}", path.display()))
}

fn replace(text: &str, name: &str, content: &str) -> Option<String> {
    let marker = format!("<!-- generated: {name} -->");
    let (before, rest) = text.split_once(&marker)?;
    let after = &rest[rest.find("<!--")?..];
    after
        .starts_with("<!-- end -->")
        .then(|| format!("{before}{marker}\n\n{}\n\n{after}", content.trim_end()))
}

/// Formats a table. The header and the rows have their cells separated by `|`.
pub(crate) fn table(header: &str, rows: impl IntoIterator<Item = String>) -> String {
    let rule = "---|".repeat(header.split('|').count());
    let rows: String = rows.into_iter().map(|row| format!("| {row} |\n")).collect();
    format!("| {header} |\n|{rule}\n{rows}")
}

/// Formats a measurement with at most two decimals, or a dash if there is none.
pub(crate) fn number(value: Option<f64>) -> String {
    match value {
        None => "–".to_owned(),
        Some(value) if value < 10.0 => format!("{value:.2}"),
        Some(value) if value < 99.95 => format!("{value:.1}"),
        Some(value) => {
            let mut digits = format!("{value:.0}");
            for at in (1..digits.len() - 2).rev().step_by(3) {
                digits.insert(at, ',');
            }
            digits
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_complete_block_is_replaced() {
        let page =
            "<!-- generated: a -->\nProse\n<!-- generated: b -->\n\nold\n\n<!-- end -->\nMore";
        assert_eq!(replace(page, "b", "new"), Some(page.replace("old", "new")));
        assert_eq!(replace(page, "a", "new"), None);
        assert_eq!(replace(page, "c", "new"), None);
    }

    #[test]
    fn numbers_are_rounded_and_grouped() {
        let found = [0.456, 12.34, 99.98, 999.6, 300e3, 3e6].map(|value| number(Some(value)));
        assert_eq!(
            found,
            ["0.46", "12.3", "100", "1,000", "300,000", "3,000,000"]
        );
    }
}
