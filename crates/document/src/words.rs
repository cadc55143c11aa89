//! The wording of documents, shared by the PDF, the console and the command line.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use banyan_wire::text::{CodeList, ETHNICITIES, RELIGIONS, country_names};
use banyan_wire::v1::{DocumentFact, IssuedDocument};

use crate::SLIP;

/// The fact that lists the facts in doubt.
pub const UNDER_REVIEW: &str = "under_review";
/// The fact that lists those that no source has stated.
pub const UNCONFIRMED: &str = "unconfirmed";

/// A fact of a document that the registry does not vouch for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mark {
    pub fact: String,
    /// Otherwise no source has stated it.
    pub is_doubted: bool,
}

impl Mark {
    /// The marks among a document's facts.
    pub fn all(facts: &[DocumentFact]) -> Vec<Self> {
        let lists = facts
            .iter()
            .filter(|it| [UNDER_REVIEW, UNCONFIRMED].contains(&it.name.as_str()));
        let marks = lists.flat_map(|list| {
            list.value.split(' ').map(|fact| Self {
                fact: fact.into(),
                is_doubted: list.name == UNDER_REVIEW,
            })
        });
        marks.collect()
    }
}

/// The columns of `words.txt`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    English,
    Vietnamese,
}

impl Language {
    pub fn find(self, key: &str) -> Option<&'static str> {
        static WORDS: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
            let lines = include_str!("words.txt").lines();
            lines.filter_map(|line| line.split_once(" | ")).collect()
        });
        WORDS.get(key)?.split(" | ").nth(self as usize)
    }

    /// The title of a kind, the label of a fact, or a sentence.
    pub fn label(self, key: &str) -> &str {
        self.find(key).unwrap_or(key)
    }

    /// The value of a fact as people read it.
    pub fn value(self, name: &str, value: &str) -> String {
        let listed = |list: &CodeList| list.entries().find(|it| it.0 == value).map(|it| it.1);
        let country = |code| {
            let found = country_names().find(|it| it.0 == code);
            found.map_or(code, |(_, vietnamese, english)| {
                [english, vietnamese][self as usize]
            })
        };
        if let Some(word) = self.find(&format!("{name}={value}")) {
            return word.into();
        }
        let (parts, unknown) = (value.split(' '), self.label("unknown"));
        match name {
            _ if value.is_empty() => unknown.into(),
            "ethnicity" => listed(&ETHNICITIES).unwrap_or(unknown).into(),
            "religion" => listed(&RELIGIONS).unwrap_or(unknown).into(),
            UNDER_REVIEW | UNCONFIRMED => Vec::from_iter(parts.map(|it| self.label(it))).join("; "),
            _ if name.ends_with("nationalities") => Vec::from_iter(parts.map(country)).join(", "),
            _ if name.ends_with("_date") => Vec::from_iter(value.rsplit('-')).join("/"),
            "intake_time" if let Some((day, time)) = value.split_once(' ') => {
                format!("{} {time}", self.value("intake_date", day))
            }
            _ => value.into(),
        }
    }

    /// Tells a clerk which entry would settle a marked fact.
    pub fn advice(self, mark: &Mark) -> String {
        let advice = match self.find(&format!("settle.{}", mark.fact)) {
            _ if mark.is_doubted => self.label("settle.doubted"),
            Some(advice) => advice,
            None => self.label("settle.assumed"),
        };
        format!("{}: {advice}", self.label(&mark.fact))
    }

    /// The labels and values of a document's facts, then those of its issue.
    pub fn rows(self, document: &IssuedDocument) -> Vec<(&str, String)> {
        let lines = lines(&document.facts);
        let facts = lines.iter().map(|(name, value)| (*name, value));
        let issue = [
            ("issued_date", &document.issued),
            ("expiry_date", &document.expires),
            ("number", &document.number),
            ("office", &document.office),
            ("officer", &document.officer),
        ];
        // A code of release 0.2.0 has only the dates.
        let known = if document.number.is_empty() {
            2
        } else {
            issue.len()
        };
        // A slip has no term, and its number is among its facts.
        let is_shown =
            |name| document.kind != SLIP.name || !["expiry_date", "number"].contains(&name);
        let rows = facts.chain(issue.into_iter().take(known).filter(|it| is_shown(it.0)));
        // The members of a household without a head are related to its last one.
        let has_head = document.facts.iter().any(|it| it.name == "member.head");
        let former = |name: &str| self.find(&format!("former.{name}")).filter(|_| !has_head);
        rows.map(|(name, value)| {
            (
                former(name).unwrap_or_else(|| self.label(name)),
                self.value(name, value),
            )
        })
        .collect()
    }
}

/// The facts as they are printed: a member's details follow the name on its line.
pub fn lines(facts: &[DocumentFact]) -> Vec<(&str, String)> {
    let mut lines = Vec::<(&str, String)>::new();
    for DocumentFact { name, value } in facts {
        match lines.last_mut() {
            Some((_, line)) if name.starts_with("member_") => {
                let mut words = vec![Language::Vietnamese.value(name, value)];
                words.extend(
                    Language::English
                        .find(&format!("{name}={value}"))
                        .map(String::from),
                );
                *line = format!("{line} · {}", words.join(" / "));
            }
            _ => lines.push((name, value.clone())),
        }
    }
    lines
}
