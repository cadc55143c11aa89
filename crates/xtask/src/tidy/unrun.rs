//! Tests that no make target would run: those of targets with `test = false`, scenarios that no
//! test calls, and doctests.

use super::source::code_only;
use super::{Fault, Tree};

const SCENARIO_LIST: &str = "chaos-tests/tests/it/main.rs";

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let mut faults = Vec::new();
    for (path, text) in tree.texts_ending(".rs") {
        let code = code_only(text);
        let has_tests = code.contains("#[test]") || code.contains("#[tokio::test");
        if has_tests && is_left_out(tree, path) == Some(true) {
            let rule = "has tests, but its target is not tested: set `test = true` in Cargo.toml";
            faults.push(Fault::of_file(path, rule));
        }
        let list = tree.text(SCENARIO_LIST).unwrap_or_default();
        for name in scenarios(path, &code).filter(|name| !list.contains(&format!(" {name},"))) {
            let rule = format!("scenario {name} does not run: list it in {SCENARIO_LIST}");
            faults.push(Fault::of_file(path, rule));
        }
        for line in doctests(text) {
            let rule = "doctests do not run: mark the block `text`, or include a file of examples/";
            faults.push(Fault::at(path, line, rule));
        }
    }
    faults
}

/// The public functions without arguments in a `scenarios` module of the chaos tests' library.
fn scenarios<'a>(path: &str, code: &'a str) -> impl Iterator<Item = &'a str> {
    let module = match path.strip_prefix("chaos-tests/src/") {
        Some(file) if file.contains("scenarios") => code,
        Some(_) => code.split("mod scenarios {").nth(1).unwrap_or_default(),
        None => "",
    };
    module.lines().map(str::trim_start).filter_map(|line| {
        let plain = line.strip_prefix("pub fn ");
        let signature = plain.or(line.strip_prefix("pub async fn "))?;
        let (name, rest) = signature.split_once('(')?;
        rest.starts_with(')').then_some(name)
    })
}

/// Whether both `cargo test` and the Makefile leave out the target that a file belongs to.
fn is_left_out(tree: &Tree, path: &str) -> Option<bool> {
    let (folder, file) = tree
        .crate_folders()
        .find_map(|folder| Some((folder, path.strip_prefix(folder)?.strip_prefix('/')?)))?;
    let source = |file| tree.text(&format!("{folder}/{file}"));
    let manifest: toml::Table = source("Cargo.toml")?.parse().ok()?;
    let in_main = |module| {
        let declares = |main: &str| main.contains(&format!("mod {module};"));
        module == "main" || source("src/main.rs").is_some_and(declares)
    };
    let parts: Vec<&str> = file.strip_suffix(".rs")?.split('/').collect();
    let (kind, root) = match parts[..] {
        ["src", "bin", name, ..] => ("bin", name),
        ["src", module, ..] if in_main(module) => ("bin", "main"),
        ["src", ..] => return Some(!manifest.get("lib")?.get("test")?.as_bool()?),
        ["tests", name, ..] => ("test", name),
        ["examples" | "benches", ..] => return Some(true),
        _ => return None,
    };
    // A target is known by its name or by the second part of its path.
    let target = manifest.get(kind)?.as_array()?.iter().find(|target| {
        let field = |key| target.get(key).and_then(toml::Value::as_str);
        let by_path = field("path").and_then(|path| path.split(['/', '.']).nth(1));
        field("name") == Some(root) || by_path == Some(root)
    })?;
    let selector = format!(" --{kind} {} ", target.get("name")?.as_str()?);
    let mut lines = tree.text("Makefile").unwrap_or_default().lines();
    let selected = lines.any(|line| line.contains("cargo test") && line.contains(&selector));
    Some(!target.get("test")?.as_bool()? && !selected)
}

/// The lines that open a Rust block in a doc comment, unless the block includes an example.
fn doctests(text: &str) -> Vec<usize> {
    let lines: Vec<&str> = text.lines().map(str::trim_start).collect();
    let fences = lines.iter().enumerate().filter_map(|(index, line)| {
        let comment = line.strip_prefix("///").or(line.strip_prefix("//!"))?;
        Some((index + 1, comment.trim_start().strip_prefix("```")?))
    });
    let is_included = |next: &&str| next.contains("include_str!(") && next.contains("/examples/");
    fences
        .step_by(2)
        .filter(|(_, language)| !matches!(*language, "text" | "toml" | "json" | "sh"))
        .map(|(number, _)| number)
        .filter(|number| !lines.get(*number).is_some_and(is_included))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFEST: &str = r#"
        lib = { test = false }
        bin = [{ name = "x", path = "src/main.rs", test = false }, { name = "y", test = false }]
        test = [{ name = "slow", path = "tests/it/main.rs", test = false }]
    "#;

    fn is_refused(manifest: &str, makefile: &str, file: &str) -> bool {
        let tree = Tree::of(&[
            ("Makefile", makefile),
            ("crates/x/Cargo.toml", manifest),
            ("crates/x/src/main.rs", "mod run;"),
            (&format!("crates/x/{file}"), "#[test] fn f() {}"),
        ]);
        !check(&tree).is_empty()
    }

    #[test]
    fn tests_of_an_untested_target_are_refused() {
        for file in ["src/a/b.rs", "src/run.rs", "src/bin/y.rs", "tests/it/a.rs"] {
            assert!(is_refused(MANIFEST, "", file), "{file}");
            assert!(!is_refused("", "", file), "{file}");
        }
        assert!(is_refused("", "", "examples/a.rs"));
        let tested_library = MANIFEST.replace("lib = { test = false }", "");
        assert!(!is_refused(&tested_library, "", "src/a.rs"));
        assert!(is_refused(&tested_library, "", "src/run.rs"));
    }

    #[test]
    fn the_makefile_may_select_a_target_by_name() {
        let makefile = "cargo test --bin x --test slow -- \ncargo build --bin y --quiet";
        assert!(!is_refused(MANIFEST, makefile, "src/run.rs"));
        assert!(!is_refused(MANIFEST, makefile, "tests/it/a.rs"));
        assert!(is_refused(MANIFEST, makefile, "src/bin/y.rs"));
    }

    #[test]
    fn a_scenario_must_be_listed() {
        for (file, text) in [
            ("chaos-tests/src/scenarios/a.rs", "pub async fn works() {}"),
            (
                "chaos-tests/src/a.rs",
                "pub fn other() {}\nmod scenarios {\npub fn works() {}\n}",
            ),
        ] {
            let faults = |list| check(&Tree::of(&[(file, text), (SCENARIO_LIST, list)]));
            assert_eq!(faults("a { works_too, }").len(), 1, "{file}");
            assert!(faults("a { works, }").is_empty(), "{file}");
        }
    }

    #[test]
    fn only_included_examples_may_be_rust_blocks() {
        let text = concat!(
            "//! ```text\n//! ```\n/// ```\n/// f();\n/// ```\n",
            "//! ```no_run\n#![doc = include_str!(\"../examples/a.rs\")]\n//! ```\n",
        );
        assert_eq!(doctests(text), [3]);
    }
}
