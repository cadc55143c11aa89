//! How well the registry knows each value of a record.

use super::Reading;
use crate::{PersonField, PersonVersion, RelationshipRole, View, ViewFault};

/// How a value is known. Any value can also be in [doubt](Reading::doubts).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Certainty {
    /// A form, a cell of a list, an office or a court has given it.
    Stated,
    /// No source has given it.
    Inferred(Inference),
    /// The record has no value.
    Unknown,
}

/// What a value was inferred from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Inference {
    /// A member's relation to the head in a household list.
    ListedRelation,
    /// An import's flag, a list's heading or a default.
    Assumed,
}

impl Reading {
    /// How the value of a field is known.
    #[must_use]
    pub fn certainty(&self, field: PersonField) -> Certainty {
        if self.record.data.value(field).is_empty() {
            return Certainty::Unknown;
        }
        let inferred = self.inferred.iter().find(|(other, _)| *other == field);
        inferred.map_or(Certainty::Stated, |&(_, from)| Certainty::Inferred(from))
    }

    /// Whether a source has stated a field's value, and nothing on record contradicts it.
    #[must_use]
    pub fn vouches_for(&self, field: PersonField) -> bool {
        self.certainty(field) == Certainty::Stated && !self.doubts(field.info().name)
    }
}

/// Returns the fields of a stored version whose values no source has stated.
///
/// # Errors
/// The state cannot be read.
pub fn inferred(
    view: &dyn View,
    stored: &PersonVersion,
) -> Result<Vec<(PersonField, Inference)>, ViewFault> {
    let assumed = stored.entered.iter().flat_map(|it| &it.assumed);
    let mut inferred = Vec::from_iter(assumed.map(|field| (*field, Inference::Assumed)));
    for (field, tie) in [
        (PersonField::Father, RelationshipRole::Parent),
        (PersonField::Mother, RelationshipRole::Parent),
        (PersonField::Spouse, RelationshipRole::Spouse),
        (PersonField::MaritalStatus, RelationshipRole::Spouse),
    ] {
        if !stored.data.value(field).is_empty()
            && stored.stating(field).value(field).is_empty()
            && rests_on_list(view, stored, tie)?
        {
            inferred.push((field, Inference::ListedRelation));
        }
    }
    Ok(inferred)
}

/// Whether only a household list supports one of a record's links of this kind.
fn rests_on_list(
    view: &dyn View,
    stored: &PersonVersion,
    tie: RelationshipRole,
) -> Result<bool, ViewFault> {
    let links = stored.links.iter();
    for link in links.filter(|it| it.tie == tie && it.from_forms && !it.is_void()) {
        let Some(other) = view.version(link.person)? else {
            continue;
        };
        let lists = |member: &PersonVersion, head: &PersonVersion| {
            let mut listed = member.listed().iter().filter(|it| it.tie == tie);
            listed.any(|it| head.all_records().any(|record| record == it.head))
        };
        if lists(stored, &other) || lists(&other, stored) {
            return Ok(true);
        }
    }
    Ok(false)
}
