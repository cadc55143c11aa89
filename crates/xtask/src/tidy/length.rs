//! Warns about long source files. Length alone never fails the gate.

use super::{Fault, Tree};

const LINES_MAX: usize = 800;

/// Returns a warning for each file with more than 800 lines outside its tests.
pub(crate) fn warnings(tree: &Tree) -> Vec<Fault> {
    tree.texts_ending(".rs")
        .filter(|(path, _)| !path.contains("/tests/") && !path.ends_with("/tests.rs"))
        .filter_map(|(path, text)| {
            let code = text.split("#[cfg(test)]\nmod tests {").next()?;
            let lines = code.lines().count();
            let advice = format!("has {lines} non-test lines; split it if it does two jobs");
            (lines > LINES_MAX).then(|| Fault::of_file(path, advice))
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_outside_tests_count() {
        let (at_limit, long) = ("x\n".repeat(800), "x\n".repeat(801));
        let with_tests = format!("{at_limit}#[cfg(test)]\nmod tests {{\n{long}}}\n");
        let tree = Tree::of(&[
            ("a/src/long.rs", &long),
            ("a/src/long/tests.rs", &long),
            ("a/src/tested.rs", &with_tests),
            ("a/tests/it/main.rs", &long),
        ]);
        let advice = "has 801 non-test lines; split it if it does two jobs";
        assert_eq!(warnings(&tree), [Fault::of_file("a/src/long.rs", advice)]);
    }
}
