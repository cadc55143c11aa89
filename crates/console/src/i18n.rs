//! Languages and message catalogues. A catalogue line reads `key | English | Vietnamese`.

mod errors;
mod next_steps;

use std::collections::HashMap;
use std::fmt::Display;
use std::sync::LazyLock;

use axum::http::{HeaderMap, Uri, header};

use crate::group::GROUPS;

const COOKIE: &str = "banyan_lang=";
/// Shown for an unknown key. The browser tests look for it.
const MISSING: &str = "⟦?⟧";

static MESSAGES: LazyLock<HashMap<&str, [&str; 2]>> =
    LazyLock::new(|| lines().filter_map(parse).collect());

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Language {
    English,
    Vietnamese,
}

impl Language {
    /// Chooses by the query, the cookie and then `Accept-Language`. The default is Vietnamese.
    pub(crate) fn of(headers: &HeaderMap, uri: &Uri) -> Self {
        let items = |name: header::HeaderName, separator: char| {
            let values = headers
                .get_all(name)
                .into_iter()
                .filter_map(|value| value.to_str().ok());
            values
                .flat_map(move |value| value.split(separator))
                .map(str::trim)
        };
        Self::from_query(uri)
            .or_else(|| {
                items(header::COOKIE, ';').find_map(|it| Self::from_tag(it.strip_prefix(COOKIE)?))
            })
            .or_else(|| {
                items(header::ACCEPT_LANGUAGE, ',').find_map(|it| Self::from_tag(it.get(..2)?))
            })
            .unwrap_or(Self::Vietnamese)
    }

    pub(crate) fn from_query(uri: &Uri) -> Option<Self> {
        uri.query()?
            .split('&')
            .find_map(|pair| Self::from_tag(pair.strip_prefix("lang=")?))
    }

    pub(crate) fn from_tag(tag: &str) -> Option<Self> {
        [Self::English, Self::Vietnamese]
            .into_iter()
            .find(|language| language.tag() == tag)
    }

    pub(crate) const fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::Vietnamese => "vi",
        }
    }

    pub(crate) const fn other(self) -> Self {
        match self {
            Self::English => Self::Vietnamese,
            Self::Vietnamese => Self::English,
        }
    }

    pub(crate) fn cookie(self) -> String {
        format!(
            "{COOKIE}{}; Path=/console; Max-Age=31536000; HttpOnly; SameSite=Lax",
            self.tag()
        )
    }

    pub(crate) fn find(self, key: &str) -> Option<&'static str> {
        MESSAGES.get(key).map(|texts| texts[self as usize])
    }

    pub(crate) fn t(self, key: &str) -> &'static str {
        self.find(key).unwrap_or(MISSING)
    }

    /// Fills `{0}`, `{1}` and so on. Braces inside an argument stay as they are.
    pub(crate) fn tf(self, key: &str, arguments: &[&dyn Display]) -> String {
        let fill = |part: &str| {
            let (index, rest) = part.split_once('}')?;
            Some(format!(
                "{}{rest}",
                arguments.get(index.parse::<usize>().ok()?)?
            ))
        };
        self.t(key)
            .split('{')
            .map(|part| fill(part).unwrap_or_else(|| part.to_owned()))
            .collect()
    }

    pub(crate) fn number(self, number: u64) -> String {
        let mut text = number.to_string();
        for at in (1..text.len().saturating_sub(2)).rev().step_by(3) {
            text.insert(at, if self == Self::English { ',' } else { '.' });
        }
        text
    }
}

fn lines() -> impl Iterator<Item = &'static str> {
    let lines = GROUPS.iter().flat_map(|group| group.messages.lines());
    lines.filter(|line| !line.is_empty() && !line.starts_with('#'))
}

fn parse(line: &str) -> Option<(&str, [&str; 2])> {
    let parts: Vec<&str> = line.split('|').map(str::trim).collect();
    let [key, english, vietnamese] = parts[..] else {
        return None;
    };
    (!parts.contains(&"")).then_some((key, [english, vietnamese]))
}

#[cfg(test)]
pub(crate) mod tests;
