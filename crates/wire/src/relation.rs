//! Relations to a household's head that have no value of their own.

use crate::text::{RELATIONS, is_everyday_word, word};
use crate::v1::Relation;

/// The words to keep with the relation `other`, if `typed` is a relation such as "con dâu".
#[must_use]
pub fn other_words(typed: &str) -> Option<&str> {
    let is_other = is_everyday_word(typed) && word(typed, &RELATIONS) == Ok(Relation::Other.into());
    is_other.then(|| typed.trim())
}
