//! Reads a history in which events were taken back or given another date.

use banyan_domain::engine::Feature;
use banyan_domain::law::{denial_of_request, obstacle_to_reversal};
use banyan_domain::mistakes::{EventEffect, Standing, correctable_documents};
use banyan_domain::{
    Actor, CalendarDate, HouseholdVersion, PersonId, PersonVersion, Timestamp, VersionNumber,
    View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::rejected_to_wire;
use banyan_wire::person::birth_date_to_wire;
use banyan_wire::v1;

use crate::Service;

/// The versions of a record that amend an event, oldest first.
pub(crate) struct Amendments(Vec<PersonVersion>);

impl Amendments {
    /// Reads those that follow a version.
    pub(crate) fn after(
        view: &ReadView,
        person: PersonId,
        after: VersionNumber,
    ) -> Result<Self, ViewFault> {
        let mut found = Vec::new();
        view.visit_history(person, after, |version| {
            found.extend(version.revision.amends.map(|_| version));
            true
        })?;
        Ok(Self(found))
    }

    pub(crate) fn standing(&self, event: &PersonVersion) -> Standing {
        Standing::of(event, &self.0)
    }

    /// Returns the latest amendment of an event.
    pub(crate) fn of(&self, event: VersionNumber) -> Option<v1::Amendment> {
        let mut all = self.0.iter().filter_map(|it| it.revision.amends);
        let date = all
            .rfind(|it| it.event == event)?
            .date
            .map(birth_date_to_wire);
        Some(v1::Amendment {
            version: event.get(),
            date,
        })
    }

    /// Describes the event of `made`, if it can be amended in the record as `newest` has it.
    pub(crate) fn reversible(
        &self,
        before: Option<&PersonVersion>,
        made: &PersonVersion,
        newest: &PersonVersion,
    ) -> Option<v1::ReversibleEvent> {
        let effect = EventEffect::of(before, made)?;
        let counts = match effect {
            EventEffect::Void => true,
            _ if newest.is_closed() => false,
            // An annulment below feature level 4 names no version.
            EventEffect::Death => newest.death.is_some(),
            _ => true,
        };
        (counts && self.standing(made) != Standing::Reverted).then(|| v1::ReversibleEvent {
            version: made.version.get(),
            dated: effect.is_dated(made),
        })
    }
}

/// Returns the change that a version made to a registered member's relation to the head.
pub(crate) fn corrected_relation(
    view: &ReadView,
    made: &PersonVersion,
) -> Result<Option<v1::CorrectedRelation>, ViewFault> {
    let Some(id) = made.residence.and_then(|it| it.household()) else {
        return Ok(None);
    };
    let relation = |household: &HouseholdVersion| {
        let mut registered = household.members.iter().filter(|it| !it.from_form);
        let to_head = &registered.find(|it| it.person == made.person)?.to_head;
        Some(v1::NamedMember {
            pin: String::new(),
            relation: to_head.relation().code(),
            relation_text: to_head.words().map_or("", |it| it.as_str()).to_owned(),
        })
    };
    let mut later = view.household(id)?;
    while let Some(household) = later.take_if(|it| it.time >= made.provenance.time) {
        let previous = VersionNumber(household.version.get().saturating_sub(1));
        later = view.household_at(id, previous)?;
        if household.made_by == (made.person, made.version) {
            let (before, after) = (later.as_ref().and_then(relation), relation(&household));
            return Ok((before != after).then(|| v1::CorrectedRelation {
                version: made.version.get(),
                before,
                after,
            }));
        }
    }
    Ok(None)
}

impl Service {
    /// Whether the cluster's feature level lets events be taken back. Not part of the stable API.
    #[must_use]
    pub fn has_reversals(&self) -> bool {
        self.read_local(is_enabled).unwrap_or(false)
    }

    /// The refusal that `actor` would get because a later entry depends on an event. Not part of
    /// the stable API.
    #[must_use]
    pub fn obstacle_to_reversal(
        &self,
        actor: &Actor,
        person: PersonId,
        event: VersionNumber,
    ) -> Option<v1::ErrorDetail> {
        let now = Timestamp(self.clock.now_ms());
        let found = self.read_local(|view| match view.version(person)? {
            Some(record) => obstacle_to_reversal(view, actor, &record, event, now),
            None => Ok(None),
        });
        Some(v1::ErrorDetail::rejected(rejected_to_wire(&found.ok()??)))
    }

    /// Whether somebody other than `actor` must confirm the record's open request. Not part of the
    /// stable API.
    #[must_use]
    pub fn request_awaits_another(&self, actor: &Actor, person: PersonId) -> bool {
        let now = Timestamp(self.clock.now_ms());
        let denial = self.read_local(|view| match view.version(person)? {
            Some(record) => denial_of_request(view, actor, &record, now),
            None => Ok(None),
        });
        matches!(denial, Ok(Some(_)))
    }

    /// The versions of a record whose source document `actor` can correct, or none if the state
    /// cannot be read. Not part of the stable API.
    #[must_use]
    pub fn correctable_documents(&self, actor: &Actor, person: PersonId) -> Vec<VersionNumber> {
        let today = CalendarDate::in_viet_nam(Timestamp(self.clock.now_ms()));
        self.read_local(|view| correctable_documents(view, actor, person, today))
            .unwrap_or_default()
    }
}

fn is_enabled(view: &ReadView) -> Result<bool, ViewFault> {
    Ok(Feature::Reversals.is_on(view.features()?))
}

/// Whether a voided record still belongs in the lists of tasks.
pub(crate) fn awaits_reinstatement(record: &PersonVersion) -> bool {
    record.is_voided() && record.revision.request.is_some()
}

/// Whether a reversal can name the record. Its PIN may lead to another one by now.
pub(crate) fn is_amendable(view: &ReadView, record: &PersonVersion) -> Result<bool, ViewFault> {
    let holder = record
        .pin
        .map_or(Ok(None), |pin| view.person_by_pin(&pin))?;
    Ok(is_enabled(view)? && holder.is_none_or(|it| it == record.person))
}

/// Visits the versions up to `known`, oldest first, each with its predecessor and its right date.
/// Skips amendments, and the events that they have taken back.
pub(crate) fn visit_standing(
    view: &ReadView,
    known: &PersonVersion,
    mut visit: impl FnMut(Option<&PersonVersion>, &PersonVersion, Option<CalendarDate>),
) -> Result<(), ViewFault> {
    let mut versions = Vec::new();
    view.visit_history(known.person, VersionNumber(0), |version| {
        let has_more = version.version < known.version;
        versions.push(version);
        has_more
    })?;
    for (at, version) in versions.iter().enumerate() {
        if let (None, Standing::Since(day)) = (
            version.revision.amends,
            Standing::of(version, &versions[at..]),
        ) {
            visit(versions[..at].last(), version, day);
        }
    }
    Ok(())
}
