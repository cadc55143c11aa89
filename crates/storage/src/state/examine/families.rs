//! Links from forms held against the forms, and voided records against what still refers to them.

use banyan_domain::{PersonVersion, RelationshipRole, View as _, ViewFault};

use super::{Check, IntegrityReport};
use crate::state::records::Records;
use crate::state::view::StateView;

impl<S: Records> StateView<S> {
    pub(super) fn examine_family(
        &self,
        person: &PersonVersion,
        found: &mut IntegrityReport,
    ) -> Result<(), ViewFault> {
        let (data, whose) = (&person.data, Some(person.person));
        if person.is_voided() && person.residence.is_some() {
            let what = "the record is voided but has a household";
            found.breach(Check::VoidRecordsHaveNoHousehold, whose, what);
        }
        if person.is_voided() && person.links.iter().any(|link| !link.is_void()) {
            let what = "the record is voided but has a valid link";
            found.breach(Check::VoidRecordsHaveNoLinks, whose, what);
        }
        let links = person.links.iter();
        let spouses = links
            .filter(|it| it.tie == RelationshipRole::Spouse && it.holds())
            .count();
        for link in person
            .links
            .iter()
            .filter(|link| link.from_forms && link.holds())
        {
            let items = match link.tie {
                // A merge can bring two marriages together, and the record names only one.
                RelationshipRole::Spouse if spouses > 1 => continue,
                RelationshipRole::Spouse => [&data.spouse, &None],
                RelationshipRole::Parent => [&data.father, &data.mother],
                _ => continue,
            };
            let pins: Vec<_> = items
                .into_iter()
                .flatten()
                .filter_map(|item| item.pin)
                .collect();
            let mut is_named = link.pin.is_some_and(|pin| pins.contains(&pin));
            // One of two spouses may name the other without a PIN.
            is_named |=
                link.tie == RelationshipRole::Spouse && data.spouse.is_some() && pins.is_empty();
            for pin in &pins {
                is_named = is_named || self.person_by_pin(pin)? == Some(link.person);
            }
            if !is_named {
                let what = format!("the record does not name its {}", link.tie.label());
                found.breach(Check::FormLinksAreStated, whose, what);
            }
        }
        Ok(())
    }
}
