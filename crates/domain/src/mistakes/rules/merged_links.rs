//! Hands the entered family facts of a merged record to the kept one, and back when they part.

use std::sync::Arc;

use crate::civil::entered::DERIVED_FIELDS;
use crate::civil::rules::families;
use crate::civil::rules::kinship::linked;
use crate::civil::rules::reciprocal_links::{Others, half_of, overlap};
use crate::engine::rules::work::Work;
use crate::{
    Link, LinkEnd, LinkEnding, MaritalStatus, PersonField, PersonVersion, RelationshipRole,
    VersionNumber, ViewFault,
};

/// Opens the kept record `ours`, with the closed record's entered value in each field that it
/// `takes`. A parent whom the closed record's form links is taken unless the officer `keeps` theirs.
pub(crate) fn take_entered(
    work: &Work<'_>,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    takes: impl Fn(PersonField) -> bool,
    choice: impl Fn(PersonField) -> Option<bool>,
) -> Result<(), ViewFault> {
    let kept = families::opened(work, &work.record(ours.person)?)?;
    let closed = families::opened(work, closed)?;
    ours.entered.clone_from(&kept.entered);
    let states_marriage = closed.data.marital_status.is_some() || closed.data.spouse.is_some();
    // A registered marriage only hides such a status, which returns if the marriage is taken back.
    let is_hidden = kept.data.marital_status.is_none()
        && kept.data.spouse.is_none()
        && closed.data.spouse.is_none()
        && closed.data.marital_status != Some(MaritalStatus::Married)
        && !kept
            .links
            .iter()
            .any(|it| it.tie == RelationshipRole::Spouse && it.from_forms && !it.is_void());
    for field in DERIVED_FIELDS {
        let is_taken = match (field, closed.data.value(field)) {
            _ if let Some(chosen) = choice(field) => chosen,
            (PersonField::Household, _) => takes(field),
            (PersonField::MaritalStatus | PersonField::Spouse, _) => {
                (takes(field) || is_hidden) && states_marriage
            }
            (_, crate::FieldValue::Relative(Some(named))) => {
                let holder = named
                    .pin
                    .map_or(Ok(None), |it| work.view.person_by_pin(&it))?;
                takes(field)
                    || linked(&closed, RelationshipRole::Parent).any(|it| Some(it) == holder)
            }
            _ => false,
        };
        let source = if is_taken { &closed } else { &kept };
        Arc::make_mut(&mut ours.data).copy_field(field, &source.data);
        if field == PersonField::Household {
            ours.entered_mut().is_list_read = source.entered.iter().any(|it| it.is_list_read);
        }
    }
    let entered = ours.entered_mut();
    let listed = closed
        .listed()
        .iter()
        .filter(|it| !kept.listed().contains(it));
    entered.listed.splice(..0, listed.copied());
    entered.remarriages.extend(closed.remarriages());
    Ok(())
}

/// Ends each valid link of the closed record as moved, and gives it to the kept one. An annulment
/// stays where it is, and counts for the person.
pub(crate) fn move_links(
    work: &Work<'_>,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    theirs: &mut PersonVersion,
    others: &mut Others,
) -> Result<(), ViewFault> {
    let had = ours.links.len();
    for (at, link) in closed.links.iter().enumerate() {
        if link.tie.is_of_records() || link.is_void() || link.person == ours.person {
            continue;
        }
        let third = others.of(work, link.person)?;
        let Some(there) = half_of(closed, link, third) else {
            continue;
        };
        theirs.links[at].ended = Some(moved(work, theirs));
        third.links[there].ended = Some(moved(work, third));
        let covers = |it: &Link| {
            !it.is_void()
                && is_same(it, link)
                && (link.from_forms || !it.from_forms || it.is_ruled())
        };
        if !ours.links[..had].iter().any(covers) {
            ours.links.push(link_of(link, ours.version));
            third.links.push(Link {
                tie: link.tie.reverse(),
                person: ours.person,
                pin: ours.pin,
                ..link_of(link, third.version)
            });
        }
    }
    Ok(())
}

