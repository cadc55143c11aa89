//! The doubts that an open request to take an event back, or to correct its date, raises.
//!
//! Only the record that the request names stores it. The event's other records find it through
//! their links and their household.

use std::collections::BTreeSet;

use super::{Doubt, DoubtCause, marriage};
use crate::RelationshipRole::{AdoptiveParent, Guardian, Parent, Spouse};
use crate::{FIELDS, LinkEnding, PersonId, PersonVersion, VersionNumber, View, ViewFault};

const MARRIAGE: [&str; 2] = ["marital_status", "spouse"];

/// Returns the doubts that a version's own request raises.
pub(super) fn own(view: &dyn View, stored: &PersonVersion) -> Result<Vec<Doubt>, ViewFault> {
    let fields = match requested(view, stored)? {
        Some(event) => entered(view, &event)?,
        None => BTreeSet::new(),
    };
    Ok(doubts(fields, DoubtCause::RevertRequested))
}

/// Returns the doubts that the requests of other records raise about a newest version.
pub(super) fn of_others(view: &dyn View, stored: &PersonVersion) -> Result<Vec<Doubt>, ViewFault> {
    let mut fields = BTreeSet::new();
    for id in neighbours(view, stored)? {
        let Some(other) = view.version(id)? else {
            continue;
        };
        let Some(event) = requested(view, &other)? else {
            continue;
        };
        if let Some(made) = made_with(view, stored, &event)? {
            fields.extend(entered(view, &made)?);
        }
        // The marriage may have been linked only after the death.
        let is_widowed = marriage::latest(stored)
            .is_some_and(|it| it.person == id && it.ending() == Some(LinkEnding::Death));
        if is_widowed && other.death_recorded == Some(event.version) {
            fields.extend(MARRIAGE);
        }
    }
    Ok(doubts(fields, DoubtCause::RevertRequestedElsewhere))
}

fn doubts(fields: BTreeSet<&'static str>, cause: DoubtCause) -> Vec<Doubt> {
    Vec::from_iter(fields.into_iter().map(|field| Doubt { field, cause }))
}

/// The event that a record's open request is about.
fn requested(view: &dyn View, record: &PersonVersion) -> Result<Option<PersonVersion>, ViewFault> {
    match record.revision.request {
        Some((asked, _)) => view.version_at(record.person, asked.event),
        None => Ok(None),
    }
}

/// The persons whose events can change a record's fields.
fn neighbours(view: &dyn View, stored: &PersonVersion) -> Result<BTreeSet<PersonId>, ViewFault> {
    let links = stored.links.iter();
    let links = links.filter(|it| matches!(it.tie, Spouse | Parent | AdoptiveParent | Guardian));
    let mut persons = BTreeSet::from_iter(links.map(|it| it.person));
    // No event has changed a record that has only its first version.
    if let Some(id) = stored.household().filter(|_| stored.version.get() > 1)
        && let Some(household) = view.household(id)?
    {
        persons.extend(household.last_head());
        // Any member's history has the move that an office registered for all of them.
        if stored.official_residence().is_some() {
            persons.extend(household.members.iter().map(|it| it.person));
        }
    }
    persons.remove(&stored.person);
    Ok(persons)
}

/// The version of a record that the command of another record's `event` made.
fn made_with(
    view: &dyn View,
    stored: &PersonVersion,
    event: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let position = event.provenance.position;
    for number in (1..=stored.version.get()).rev() {
        match view.version_at(stored.person, VersionNumber(number))? {
            Some(it) if (it.provenance.position, it.key) == (position, event.key) => {
                return Ok(Some(it));
            }
            Some(it) if it.provenance.position.index >= position.index => {}
            _ => break,
        }
    }
    Ok(None)
}

/// The fields that a version has entered.
fn entered(view: &dyn View, made: &PersonVersion) -> Result<BTreeSet<&'static str>, ViewFault> {
    let mut fields = BTreeSet::new();
    if made.death_recorded == Some(made.version) {
        fields.insert("life_status");
    }
    let number = VersionNumber(made.version.get().saturating_sub(1));
    let Some(before) = view.version_at(made.person, number)? else {
        return Ok(fields);
    };
    let changed = FIELDS
        .iter()
        .filter(|it| before.data.value(it.field) != made.data.value(it.field));
    fields.extend(changed.map(|it| it.name));
    if before.official_residence() != made.official_residence() {
        fields.extend(["permanent_residence", "household"]);
    }
    // A link may only confirm what the forms had said, and so change no value.
    for at in made.link_made().into_iter().chain(made.link_ended()) {
        let link = &made.links[at];
        match link.tie {
            Spouse => fields.extend(MARRIAGE),
            Guardian => fields.extend(["legal_representative"]),
            Parent | AdoptiveParent => {
                let parents = [("father", &made.data.father), ("mother", &made.data.mother)];
                let is_linked = |named: &Option<crate::RelatedPerson>| {
                    link.pin.is_some() && named.iter().any(|it| it.pin == link.pin)
                };
                let linked = parents.into_iter().filter(|(_, named)| is_linked(named));
                fields.extend(linked.map(|(field, _)| field));
            }
            _ => {}
        }
    }
    Ok(fields)
}
