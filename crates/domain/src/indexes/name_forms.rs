//! The texts by which a search finds a record.

use super::hash;
use crate::{PersonData, PersonName, fold};

/// A longer name is not indexed without each of its words, so that a record has few entries.
const WORDS_MAX: usize = 8;

/// A kind of text in the search index. Each kind has its own keys, and better matches sort first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum NameForm {
    /// The full name, or the given name.
    #[default]
    Whole,
    /// The other name, or a part of it. Indexed from feature level 4.
    Other,
    /// The name with words left out. Indexed from feature level 4.
    Partial,
}

impl NameForm {
    /// All kinds, best first.
    pub const ALL: [Self; 3] = [Self::Whole, Self::Other, Self::Partial];

    /// A record's texts of this kind.
    #[must_use]
    pub fn texts(self, data: &PersonData) -> Vec<String> {
        let name = &data.name;
        match self {
            Self::Whole => vec![name.full(), name.given().to_owned()],
            Self::Other => {
                let names = data.other_name.iter();
                let names = names.flat_map(|it| it.as_str().split([',', ';', '/']));
                names
                    .flat_map(|it| [it.trim().to_owned()].into_iter().chain(parts(it)))
                    .filter(|it| !fold(it).is_empty())
                    .collect()
            }
            Self::Partial => {
                let mut texts = parts(name.as_str());
                texts.retain(|it| it != name.given());
                texts
            }
        }
    }

    /// The name and spelling hashes of a text of this kind.
    #[must_use]
    pub fn hashes(self, text: &str) -> ([u8; 4], [u8; 2]) {
        let folded = fold(text);
        let name = match self {
            Self::Whole => hash(&[&folded]),
            Self::Other => hash(&["other", &folded]),
            Self::Partial => hash(&["partial", &folded]),
        };
        (name, hash(&[&PersonName::spelling(text)]))
    }
}

/// The shorter ways to write a name: its last word, its last two, its first and last, and all
/// words but one.
fn parts(name: &str) -> Vec<String> {
    let words = Vec::from_iter(name.split_whitespace());
    let [first, .., last] = words[..] else {
        return Vec::new();
    };
    let mut parts = vec![last.to_owned()];
    if words.len() > 2 {
        parts.push(words[words.len() - 2..].join(" "));
        parts.push([first, last].join(" "));
    }
    // Of three words, only the first two remain, and "Nguyễn Văn" identifies nobody.
    if (4..=WORDS_MAX).contains(&words.len()) {
        let without = |at| [&words[..at], &words[at + 1..]].concat().join(" ");
        parts.extend((0..words.len()).map(without));
    }
    parts
}
