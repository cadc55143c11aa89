//! Relations to a household's head: how they are shown, chosen and read from a form.

use banyan_domain::fold;
use banyan_wire::relation::other_words;
use banyan_wire::text::{RELATIONS, other_relations, same_words, word};
use banyan_wire::v1::{HouseholdMember, Relation, Sex};

use crate::form::{Field, choices};
use crate::i18n::Language;
use crate::{Input, Page};

/// The values of the two choices that are saved as `spouse`.
const WIFE: &str = "vợ";
const HUSBAND: &str = "chồng";

/// A relation as a command takes it.
pub(crate) struct Entered {
    pub(crate) relation: i32,
    pub(crate) text: String,
}

impl Entered {
    /// Reads the controls of [`fields`].
    pub(crate) fn read(input: &Input, prefix: &str) -> Self {
        let [choice, text] = names(prefix).map(|name| input.get(&name));
        Self::of(choice, text)
    }

    /// A choice is a protocol number, or words that the command line would accept.
    pub(crate) fn of(choice: &str, text: &str) -> Self {
        let number = choice.parse::<i32>().ok();
        Self {
            relation: number
                .or_else(|| word(choice, &RELATIONS).ok())
                .unwrap_or(0),
            text: other_words(choice).unwrap_or(text).to_owned(),
        }
    }
}

fn names(prefix: &str) -> [String; 2] {
    ["relation", "relation_text"].map(|name| format!("{prefix}{name}"))
}

/// The words of an `other` relation are offered if the catalogue translates them.
fn translated(language: Language, words: &str) -> Option<&'static str> {
    language.find(&format!("relation.{words}"))
}

/// The offered words that `text` is a spelling of.
fn offered(text: &str) -> Option<&'static str> {
    let mut spellings = other_relations().filter(|words| same_words(text, words));
    spellings.find(|words| translated(Language::English, words).is_some())
}

/// The sex that a PIN encodes, for lists that have nothing else about a person.
pub(crate) fn sex_in_pin(pin: &str) -> Sex {
    match pin.chars().nth(3).and_then(|digit| digit.to_digit(10)) {
        Some(digit) if pin.len() == 12 => [Sex::Male, Sex::Female][digit as usize % 2],
        _ => Sex::Unspecified,
    }
}

/// Names the relation of a member of this sex.
pub(crate) fn label(page: &Page, relation: Relation, text: &str, sex: Sex) -> String {
    let known = match (relation, sex) {
        (Relation::Spouse, Sex::Female) => translated(page.language, WIFE),
        (Relation::Spouse, Sex::Male) => translated(page.language, HUSBAND),
        _ if text.is_empty() => return crate::person::word(page, relation.as_str_name()),
        _ => offered(text).and_then(|words| translated(page.language, words)),
    };
    known.unwrap_or(text).to_owned()
}

/// Names the relation of a member whose record is not at hand.
pub(crate) fn of_member(page: &Page, member: &HouseholdMember) -> String {
    label(
        page,
        member.relation(),
        &member.relation_text,
        sex_in_pin(&member.pin),
    )
}

/// The choice and the free text that stand for a saved relation.
pub(crate) fn answers(relation: Relation, text: &str, sex: Sex) -> [String; 2] {
    let choice = match relation {
        Relation::Unspecified => Some(""),
        Relation::Spouse if sex == Sex::Male => Some(HUSBAND),
        Relation::Spouse => Some(WIFE),
        Relation::Other => offered(text),
        _ => None,
    };
    match choice {
        Some(choice) => [choice.to_owned(), String::new()],
        None => [(relation as i32).to_string(), text.to_owned()],
    }
}

/// The list of relations, and the box for one that it lacks.
pub(crate) fn fields(page: &Page, prefix: &str) -> [Field; 2] {
    let worded = |words: &str| {
        let label = translated(page.language, words)?;
        Some((words.to_owned(), label.to_owned()))
    };
    let mut usual = Vec::from_iter(other_relations().filter_map(worded));
    usual.sort_by_cached_key(|(_, label)| fold(label));
    let other = Relation::Other as i32;
    let mut all = Vec::from_iter([WIFE, HUSBAND].into_iter().filter_map(worded));
    all.extend(choices(
        page,
        Relation::Parent as i32..other,
        Relation::as_str_name,
    ));
    all.extend(usual);
    all.extend(choices(page, [other], Relation::as_str_name));
    let [choice, text] = names(prefix);
    let child = (Relation::Child as i32).to_string();
    [
        Field::select(&choice, "field.relation", all).shortcuts(&[WIFE, HUSBAND, child.as_str()]),
        Field::text(&text, "counter.relation_text").optional(),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_saved_relation_comes_back_as_its_choice_and_is_saved_the_same() {
        let usual = other_relations().filter(|words| offered(words).is_some());
        let mut cases = Vec::from_iter(usual.map(|words| (Relation::Other, words, words)));
        assert!(cases.contains(&(Relation::Other, "con dâu", "con dâu")));
        cases.extend([
            (Relation::Spouse, "", HUSBAND),
            (Relation::Child, "", "4"),
            (Relation::Other, "học trò", "13"),
        ]);
        for (relation, words, expected) in cases {
            let [choice, text] = answers(relation, words, Sex::Male);
            assert_eq!(choice, expected);
            let saved = Entered::of(&choice, &text);
            assert_eq!((saved.relation, &*saved.text), (relation as i32, words));
        }
        assert_eq!(offered("Con Dâu"), Some("con dâu"));
    }
}
