//! The two spellings of a list's headings and values. An import reads both.

use banyan_wire::text::{self, RELATIONS};
use banyan_wire::v1::{self, Relation, Sex};
use banyan_wire::{json, relation};

/// Who reads a list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Wording {
    /// Programs: stable keys, codes and ISO dates.
    Keys,
    /// Clerks: Vietnamese headings and words, and dates with the day first.
    Vietnamese,
}

impl Wording {
    pub(crate) fn heading(self, key: &str) -> &str {
        match self {
            Self::Keys => key,
            Self::Vietnamese => text::heading_of(key),
        }
    }

    pub(crate) fn date(self, date: Option<v1::Date>) -> String {
        match date {
            None => String::new(),
            Some(date) if self == Self::Keys || date.month == 0 => json::date(&date),
            Some(date) => format!("{:02}/{:02}/{}", date.day, date.month, date.year),
        }
    }

    /// One of a list of words, by its protocol number. An unspecified one is empty.
    pub(crate) fn word(self, words: &[(&'static str, i32)], number: i32) -> String {
        let found = words.iter().find(|(_, known)| *known == number);
        let key = found.map_or("", |(key, _)| *key);
        match (self, key) {
            (Self::Keys, _) => key.to_owned(),
            (_, "divorced_or_widowed") => "Ly hôn/Góa".to_owned(),
            _ => text::in_vietnamese(key).map_or_else(|| key.to_owned(), capitalised),
        }
    }

    /// The cells for a relation to the head and for its words. No word says more than the record.
    pub(crate) fn relation(self, household: &v1::Household, sex: Sex) -> [String; 2] {
        let words = household.relation_text.clone();
        let name = match (household.relation(), sex) {
            _ if self == Self::Keys => None,
            (Relation::Other, _) if relation::other_words(&words).is_some() => {
                return [words, String::new()];
            }
            (Relation::Spouse, Sex::Male) => Some("Chồng"),
            (Relation::Spouse, Sex::Female) => Some("Vợ"),
            (Relation::Spouse, _) => Some("Vợ/Chồng"),
            (Relation::Parent, Sex::Male) => Some("Cha"),
            (Relation::Parent, Sex::Female) => Some("Mẹ"),
            (Relation::Parent, _) => Some("Cha/Mẹ"),
            (Relation::Grandparent, Sex::Male) => Some("Ông"),
            (Relation::Grandparent, Sex::Female) => Some("Bà"),
            (Relation::Grandparent, _) => Some("Ông/Bà"),
            (Relation::Grandchild, _) => Some("Cháu nội/ngoại"),
            (Relation::Sibling, _) => Some("Anh/Chị/Em"),
            (Relation::UncleOrAunt, _) => Some("Bác/Chú/Cậu/Cô/Dì"),
            (Relation::NephewOrNiece, _) => Some("Cháu (con của anh, chị, em)"),
            _ => None,
        };
        let usual = || self.word(&RELATIONS, household.relation);
        [name.map_or_else(usual, str::to_owned), words]
    }

    /// A country, by its code if an import would misread its name.
    pub(crate) fn country(self, code: &str) -> &str {
        if self == Self::Keys {
            return code;
        }
        let found = text::country_names().find(|(known, ..)| *known == code);
        let name = found.map(|(_, vietnamese, _)| vietnamese);
        name.filter(|name| text::countries(name) == [code])
            .unwrap_or(code)
    }
}

fn capitalised(word: &str) -> String {
    let mut letters = word.chars();
    let first = letters.next().into_iter().flat_map(char::to_uppercase);
    first.chain(letters).collect()
}
