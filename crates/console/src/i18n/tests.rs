//! Completeness of the catalogues, and the choice of language.

#![expect(clippy::disallowed_methods, reason = "tests read the sources")]

use std::collections::BTreeSet;
use std::path::Path;

use banyan_domain::{CommandFamily, CommandName, FindingCode, PersonField};
use banyan_wire::person::{Entry, Slot};

use super::*;

pub(crate) fn sources(folder: &Path) -> String {
    let paths = folder
        .read_dir()
        .unwrap()
        .map(|entry| entry.unwrap().path());
    paths
        .map(|path| match path.extension() {
            None => sources(&path),
            Some(extension) if extension == "rs" => std::fs::read_to_string(&path).unwrap(),
            Some(_) => String::new(),
        })
        .collect()
}

#[test]
fn every_line_has_a_unique_key_and_the_same_placeholders_in_both_languages() {
    let mut keys = BTreeSet::new();
    let placeholders = |text: &'static str| {
        text.split('{')
            .skip(1)
            .map(|it| it.get(..2))
            .collect::<BTreeSet<_>>()
    };
    let bad: Vec<&str> = lines()
        .filter(|line| {
            !parse(line).is_some_and(|(key, [en, vi])| {
                keys.insert(key) && placeholders(en) == placeholders(vi)
            })
        })
        .collect();
    assert!(bad.is_empty(), "{bad:#?}");
}

#[test]
fn every_key_in_the_source_is_in_a_catalogue() {
    let prefixes: BTreeSet<&str> = MESSAGES
        .keys()
        .filter_map(|key| Some(key.split_once('.')?.0))
        .collect();
    let source = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
    let is_key = |text: &&str| {
        text.split_once('.').is_some_and(|(prefix, rest)| {
            prefixes.contains(prefix)
                && rest.ends_with(char::is_alphanumeric)
                && !["css", "js", "txt", "csv", "pdf", "svg"].contains(&rest)
                && rest
                    .chars()
                    .all(|sign| sign.is_alphanumeric() || "._".contains(sign))
        })
    };
    let (known, missing): (Vec<&str>, Vec<&str>) =
        source.split('"').filter(is_key).partition(|key| {
            MESSAGES.contains_key(key) || MESSAGES.contains_key(&*format!("cause.{key}"))
        });
    assert!(known.contains(&"form.confirm"));
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn findings_and_record_commands_are_translated() {
    let commands = CommandName::ALL.iter().filter(|name| {
        name.is_of_links()
            || name.is_of_residence()
            || name.metadata().family == CommandFamily::Persons
    });
    let findings = FindingCode::ALL
        .iter()
        .map(|code| format!("finding.{}", code.label()));
    let keys = commands
        .map(|name| format!("command.{name}"))
        .chain(findings);
    let missing: Vec<String> = keys
        .filter(|key| Language::English.find(key).is_none())
        .collect();
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn every_field_and_choice_has_a_label() {
    let (mut keys, mut data) = (Vec::new(), Default::default());
    for entry in Entry::all() {
        keys.push(match entry.field {
            PersonField::Contact => format!("field.{}", entry.part),
            _ => format!("field.{}", entry.path()),
        });
        if let Slot::Choice(_, words) = entry.slot(&mut data) {
            let key = |word| format!("{}_{word}", entry.name()).to_uppercase();
            keys.extend(words.iter().map(|it| key(it.0)));
        }
    }
    keys.retain(|key| Language::English.find(key).is_none());
    assert!(keys.is_empty(), "{keys:?}");
}

#[test]
fn the_query_overrides_the_cookie_which_overrides_the_browser() {
    let mut headers = HeaderMap::new();
    let of = |headers: &HeaderMap, uri| Language::of(headers, &Uri::from_static(uri)).tag();
    assert_eq!(of(&headers, "/"), "vi");
    headers.insert(header::ACCEPT_LANGUAGE, "fr, en-GB;q=0.8".parse().unwrap());
    assert_eq!(of(&headers, "/?lang=xx"), "en");
    headers.insert(header::COOKIE, "a=b; banyan_lang=vi".parse().unwrap());
    assert_eq!(of(&headers, "/"), "vi");
    assert_eq!(of(&headers, "/?unit=40&lang=en"), "en");
}

#[test]
fn numbers_are_grouped_and_arguments_are_not_expanded() {
    let numbers =
        [0, 999, 1000, 123_456, 1_234_567].map(|number| Language::Vietnamese.number(number));
    assert_eq!(numbers, ["0", "999", "1.000", "123.456", "1.234.567"]);
    assert_eq!(
        Language::English.tf("failure.code", &[&"{1}", &"x"]),
        "Error code: {1}"
    );
}
