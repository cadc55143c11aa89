//! Shows the nationality of a relative whom an office has registered.
//!
//! A marriage, a recognition or an appointment identifies the relative, so it adds what an earlier
//! form left out. A link from forms or from the birth adds nothing to the words that made it.

use std::sync::Arc;

use super::entry::{RELATIVES, relative, relative_mut};
use super::{At, Family};
use crate::civil::rules::death_links::lasts;
use crate::engine::gates::Feature;
use crate::{Link, PersonData, PersonField, PersonVersion, RelationshipRole as Role, ViewFault};

fn is_registered(person: &PersonVersion, link: &Link, tie: Role) -> bool {
    link.tie == tie && !link.from_forms && link.recorded.get() > 1 && lasts(person, link)
}

fn lacks(data: &PersonData, field: PersonField) -> bool {
    relative(data, field).is_some_and(|named| named.nationality.is_none())
}

/// Whether [`Family::show_nationalities`] may change a stored record.
pub(super) fn lacks_nationality(person: &PersonVersion) -> bool {
    !person.is_closed()
        && RELATIVES.into_iter().any(|(field, tie)| {
            let mut links = person.links.iter();
            lacks(&person.data, field) && links.any(|link| is_registered(person, link, tie))
        })
}

impl Family<'_> {
    pub(crate) fn show_nationalities(
        &mut self,
        at: At,
        data: &mut Arc<PersonData>,
    ) -> Result<(), ViewFault> {
        // A record follows the rule once the migration has passed it, so none drifts meanwhile.
        if !Feature::RelativeNationality.indexes(self.work.features, self.after(at).person) {
            return Ok(());
        }
        for (field, tie) in RELATIVES {
            if !lacks(data, field) {
                continue;
            }
            let mut links = self.links(at, |link| link.tie == tie)?;
            let person = self.after(at);
            links.retain(|(place, _)| is_registered(person, &person.links[*place], tie));
            let others = links.into_iter().map(|(_, other)| other);
            let Some(other) = self.referred(relative(data, field), others)? else {
                continue;
            };
            if let Some(named) = relative_mut(Arc::make_mut(data), field) {
                named.nationality = self.after(other).as_relative().nationality;
            }
        }
        Ok(())
    }
}
