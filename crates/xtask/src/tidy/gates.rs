//! Versioned rules ask a named gate, not a release's level.

use super::source::code_only;
use super::{Fault, Tree};

/// The files that assign levels to rules, commands and migrations.
const TABLES: &[&str] = &[
    "crates/domain/src/legacy/migration.rs",
    "crates/domain/src/engine/command/metadata.rs",
    "crates/domain/src/engine/gates.rs",
    "crates/domain/src/values/level.rs",
];

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (path, text) in tree.texts_ending(".rs") {
        if !path.contains("/src/") || TABLES.contains(&path) || !text.contains("RELEASE_") {
            continue;
        }
        let is_rule = path.starts_with("crates/domain/src/")
            && (path.contains("/rules") || path.contains("/legacy/"));
        for (index, line) in code_only(text).lines().enumerate() {
            // Outside the rules, checks of these two levels are older than the gates.
            let is_exempt = |rest: &str| !is_rule && rest.starts_with(['2', '3']);
            if !line.split("RELEASE_0_").skip(1).all(is_exempt) {
                let rule = "names a release's level: use a Feature from domain/src/engine/gates.rs";
                faults.push(Fault::at(path, index + 1, rule));
            }
        }
    }
    faults
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_tables_name_a_new_level() {
        for (path, level, faults) in [
            ("crates/service/src/feed.rs", "RELEASE_0_4", 1),
            ("crates/service/src/feed.rs", "RELEASE_0_3", 0),
            ("crates/domain/src/civil/rules/death.rs", "RELEASE_0_3", 1),
            ("crates/domain/src/engine/gates.rs", "RELEASE_0_4", 0),
            ("crates/domain/tests/it/cards.rs", "RELEASE_0_4", 0),
        ] {
            assert_eq!(check(&Tree::of(&[(path, level)])).len(), faults, "{path}");
        }
    }
}
