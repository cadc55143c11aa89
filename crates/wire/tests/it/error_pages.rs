//! Each code has a page, each page a code, and the head of a page says what the table says.

use std::collections::BTreeSet;
use std::path::PathBuf;

use banyan_domain::law::{ARTICLES, RECORDS};
use banyan_wire::errors::{Code, Row};

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/errors")
}

/// The two lines that open a page.
fn opening(row: &Row) -> String {
    let (label, name, title, http) = (row.label, row.name, row.title, row.http);
    let mut title = title.to_owned();
    title[..1].make_ascii_uppercase();
    format!(
        "# {label} {name}\n\n{title}. gRPC {:?}; HTTP {http}.\n",
        row.grpc
    )
}

#[test]
fn each_code_has_a_page_that_says_what_the_table_says() {
    let mut wrong = Vec::new();
    for code in Code::ALL {
        let page = std::fs::read_to_string(folder().join(format!("{}.md", code.label())));
        let page = page.unwrap_or_default();
        if !page.starts_with(&opening(code.row())) {
            wrong.push(format!(
                "{}: must begin with\n{}",
                code.page(),
                opening(code.row())
            ));
        }
        // The page need not refer to itself.
        let (advice, _) = code
            .row()
            .next
            .split_once("; the error page")
            .unwrap_or((code.row().next, ""));
        let action = format!("**Action:** {advice}");
        if !page.replace('\n', " ").contains(&action) {
            wrong.push(format!("{}: must say `{action}`", code.page()));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Whoever is refused finds the words of each rule there, and where it stands.
#[test]
fn the_pages_of_refusals_by_law_have_every_rule_with_its_sources() {
    let page = |name| std::fs::read_to_string(folder().join(name)).unwrap();
    let (of_links, of_residence) = (page("BNY-0322.md"), page("BNY-0327.md"));
    for article in ARTICLES {
        let page = if article.rule.is_of_residence() {
            &of_residence
        } else {
            &of_links
        };
        let rule = article.rule.words();
        let line = page.lines().find(|line| line.contains(rule));
        let line = line.unwrap_or_else(|| panic!("{rule}"));
        let named = line.contains(article.source) || article.source == RECORDS;
        assert!(named, "{rule}: {}", article.source);
    }
}

#[test]
fn each_page_has_a_code() {
    let known: BTreeSet<String> = Code::ALL
        .iter()
        .map(|code| format!("{}.md", code.label()))
        .collect();
    let mut found = BTreeSet::new();
    for entry in std::fs::read_dir(folder()).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        if name != "README.md" {
            found.insert(name);
        }
    }
    assert_eq!(found, known);
}

#[test]
fn the_index_names_each_code_once() {
    let index = std::fs::read_to_string(folder().join("README.md")).unwrap();
    for code in Code::ALL {
        let link = format!("[{0}]({0}.md)", code.label());
        assert_eq!(index.matches(&link).count(), 1, "{link}");
    }
}
