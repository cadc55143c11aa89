//! Authority over a person that has ended by an adoption or a death, although the stored record
//! still shows it. [`guardianship`](super::guardianship) ends it by age.

use std::sync::Arc;

use super::{holder, names};
use crate::RelationshipRole::{AdoptiveParent, Guardian, Spouse, Ward};
use crate::{
    CalendarDate, Link, LinkEnd, LinkEnding, PersonVersion, RelatedPerson, View, ViewFault,
};

/// The day of the adoption that has ended a guardianship of `ward` (Civil Code 2015 Art. 62).
pub(crate) fn adopted(
    ward: &PersonVersion,
    guardianship: &Link,
    day: CalendarDate,
) -> Option<CalendarDate> {
    let adoptions = ward.links.iter();
    let adoptions = adoptions.filter(|it| it.tie == AdoptiveParent && !it.is_void());
    let days = adoptions.map(|it| it.since);
    days.filter(|it| (guardianship.since..=day).contains(it))
        .min()
}

/// Ends the guardianships, on either side, and removes the representative that are over by `day`.
/// Returns that representative.
pub(super) fn end(
    view: &dyn View,
    record: &mut PersonVersion,
    day: CalendarDate,
) -> Result<Option<RelatedPerson>, ViewFault> {
    let mut former = Vec::new();
    for at in 0..record.links.len() {
        let link = &record.links[at];
        let date = match link.tie {
            Guardian if link.holds() => adopted(record, link, day),
            Ward if link.holds() => view
                .version(link.person)?
                .and_then(|ward| adopted(&ward, link, day)),
            _ => None,
        };
        let Some(date) = date else { continue };
        former.extend((link.tie == Guardian).then_some(link.person));
        let recorded = link.recorded;
        record.links[at].ended = Some(LinkEnd {
            how: LinkEnding::Termination,
            date: date.into(),
            recorded,
        });
    }
    let Some(named) = &record.data.legal_representative else {
        return Ok(None);
    };
    let person = representative(view, record, named)?;
    let id = person.as_ref().map(|it| it.person);
    let is_guardian = |it: &Link| it.tie == Guardian && it.holds() && Some(it.person) == id;
    let has_died = |it: &PersonVersion| it.death_date().is_some_and(|it| !it.certainly_after(day));
    // Apply ends the link when a guardian dies, so earlier versions keep the guardian.
    let is_over = has_died(record)
        || !record.links.iter().any(is_guardian)
            && (id.is_some_and(|it| former.contains(&it))
                || person.as_ref().is_some_and(has_died)
                || is_displaced(view, record, named, person.as_ref(), day)?);
    if !is_over {
        return Ok(None);
    }
    Ok(Arc::make_mut(&mut record.data).legal_representative.take())
}

/// The record of a representative. One without a number may be a linked relative.
fn representative(
    view: &dyn View,
    record: &PersonVersion,
    named: &RelatedPerson,
) -> Result<Option<PersonVersion>, ViewFault> {
    if named.pin.is_some() || named.cmnd.is_some() {
        return holder(view, named);
    }
    let links = record.links.iter().rev();
    for link in links.filter(|it| !it.is_void() && !it.tie.is_of_records() && it.tie != Ward) {
        if let Some(relative) = view.version(link.person)?
            && names(view, named, &relative)?
        {
            return Ok(Some(relative));
        }
    }
    Ok(None)
}

/// Whether adoptive parents have taken the place of a representative whom a form named earlier. An
/// adoption by a parent's spouse leaves that parent's authority.
fn is_displaced(
    view: &dyn View,
    record: &PersonVersion,
    named: &RelatedPerson,
    person: Option<&PersonVersion>,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let adoptions = || {
        let links = record.links.iter();
        links.filter(|it| it.tie == AdoptiveParent && it.holds() && it.since <= day)
    };
    let is_adoptive = |person: &PersonVersion| {
        let spouses = person.links.iter();
        let spouses = spouses.filter(|it| it.tie == Spouse && !it.is_void());
        let mut couple = spouses.map(|it| it.person).chain([person.person]);
        couple.any(|id| adoptions().any(|it| it.person == id))
    };
    match adoptions().map(|it| it.since).max() {
        Some(since) if !person.is_some_and(is_adoptive) => {
            super::guardianship::was_named_before(view, record, named, since)
        }
        _ => Ok(false),
    }
}
