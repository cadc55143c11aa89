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
        rows.map(|(name, value)| (self.label(name), self.value(name, value)))
            .collect()
    }

    /// The table of a household's members, if the document lists any.
    pub fn members(self, facts: &[DocumentFact]) -> Option<Members> {
        let starts_member = |fact: &DocumentFact| fact.name.starts_with("member.");
        let members = facts.iter().filter(|it| starts_member(it));
        let details = facts.split(starts_member).skip(1);
        let rows = members.zip(details).enumerate();
        let rows = Vec::from_iter(rows.map(|(at, (member, details))| {
            let detail = |name: &str| {
                let fact = details.iter().find(|it| it.name == name)?;
                Some(self.value(name, &fact.value))
            };
            let relation = detail("member_relation").map(|words| capitalised(&words));
            let relation = relation.or_else(|| detail("member_sex"));
            let mut relation = relation.unwrap_or_else(|| self.label(&member.name).to_owned());
            relation.extend(detail("member_mark").map(|mark| format!(" ({mark})")));
            [
                (at + 1).to_string(),
                member.value.clone(),
                detail("member_birth_date").unwrap_or_default(),
                detail("member_pin").unwrap_or_default(),
                relation,
            ]
        }));
        // The members of a household without a head are related to its last one.
        let relation = match facts.iter().any(|it| it.name == "member.head") {
            true => "members.relation",
            false => "members.former_relation",
        };
        let heads = [
            "members.number",
            "name",
            "birth_date",
            "members.pin",
            relation,
        ];
        (!rows.is_empty()).then(|| Members {
            title: self.label("member"),
            heads: heads.map(|it| self.label(it)),
            rows,
        })
    }
}

fn capitalised(words: &str) -> String {
    let first = words.chars().take(1).flat_map(char::to_uppercase);
    first.chain(words.chars().skip(1)).collect()
}

/// The members of a household. It holds personal data, so it has no `Debug`.
pub struct Members {
    pub title: &'static str,
    /// Number, name, date of birth, PIN and relation to the head.
    pub heads: [&'static str; 5],
    pub rows: Vec<[String; 5]>,
}

/// The facts that are printed on their own, and not in the [table](Language::members) of members.
pub fn lines(facts: &[DocumentFact]) -> Vec<(&str, String)> {
    let is_listed = |pin: &str| {
        let mut pins = facts.iter().filter(|it| it.name == "member_pin");
        pins.any(|it| it.value == pin)
    };
    let own = facts.iter().filter(|it| match it.name.as_str() {
        "head_pin" => !is_listed(&it.value),
        name => !name.starts_with("member"),
    });
    own.map(|it| (it.name.as_str(), it.value.clone())).collect()
}
