//! Documents: every decision that is cited is in the index, and links and anchors resolve.

use std::collections::BTreeSet;

use super::{Fault, Tree};

const ADR_FOLDER: &str = "docs/adr/";
const ADR_INDEX: &str = "docs/adr/README.md";

/// Headings that each decision has, in this order.
const ADR_SECTIONS: &[&str] = &["## Context", "## Decision", "## Consequences"];

pub(crate) fn check(tree: &Tree) -> Vec<Fault> {
    let mut faults = check_decisions(tree);
    for (path, text) in tree.texts_ending(".md") {
        faults.extend(check_links(tree, path, text));
    }
    faults
}

fn check_decisions(tree: &Tree) -> Vec<Fault> {
    let mut faults = Vec::new();
    let index = tree.text(ADR_INDEX).unwrap_or_default();
    let is_indexed = |number: &str| index.contains(&format!("| {number} |"));
    for (path, text) in tree.texts() {
        let cited = text.split("ADR ").skip(1).filter_map(|rest| rest.get(..4));
        let numbers = cited.filter(|it| it.bytes().all(|byte| byte.is_ascii_digit()));
        for number in numbers.filter(|number| !is_indexed(number)) {
            let rule = format!("cites decision {number}, which {ADR_INDEX} does not list");
            faults.push(Fault::of_file(path, rule));
        }
    }
    for (path, text) in tree.texts_ending(".md") {
        let Some(name) = path
            .strip_prefix(ADR_FOLDER)
            .filter(|name| *name != "README.md")
        else {
            continue;
        };
        if !index.contains(&format!("({name})")) {
            faults.push(Fault::of_file(ADR_INDEX, format!("does not link {name}")));
        }
        check_decision(path, text, &mut faults);
    }
    faults
}

fn check_decision(path: &str, text: &str, faults: &mut Vec<Fault>) {
    if !text.starts_with("# ") {
        faults.push(Fault::at(path, 1, "must open with its title"));
    }
    if !text.lines().any(|line| line.starts_with("Status: ")) {
        faults.push(Fault::of_file(path, "has no line `Status: ...`"));
    }
    let mut rest = text;
    for section in ADR_SECTIONS {
        match rest.find(&format!("\n{section}\n")) {
            Some(at) => rest = &rest[at + 1..],
            None => faults.push(Fault::of_file(
                path,
                format!("lacks `{section}`, or it is out of order"),
            )),
        }
    }
}

fn check_links(tree: &Tree, path: &str, text: &str) -> Vec<Fault> {
    let mut faults = Vec::new();
    let folders: BTreeSet<&str> = tree
        .files()
        .keys()
        .flat_map(|path| path.match_indices('/').map(|(at, _)| &path[..at]))
        .collect();
    let mut in_code = false;
    for (index, line) in text.lines().enumerate() {
        if line.trim_start().starts_with("```") {
            in_code = !in_code;
        }
        if in_code {
            continue;
        }
        for target in links(line) {
            let (file, anchor) = target.split_once('#').unwrap_or((target, ""));
            let resolved = match file {
                "" => path.to_owned(),
                _ => resolve(path, file),
            };
            let exists = match tree.text(&resolved) {
                Some(page) if !anchor.is_empty() => anchors(page).any(|it| it == anchor),
                _ => {
                    tree.files().contains_key(&resolved)
                        || folders.contains(resolved.trim_end_matches('/'))
                }
            };
            if !exists {
                faults.push(Fault::at(
                    path,
                    index + 1,
                    format!("links {target}, which is not there"),
                ));
            }
        }
    }
    faults
}

/// The anchors that a Markdown renderer gives to a page's headings.
fn anchors(page: &str) -> impl Iterator<Item = String> {
    let headings = page.lines().filter(|line| line.starts_with('#'));
    headings.map(|line| {
        let title = line.trim_start_matches('#').trim().to_lowercase();
        let kept = title
            .chars()
            .filter(|it| it.is_alphanumeric() || " -_".contains(*it));
        kept.collect::<String>().replace(' ', "-")
    })
}

/// The relative targets of a line's Markdown links.
fn links(line: &str) -> impl Iterator<Item = &str> {
    line.split("](").skip(1).filter_map(|rest| {
        let target = rest.split(')').next()?;
        let elsewhere = target.is_empty() || target.contains(':') || target.starts_with('/');
        (!elsewhere).then_some(target)
    })
}

fn resolve(from: &str, target: &str) -> String {
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        match part {
            "." | "" => {}
            ".." => {
                parts.pop();
            }
            part => parts.push(part),
        }
    }
    parts.join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    const DECISION: &str =
        "# One\n\nStatus: accepted\n\n## Context\n\n## Decision\n\n## Consequences\n";

    fn faults(files: &[(&str, &str)]) -> Vec<String> {
        check(&Tree::of(files))
            .iter()
            .map(ToString::to_string)
            .collect()
    }

    #[test]
    fn an_indexed_decision_with_its_sections_is_clean() {
        let index = "[One](0001-one.md)\n";
        assert_eq!(
            faults(&[
                ("docs/adr/README.md", index),
                ("docs/adr/0001-one.md", DECISION)
            ]),
            Vec::<String>::new()
        );
    }

    #[test]
    fn unlisted_decisions_and_missing_sections_are_reported() {
        let found = faults(&[
            ("docs/adr/README.md", "| 0001 | [One](0001-one.md) |\n"),
            ("a.rs", concat!("// ADR 0001, ADR", " 0002")),
            (
                "docs/adr/0001-one.md",
                &DECISION.replace("## Decision\n", ""),
            ),
            (
                "docs/adr/0003-three.md",
                &DECISION.replace("Status: accepted", ""),
            ),
        ]);
        assert_eq!(
            found,
            [
                "a.rs: cites decision 0002, which docs/adr/README.md does not list",
                "docs/adr/0001-one.md: lacks `## Decision`, or it is out of order",
                "docs/adr/README.md: does not link 0003-three.md",
                "docs/adr/0003-three.md: has no line `Status: ...`",
            ]
        );
    }

    #[test]
    fn links_lead_somewhere() {
        let text = "[a](../README.md) [b](adr/) [c](gone.md#x) [d](https://e.org) [e](#here)\n\
                    ```\n[f](code.md)\n```\n## `Here`\n[g](../README.md#gone)";
        let found = faults(&[
            ("docs/a.md", text),
            ("README.md", ""),
            ("docs/adr/README.md", ""),
        ]);
        assert_eq!(
            found,
            [
                "docs/a.md:1: links gone.md#x, which is not there",
                "docs/a.md:6: links ../README.md#gone, which is not there"
            ]
        );
    }
}
