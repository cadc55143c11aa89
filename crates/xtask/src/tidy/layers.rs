//! Inside `domain`, dependencies point down: values, records, state, rules, readers.
//!
//! A module's path gives its layer. A re-export is not a dependency, but its user depends on
//! the module that defines the item.

use std::collections::BTreeMap;

use super::source::{code_only, is_word};
use super::{Fault, Tree};

const SOURCE: &str = "crates/domain/src/";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Layer {
    Values,
    Records,
    State,
    Rules,
    Readers,
}

impl Layer {
    fn of(module: &[&str]) -> Self {
        let named = |name: &&str| match *name {
            "values" => Some(Self::Values),
            "state" => Some(Self::State),
            "rules" | "legacy" => Some(Self::Rules),
            "readers" => Some(Self::Readers),
            _ => None,
        };
        // The crate's root defines only exported macros, which belong to the values.
        let unnamed = if module.is_empty() {
            Self::Values
        } else {
            Self::Records
        };
        module.iter().find_map(named).unwrap_or(unnamed)
    }
}

/// A path that a module names.
struct Reference<'a> {
    line: usize,
    path: Vec<&'a str>,
    is_export: bool,
}

type Modules<'a> = BTreeMap<Vec<&'a str>, Vec<Reference<'a>>>;

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let sources: Vec<(&str, String)> = tree
        .texts_ending(".rs")
        .filter(|(file, _)| file.starts_with(SOURCE))
        .map(|(file, text)| (file, code_only(text)))
        .collect();
    let modules: Modules<'_> = sources
        .iter()
        .map(|(file, code)| (module_of(file), references(code)))
        .collect();
    let mut faults = Vec::new();
    for (file, _) in &sources {
        let module = module_of(file);
        let own = Layer::of(&module);
        for reference in modules[&module].iter().filter(|named| !named.is_export) {
            let Some(target) = resolve(&modules, &module, &reference.path) else {
                continue;
            };
            let used = Layer::of(&target);
            if used > own {
                let path = reference.path.join("::");
                let rule = format!("{own:?} may not use {used:?}: {path}");
                faults.push(Fault::at(file, reference.line, rule));
            }
        }
    }
    faults
}

fn module_of(file: &str) -> Vec<&str> {
    let names = file[SOURCE.len()..].trim_end_matches(".rs").split('/');
    names
        .filter(|name| !["mod", "lib"].contains(name))
        .collect()
}

/// The module that defines what `path` names in `from`; `None` if it is outside this crate.
fn resolve<'a>(modules: &Modules<'a>, from: &[&'a str], path: &[&'a str]) -> Option<Vec<&'a str>> {
    let mut module = from.to_vec();
    for (at, &name) in path.iter().enumerate() {
        match name {
            "crate" => module.clear(),
            "super" => module.truncate(module.len().saturating_sub(1)),
            "self" => {}
            _ if modules.contains_key(&[&module[..], &[name]].concat()) => module.push(name),
            _ if at == 0 => return None,
            _ => {
                let is_export =
                    |named: &&Reference<'_>| named.is_export && named.path.last() == Some(&name);
                return match modules.get(&module)?.iter().find(is_export) {
                    Some(export) => resolve(modules, &module, &export.path),
                    None => Some(module),
                };
            }
        }
    }
    Some(module)
}

/// Every path in `code` before its unit tests, with the braces of `use` multiplied out.
fn references(code: &str) -> Vec<Reference<'_>> {
    let code = code.split("\nmod tests {").next().unwrap_or(code);
    let mut found = Vec::new();
    let mut prefixes: Vec<Vec<&str>> = Vec::new();
    let mut is_export = false;
    for (index, line) in code.lines().enumerate() {
        is_export |= line.starts_with("pub use ") || line.starts_with("pub(crate) use ");
        for token in line.split_inclusive(|c: char| !is_word(c) && c != ':') {
            let names = token.split(|c: char| !is_word(c));
            let mut path = prefixes.last().cloned().unwrap_or_default();
            let before = path.len();
            path.extend(names.filter(|name| !name.is_empty()));
            if token.ends_with("::{") {
                prefixes.push(path);
                continue;
            }
            if path.len() > before.max(1) {
                let line = index + 1;
                found.push(Reference {
                    line,
                    path,
                    is_export,
                });
            }
            if token.ends_with('}') {
                prefixes.pop();
            }
        }
        is_export &= !line.ends_with(';');
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn faults(file: &str, code: &str) -> Vec<String> {
        let file = format!("{SOURCE}{file}");
        let tree = Tree::of(&[
            ("crates/domain/src/lib.rs", "pub use cards::{Card, Key};"),
            (
                "crates/domain/src/cards/mod.rs",
                "pub use card::Card;\npub use state::Key;",
            ),
            ("crates/domain/src/cards/card.rs", ""),
            ("crates/domain/src/cards/state.rs", ""),
            ("crates/domain/src/cards/rules/mod.rs", ""),
            (&file, code),
        ]);
        check(&tree).iter().map(ToString::to_string).collect()
    }

    #[test]
    fn a_module_may_use_its_own_layer_and_lower_ones() {
        let code = "use crate::cards::{Card, state::Key};\nuse std::fmt;";
        assert_eq!(faults("units/state.rs", code), [""; 0]);
        assert_eq!(faults("legacy/old.rs", "use crate::cards::rules;"), [""; 0]);
    }

    #[test]
    fn an_upward_path_is_found_however_it_is_written() {
        for code in [
            "use super::state::Key;",
            "use crate::cards::{\n    Card,\n    rules::apply,\n};",
            "use crate::{Card, Key};",
            "fn key() -> crate::Key {}",
        ] {
            assert_eq!(faults("cards/law.rs", code).len(), 1, "{code}");
        }
        assert_eq!(
            faults("values/date.rs", "\nuse crate::Card;"),
            ["crates/domain/src/values/date.rs:2: Values may not use Records: crate::Card"]
        );
    }
}