/// Gives the moved links back, with what offices and courts have entered about them since.
/// `merged` is the version of the kept record that took them.
pub(crate) fn put_back(
    work: &Work<'_>,
    merged: VersionNumber,
    closed: &PersonVersion,
    ours: &mut PersonVersion,
    theirs: &mut PersonVersion,
    others: &mut Others,
) -> Result<(), ViewFault> {
    // Links from forms that gave way to the closed record's are derived again.
    for at in 0..ours.links.len() {
        let link = &ours.links[at];
        let gave_way = |end: &LinkEnd| end.how == LinkEnding::Corrected && end.recorded == merged;
        let has_returned = |it: &Link| {
            it.from_forms && !it.is_void() && (it.tie, it.person) == (link.tie, link.person)
        };
        if link.recorded < merged
            && link.ended.iter().any(gave_way)
            && !ours.links.iter().any(has_returned)
        {
            let third = others.of(work, link.person)?;
            if let Some(there) = half_of(ours, link, third).filter(|_| !third.is_closed()) {
                (ours.links[at].ended, third.links[there].ended) = (None, None);
            }
        }
    }
    for (at, link) in moved_by_closing(closed) {
        let third = others.of(work, link.person)?;
        let is_half = |it: &Link| {
            (it.person, it.tie.reverse(), it.since) == (closed.person, link.tie, link.since)
                && it.from_forms == link.from_forms
                && it.ended.as_ref().map(|end| (end.how, end.date))
                    == link.ended.as_ref().map(|end| (end.how, end.date))
        };
        let Some(there) = third
            .links
            .iter()
            .rposition(is_half)
            .filter(|_| !third.is_voided())
        else {
            continue;
        };
        let copy = ours.links.iter().position(|it| {
            (it.recorded, it.tie, it.person) == (merged, link.tie, link.person)
                && (it.since == link.since || it.from_forms && link.from_forms)
                && !has_moved(it)
        });
        let mut ruling = None;
        if let Some(copy) = copy
            && let Some(half) = half_of(ours, &ours.links[copy], third)
        {
            ruling = ours.links[copy]
                .ended
                .clone()
                .filter(|_| ours.links[copy].is_ruled());
            ours.links[copy].ended = Some(moved(work, ours));
            third.links[half].ended = Some(moved(work, third));
        }
        for (version, at) in [(&mut *theirs, at), (third, there)] {
            let (before, recorded) = (ended_before(work, version, at)?, version.version);
            let is_new = |new: &LinkEnd| {
                before
                    .iter()
                    .all(|it| (it.how, it.date) != (new.how, new.date))
            };
            let ruling = ruling.clone().filter(is_new);
            version.links[at].ended = ruling.map(|end| LinkEnd { recorded, ..end }).or(before);
        }
    }
    Ok(())
}

