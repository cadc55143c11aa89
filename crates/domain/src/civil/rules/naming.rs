//! How one record names another person.

use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::{PersonData, PersonName, PersonVersion, RelatedPerson, Sex, ViewFault};

/// The item for a father or a mother. None for a parent who is on record as neither: the link alone tells of that one.
pub(crate) fn parent(data: &mut PersonData, sex: Sex) -> Option<&mut Option<RelatedPerson>> {
    match sex {
        Sex::Male => Some(&mut data.father),
        Sex::Female => Some(&mut data.mother),
        Sex::Unknown => None,
    }
}

/// Whether an item can mean that person: by number, and where it has none, by name.
pub(crate) fn means(
    work: &Work<'_>,
    item: &RelatedPerson,
    person: &PersonVersion,
) -> Result<bool, ViewFault> {
    match &item.pin {
        Some(pin) => {
            Ok(Some(*pin) == person.pin || work.view.person_by_pin(pin)? == Some(person.person))
        }
        None => Ok(same_name(work, item, person)),
    }
}

/// Whether two forms give the same name. A name typed without diacritics agrees with any spelling.
pub(crate) fn names_agree(one: &PersonName, other: &PersonName) -> bool {
    one.matches(other, Feature::FamiliesFromForms.level())
        || (one.as_str().is_ascii() || other.as_str().is_ascii()) && one.folded() == other.folded()
}

/// Whether they are called alike.
pub(crate) fn same_name(work: &Work<'_>, item: &RelatedPerson, person: &PersonVersion) -> bool {
    item.name.matches(&person.data.name, work.features.level)
}
