//! Finds the parked events that must stay in order with another event.

use std::collections::BTreeSet;

use banyan_domain::{PersonId, RelationshipRole, View as _, ViewFault};
use banyan_storage::ReadView;

use super::cursor;

/// The parked events that concern the same person as a record.
pub(super) fn parked_of(
    view: &ReadView,
    parked: &[u64],
    person: PersonId,
) -> Result<Vec<u64>, ViewFault> {
    let mut found = Vec::new();
    if parked.is_empty() {
        return Ok(found);
    }
    let own = records(view, person)?;
    for sequence in parked {
        if let Some(event) = cursor::event(view, *sequence)?
            && !own.is_disjoint(&records(view, event.person)?)
        {
            found.push(*sequence);
        }
    }
    Ok(found)
}

/// The parked events that concern the same person as an event.
pub(super) fn parked_with(
    view: &ReadView,
    parked: &[u64],
    sequence: u64,
) -> Result<Vec<u64>, ViewFault> {
    let event = cursor::event(view, sequence)?;
    event.map_or(Ok(Vec::new()), |it| parked_of(view, parked, it.person))
}

/// The records whose events can change the same entry of a subscriber's copy: those that were ever
/// merged with this one, and the present holder of its PIN.
fn records(view: &ReadView, person: PersonId) -> Result<BTreeSet<PersonId>, ViewFault> {
    let (mut found, mut next) = (BTreeSet::new(), vec![person]);
    while let Some(record) = next.pop() {
        if found.insert(record)
            && let Some(version) = view.version(record)?
        {
            let ties = [RelationshipRole::KeptRecord, RelationshipRole::ClosedRecord];
            let merged = version.links.iter().filter(|it| ties.contains(&it.tie));
            next.extend(merged.map(|it| it.person));
            next.extend(version.pin.map_or(Ok(None), |it| view.person_by_pin(&it))?);
        }
    }
    Ok(found)
}