/// Whether one record has a registered link that was annulled under the other one afterwards.
pub(crate) fn is_annulled_in(
    work: &Work<'_>,
    one: &PersonVersion,
    other: &PersonVersion,
) -> Result<bool, ViewFault> {
    let position = |of: &PersonVersion, number| {
        Ok::<_, ViewFault>(work.version_at(of.person, number)?.provenance.position)
    };
    for link in one
        .links
        .iter()
        .filter(|it| !(it.from_forms || it.is_void() || it.tie.is_of_records()))
    {
        let last = other
            .links
            .iter()
            .rfind(|it| (it.tie, it.person) == (link.tie, link.person));
        if let Some(end) = last.and_then(|it| it.ended.as_ref())
            && end.how == LinkEnding::Annulment
            && position(other, end.recorded)? > position(one, link.recorded)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether both records have the same link, and only one of them tells of its end. Papers may differ by some days in when it began.
pub(crate) fn end_differently(one: &PersonVersion, other: &PersonVersion) -> bool {
    let ended = |link: &Link| link.ended.as_ref().map(|end| (end.how, end.date));
    let mut valid = one.links.iter().filter(|link| !link.is_void());
    valid.any(|ours| {
        let mut theirs = other.links.iter().filter(|link| !link.is_void());
        theirs.any(|theirs| is_same(ours, theirs) && ended(ours) != ended(theirs))
    })
}

/// Whether two links of one person are the same: to the same other one, of the same kind, and at the same time.
pub(crate) fn is_same(one: &Link, other: &Link) -> bool {
    let alike = one.tie == other.tie && one.person == other.person;
    alike && (one.since == other.since || overlap(one, other))
}

/// Whether the same other one is kin to the two in ways that do not go together, such as husband of the one and father of the other.
pub(crate) fn is_kin_twice(one: &PersonVersion, other: &PersonVersion) -> bool {
    let kin = |link: &&Link| {
        let of_care = matches!(
            link.tie,
            RelationshipRole::Guardian | RelationshipRole::Ward
        );
        !(link.is_void() || of_care || link.tie.is_of_records())
    };
    one.links.iter().filter(kin).any(|ours| {
        let mut theirs = other.links.iter().filter(kin);
        theirs.any(|theirs| theirs.person == ours.person && theirs.tie != ours.tie)
    })
}

/// The links that were moved when the record was closed, each with its place; not those that a merger of the other person's records had moved before.
pub(crate) fn moved_by_closing(closed: &PersonVersion) -> impl Iterator<Item = (usize, &Link)> {
    let mut ties = closed.links.iter().rev();
    let closing = ties.find(|link| link.tie == RelationshipRole::KeptRecord);
    let closing = closing.map(|link| link.recorded);
    closed.links.iter().enumerate().filter(move |(_, link)| {
        let then = link.ended.as_ref().map(|end| end.recorded) == closing;
        has_moved(link) && !link.tie.is_of_records() && then
    })
}

/// Whether links that a merger has moved were moved again since: by one of another record into the same one, or of the other person's. The newest merger can always be
/// taken back.
pub(crate) fn is_merged_later(
    work: &Work<'_>,
    kept: &PersonVersion,
    merged: VersionNumber,
    closed: &PersonVersion,
) -> Result<bool, ViewFault> {
    let mut closed_records = kept.closed_records();
    if closed_records.any(|link| link.recorded > merged) {
        return Ok(true);
    }
    for (_, link) in moved_by_closing(closed) {
        if work.record(link.person)?.merged_into().is_some() {
            return Ok(true);
        }
    }
    Ok(false)
}

pub(crate) fn has_moved(link: &Link) -> bool {
    let ended = link.ended.as_ref();
    ended.is_some_and(|end| end.how == LinkEnding::Moved)
}

/// How a link had ended before it moved: links keep their places in a record.
pub(crate) fn ended_before(
    work: &Work<'_>,
    person: &PersonVersion,
    at: usize,
) -> Result<Option<LinkEnd>, ViewFault> {
    let moved = person.links[at].ended.as_ref();
    let before = moved.and_then(|end| end.recorded.get().checked_sub(1));
    let Some(before) = before.filter(|before| *before > 0) else {
        return Ok(None);
    };
    let before = work.version_at(person.person, VersionNumber(before))?;
    Ok(before.links.get(at).and_then(|link| link.ended.clone()))
}

/// The same link of another record.
pub(crate) fn link_of(link: &Link, recorded: VersionNumber) -> Link {
    let ended = link.ended.clone();
    Link {
        recorded,
        ended: ended.map(|end| LinkEnd { recorded, ..end }),
        ..link.clone()
    }
}

pub(crate) fn moved(work: &Work<'_>, version: &PersonVersion) -> LinkEnd {
    LinkEnd {
        how: LinkEnding::Moved,
        date: work.today().into(),
        recorded: version.version,
    }
}
