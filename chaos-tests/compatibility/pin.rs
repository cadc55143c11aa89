//! Checks a public interface against a pin: a file of lines that may only grow.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

/// Fails if `current` lacks a pinned line. With `BANYAN_PIN` set, also pins the new lines.
#[allow(clippy::disallowed_methods, reason = "tests serve no requests")]
pub(crate) fn assert_only_grows(file: &str, current: &BTreeSet<String>) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../chaos-tests/compatibility/pins")
        .join(file);
    let pinned = fs::read_to_string(&path).expect("the pin is readable");
    let lost: Vec<_> = pinned
        .lines()
        .filter(|line| !current.contains(*line))
        .collect();
    assert!(lost.is_empty(), "{file}: removed or changed: {lost:#?}");

    if std::env::var_os("BANYAN_PIN").is_some() {
        let lines: Vec<_> = current.iter().map(String::as_str).collect();
        fs::write(path, lines.join("\n") + "\n").expect("the pin is writable");
    }
}
