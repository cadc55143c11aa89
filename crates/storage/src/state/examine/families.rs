//! Links from forms held against the forms, and voided records against what still refers to them.

use banyan_domain::engine::Feature;
use banyan_domain::legacy::has_drifted;
use banyan_domain::{OverlayView, PersonVersion, RelationshipRole, View as _, ViewFault};

use super::{IntegrityReport, Invariant};
use crate::state::records::Records;
use crate::state::view::StateView;

impl<S: Records> StateView<S> {
    pub(super) fn examine_family(
        &self,
        cached: &OverlayView<'_>,
        person: &PersonVersion,
        found: &mut IntegrityReport,
    ) -> Result<(), ViewFault> {
        let (data, whose) = (&person.data, Some(person.person));
        if person.is_voided() && person.residence.is_some() {
            let what = "the record is voided but has a household";
            found.breach(Invariant::VoidRecordsHaveNoHousehold, whose, what);
        }
        if person.is_voided() && person.links.iter().any(|link| !link.is_void()) {
            let what = "the record is voided but has a valid link";
            found.breach(Invariant::VoidRecordsHaveNoLinks, whose, what);
        }
        // From level 4 a household's address can be corrected, and a closed record never changes.
        let may_differ = person.has_residence_from_form()
            || person.is_closed() && Feature::DerivedFamily.is_on(self.features()?);
        if let Some(id) = person.residence.and_then(|it| it.household())
            && person.is_gone()
            && !may_differ
            && cached
                .household(id)?
                .is_some_and(|it| it.place != data.permanent_residence)
        {
            found.breach(
                Invariant::HouseholdsAreWhole,
                whose,
                format!("household {id} is elsewhere"),
            );
        }

        match has_drifted(cached, person) {
            Ok(false) => {}
            Ok(true) => found.breach(
                Invariant::FamiliesAreDerived,
                whose,
                "the stored family differs",
            ),
            Err(ViewFault::Unreadable(what)) => {
                found.breach(Invariant::FamiliesAreDerived, whose, what)
            }
            Err(fault) => return Err(fault),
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
            // A household list links persons who have no PIN yet.
            is_named |= link.pin.is_none() && items.iter().any(|it| it.is_some());
            for pin in &pins {
                is_named = is_named || cached.person_by_pin(pin)? == Some(link.person);
            }
            if !is_named {
                let what = format!("the record does not name its {}", link.tie.label());
                found.breach(Invariant::FormLinksAreStated, whose, what);
            }
        }
        Ok(())
    }
}
