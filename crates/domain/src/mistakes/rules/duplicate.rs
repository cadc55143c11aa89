//! Two records of one person: reported, merged, dismissed, and parted again.
//!
//! The closed record keeps what it says, and fills the gaps of the other one. What leads to the person leads to the other record from then on: numbers, links, lists. Each link that moves is ended in both
//! halves and made anew with the record that stays, so that parting can put back every one of them, with what has happened to it since.

use std::sync::Arc;

use banyan_seeded_bugs::{SeededBug, planted};

use super::merged_fields;
use super::merged_links::{
    end_differently, is_annulled_in, is_kin_twice, is_merged_later, move_links, moved, put_back,
};
use crate::civil::link::{Link, LinkEnd, LinkEnding, RelationshipRole};
use crate::civil::rules::link_limits::is_overfull;
use crate::civil::rules::reciprocal_links::{Others, half_of, holding};
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::transition::Mutation;
use crate::engine::state::view::ViewFault;
use crate::law::Rule;
use crate::law::policy::Resource;
use crate::legacy::level_1::link_reassignment as legacy;
use crate::mistakes::duplicate::{Duplicate, DuplicateStep, MergeObstacle};
use crate::mistakes::rules::reversal::exactness;
use crate::person::fields::PersonField;
use crate::person::person_ref::PersonRef;
use crate::person::pin::Cmnd;
use crate::person::record::Finding;
use crate::person::version::PersonVersion;
use crate::residence::rules::households::Households;
use crate::values::codes::Sex;
use crate::values::ids::{PersonId, VersionNumber};
use crate::values::places::Place;

pub(crate) fn decide(work: &Work<'_>, command: &Duplicate) -> Decided {
    let Some(kept) = work.person(&command.pin)? else {
        return Ok(Err(Rejection::PersonNotFound));
    };
    let allowed = |other: &PersonVersion| {
        work.allowed(&Resource::Couple {
            one: &kept.data,
            other: &other.data,
            abroad: false,
            day: work.today(),
        })
    };
    // Who decides on no records learns nothing of where one went. Who reports may do so for the home of either.
    if command.step != DuplicateStep::Report
        && let Err(rejection) = allowed(&kept)
    {
        return Ok(Err(rejection));
    }
    let Some(other) = other(work, command, &kept)? else {
        let is_parting = command.step == DuplicateStep::Part && work.has(Feature::Reversals);
        return Ok(Err(match is_parting {
            true => Rejection::NotLinked,
            false => Rejection::OtherPersonNotFound,
        }));
    };
    if let Err(rejection) = allowed(&other) {
        return Ok(Err(rejection));
    }
    if other.person == kept.person {
        let rules = vec![Rule::LinkedOnce];
        return Ok(Err(Rejection::LinkRefused { rules }));
    }
    if let Some([ours, theirs]) = command.expected {
        let current = kept.version;
        if current != ours {
            return Ok(Err(Rejection::VersionConflict { current }));
        }
        if other.version != theirs {
            let obstacles = vec![MergeObstacle::OtherChanged];
            return Ok(Err(Rejection::NotMergeable { obstacles }));
        }
    }
    match command.step {
        DuplicateStep::Report => report(work, command, &kept, &other),
        DuplicateStep::Dismiss => dismiss(work, &kept, &other),
        DuplicateStep::Merge => merge(work, command, &kept, &other),
        DuplicateStep::Part => part(work, &kept, &other),
    }
}

/// The other record. The numbers of one that is closed lead to the one that stays, whose link says which it is.
fn other(
    work: &Work<'_>,
    command: &Duplicate,
    kept: &PersonVersion,
) -> Result<Option<PersonVersion>, ViewFault> {
    let tie = match command.step {
        DuplicateStep::Part => Some(RelationshipRole::ClosedRecord),
        // It may have been merged into a third one since.
        DuplicateStep::Dismiss => Some(RelationshipRole::MayBeSame),
        DuplicateStep::Report | DuplicateStep::Merge => None,
    };
    let mut links = kept.links.iter();
    let tied = links.find(|link| {
        let named = match command.other {
            PersonRef::Pin(pin) => link.pin == Some(pin),
            PersonRef::Record(person) => link.person == person,
        };
        Some(link.tie) == tie && link.holds() && named
    });
    if tied.is_some() || command.step == DuplicateStep::Part {
        return tied.map(|link| work.record(link.person)).transpose();
    }
    let other = work.named(&command.other)?;
    Ok(other.filter(|other| other.is_test() == kept.is_test()))
}

fn report(
    work: &Work<'_>,
    command: &Duplicate,
    kept: &PersonVersion,
    other: &PersonVersion,
) -> Decided {
    if holding(kept, RelationshipRole::MayBeSame, other).is_some() {
        let rules = vec![Rule::LinkedOnce];
        return Ok(Err(Rejection::LinkRefused { rules }));
    }
    let (mut ours, mut theirs) = (work.successor(kept), work.successor(other));
    tie(work, &mut ours, &mut theirs, RelationshipRole::MayBeSame);
    if work.has(Feature::MergeKeepsData) && work.may_see_all(kept) && work.may_see_all(other) {
        ours.findings
            .extend(merged_fields::conflicts(command, kept, other));
    }
    if is_overfull(work, &ours) || is_overfull(work, &theirs) {
        return Ok(Err(Rejection::LinksFull));
    }
    let event = EventKind::DuplicateReported;
    Ok(Ok(both((kept, ours), (other, theirs), event)))
}

fn dismiss(work: &Work<'_>, kept: &PersonVersion, other: &PersonVersion) -> Decided {
    let reported = holding(kept, RelationshipRole::MayBeSame, other);
    let (mut ours, mut theirs) = (work.successor(kept), work.successor(other));
    let flags = |one: &PersonVersion, other| one.findings.iter().any(|it| points_to(it, other));
    let at = match by_another(work, kept, reported)? {
        Ok(at) => at,
        // A pair flagged at registration needs no report. The ended tie records the decision.
        Err(Rejection::NotLinked) if flags(kept, other) || flags(other, kept) => {
            tie(work, &mut ours, &mut theirs, RelationshipRole::MayBeSame);
            if is_overfull(work, &ours) || is_overfull(work, &theirs) {
                return Ok(Err(Rejection::LinksFull));
            }
            kept.links.len()
        }
        Err(rejection) => return Ok(Err(rejection)),
    };
    untie(work, at, &mut ours, &mut theirs, LinkEnding::Annulment);
    let event = EventKind::DuplicateReported;
    Ok(Ok(both((kept, ours), (other, theirs), event)))
}

fn merge(
    work: &Work<'_>,
    command: &Duplicate,
    kept: &PersonVersion,
    closed: &PersonVersion,
) -> Decided {
    let reported = holding(kept, RelationshipRole::MayBeSame, closed);
    let at = match by_another(work, kept, reported)? {
        Ok(at) => at,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let (mut ours, mut theirs) = (work.successor(kept), work.successor(closed));
    untie(work, at, &mut ours, &mut theirs, LinkEnding::Moved);
    let (mut others, mut households) = (Others::default(), Households::default());
    let mut conflicts = Vec::new();
    if work.has(Feature::MergeKeepsData) {
        if let Err(rejection) =
            merged_fields::fill(work, command, closed, &mut ours, &mut households)?
        {
            return Ok(Err(rejection));
        }
        conflicts = merged_fields::conflicts(command, kept, closed);
    }
    let is_derived = work.has(Feature::DerivedFamily);
    if is_derived {
        move_links(work, closed, &mut ours, &mut theirs, &mut others)?;
    } else {
        legacy::move_links(work, closed, &mut ours, &mut theirs, &mut others)?;
    }
    let obstacles = obstacles(work, kept, closed, &ours)?;
    if !obstacles.is_empty() {
        return Ok(Err(Rejection::NotMergeable { obstacles }));
    }
    if !is_derived && let Some(field) = merged_fields::overruled(command, kept, &ours) {
        return Ok(Err(Rejection::HeldByLink { field }));
    }
    tie(work, &mut theirs, &mut ours, RelationshipRole::KeptRecord);
    exactness::inherit_task(closed, &mut ours);
    theirs.findings.retain(|flag| flag.duplicate().is_some());
    // A flag against a third record is still open.
    ours.findings.retain(|flag| !theirs.findings.contains(flag));
    ours.findings.extend(theirs.findings.clone());
    ours.findings.extend(conflicts);
    let is_full = |version: &PersonVersion| is_overfull(work, version);
    if is_full(&ours) || is_full(&theirs) || others.any(is_full) {
        return Ok(Err(Rejection::LinksFull));
    }
    // A card number that the closed record alone has is that of the person. Where both have one, each leads to the person, by its own record.
    if kept.data.cmnd.is_none()
        && closed.data.cmnd.is_some()
        && !command.keep.contains(&PersonField::Cmnd)
    {
        Arc::make_mut(&mut ours.data).cmnd = closed.data.cmnd;
    }
    let person = ours.person;
    let mut change = with_kin(
        work,
        (kept, ours),
        (closed, theirs),
        (others, households),
        EventKind::RecordsMerged,
    )?;
    if !planted(SeededBug::MergedNumberLost) {
        change.then(numbers_to(work, closed, person)?);
    }
    Ok(Ok(change))
}

fn part(work: &Work<'_>, kept: &PersonVersion, closed: &PersonVersion) -> Decided {
    let merged = holding(kept, RelationshipRole::ClosedRecord, closed);
    let at = match by_another(work, kept, merged)? {
        Ok(at) => at,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let merged = kept.links[at].recorded;
    if is_merged_later(work, kept, merged, closed)? {
        let obstacles = vec![MergeObstacle::MergedLater];
        return Ok(Err(Rejection::NotMergeable { obstacles }));
    }
    let mut ours = work.successor(&crate::civil::rules::families::opened(work, kept)?);
    let mut theirs = work.successor(closed);
    untie(work, at, &mut ours, &mut theirs, LinkEnding::Annulment);
    if closed.data.cmnd.is_some() && kept.data.cmnd == closed.data.cmnd {
        Arc::make_mut(&mut ours.data).cmnd = None;
    }
    let mut others = Others::default();
    if work.has(Feature::DerivedFamily) {
        // The merge did not settle these tasks.
        let closing = closed
            .links
            .iter()
            .rfind(|it| it.tie == RelationshipRole::KeptRecord);
        let open = closing.map_or(1, |it| it.recorded.get().saturating_sub(1));
        let findings = work
            .version_at(closed.person, VersionNumber(open))?
            .findings;
        theirs.findings.extend(findings.into_iter().filter(|it| {
            matches!(
                it.code,
                crate::FindingCode::VoidRequested
                    | crate::FindingCode::EventsToAssign
                    | crate::FindingCode::ReversalToCheck
            )
        }));
        exactness::return_task(work, merged, &mut ours)?;
        put_back(work, merged, closed, &mut ours, &mut theirs, &mut others)?;
    } else {
        legacy::put_back(work, merged, closed, &mut ours, &mut theirs, &mut others)?;
        legacy::name_as_before(work, merged, &mut ours)?;
    }
    let mut households = Households::default();
    if work.has(Feature::MergeKeepsData) {
        merged_fields::restore(work, merged, (kept, closed), &mut ours, &mut households)?;
    }
    let person = theirs.person;
    let mut change = with_kin(
        work,
        (kept, ours),
        (closed, theirs),
        (others, households),
        EventKind::RecordsParted,
    )?;
    change.then(numbers_to(work, closed, person)?);
    let card = closed.data.cmnd.filter(|_| !closed.is_test());
    let card = card.filter(|_| kept.data.cmnd == card);
    change.then(card.map(|cmnd| Mutation::BindCmnd { cmnd, person }));
    Ok(Ok(change))
}

/// Where a card number leads that a record has no more: to a closed one of the same person, if that has it.
pub(crate) fn card_of_closed(
    work: &Work<'_>,
    kept: &PersonVersion,
    cmnd: Cmnd,
) -> Result<Option<Mutation>, ViewFault> {
    for link in kept.closed_records() {
        let closed = work.record(link.person)?;
        if closed.data.cmnd == Some(cmnd) {
            let person = closed.person;
            return Ok(Some(Mutation::BindCmnd { cmnd, person }));
        }
    }
    Ok(None)
}

/// Everything that stands in the way. `merged` is the record that stays, with the links of both.
fn obstacles(
    work: &Work<'_>,
    kept: &PersonVersion,
    closed: &PersonVersion,
    merged: &PersonVersion,
) -> Result<Vec<MergeObstacle>, ViewFault> {
    let (one, other) = (&kept.data, &closed.data);
    let name = !one.name.matches(&other.name, work.features.level);
    let (born, sex) = (one.birth_date != other.birth_date, one.sex != other.sex);
    let names_fields = work.has(Feature::MergeNamesFields);
    let died = |version: &PersonVersion| {
        let death = version.death.as_ref();
        death.map(|death| (death.kind, death.date))
    };
    let linked =
        |link: &Link| link.person == closed.person && !link.tie.is_of_records() && !link.is_void();
    let is_derived = work.has(Feature::DerivedFamily);
    let mut parents = Vec::from_iter(crate::civil::rules::kinship::linked(
        merged,
        RelationshipRole::Parent,
    ));
    if is_derived {
        // One record may have a parent from forms whom an office registered for the other.
        parents.sort_unstable();
        parents.dedup();
    }
    let parents = parents.into_iter().map(|it| Ok(work.record(it)?.data.sex));
    let parents = parents.collect::<Result<Vec<_>, ViewFault>>()?;
    let is_annulled =
        is_derived && (is_annulled_in(work, kept, closed)? || is_annulled_in(work, closed, kept)?);
    let of = |sex: Sex| parents.iter().filter(|parent| **parent == sex).count();
    let too_many = parents.len() > 2 || of(Sex::Male) > 1 || of(Sex::Female) > 1;
    let holds_another = closed.closed_records().next().is_some();
    let to_each_other = kept.links.iter().any(linked);
    let obstacles = [
        (
            MergeObstacle::Identity,
            !names_fields && (name || born || sex),
        ),
        (MergeObstacle::Name, names_fields && name),
        (MergeObstacle::BirthDate, names_fields && born),
        (MergeObstacle::Sex, names_fields && sex),
        (MergeObstacle::LifeStatus, died(kept) != died(closed)),
        (MergeObstacle::LinkedToEachOther, to_each_other),
        (MergeObstacle::Parents, too_many),
        (MergeObstacle::HoldsAnother, holds_another),
        (
            MergeObstacle::Links,
            end_differently(kept, closed) || is_annulled,
        ),
        (MergeObstacle::KinTwice, is_kin_twice(kept, closed)),
        (MergeObstacle::Officer, closed.officer.is_some()),
    ];
    let there = obstacles.into_iter().filter(|(_, there)| *there);
    Ok(there.map(|(obstacle, _)| obstacle).collect())
}

fn points_to(finding: &Finding, other: &PersonVersion) -> bool {
    other
        .all_records()
        .any(|record| finding.duplicate() == Some(record))
}

/// Ties two records. `tie` is what the second is to the first.
fn tie(work: &Work<'_>, one: &mut PersonVersion, other: &mut PersonVersion, tie: RelationshipRole) {
    let link = |tie, to: &PersonVersion, recorded| Link {
        tie,
        person: to.person,
        pin: to.pin,
        since: work.today(),
        place: Place::default(),
        recorded,
        findings: Vec::new(),
        ended: None,
        from_forms: false,
    };
    // The tie takes over the review from a flag raised at registration.
    one.findings.retain(|it| !points_to(it, other));
    other.findings.retain(|it| !points_to(it, one));
    one.links.push(link(tie, other, one.version));
    other.links.push(link(tie.reverse(), one, other.version));
}

/// Ends a tie between two records.
fn untie(
    work: &Work<'_>,
    at: usize,
    one: &mut PersonVersion,
    other: &mut PersonVersion,
    how: LinkEnding,
) {
    let there = half_of(one, &one.links[at], other);
    one.links[at].ended = Some(LinkEnd {
        how,
        ..moved(work, one)
    });
    if let Some(there) = there {
        other.links[there].ended = Some(LinkEnd {
            how,
            ..moved(work, other)
        });
    }
}

/// What somebody else has recorded, so that the actor may decide on it: a place among the links of a record.
fn by_another(
    work: &Work<'_>,
    person: &PersonVersion,
    at: Option<usize>,
) -> Result<Result<usize, Rejection>, ViewFault> {
    let Some(at) = at else {
        return Ok(Err(Rejection::NotLinked));
    };
    let made = work.version_at(person.person, person.links[at].recorded)?;
    Ok(
        crate::sharing::rules::two_officers::may_follow(work, &made.provenance.actor.principal)?
            .map(|()| at),
    )
}

/// Every number that a record ever had leads to that person from now on.
fn numbers_to(
    work: &Work<'_>,
    record: &PersonVersion,
    person: PersonId,
) -> Result<Vec<Mutation>, ViewFault> {
    let mut pins = Vec::new();
    for version in 1..=record.version.get() {
        let version = work.version_at(record.person, VersionNumber(version))?;
        pins.extend(version.pin.filter(|pin| !pins.contains(pin)));
    }
    let bound = pins.into_iter();
    Ok(bound.map(|pin| Mutation::BindPin { pin, person }).collect())
}

fn both(
    (one, ours): (&PersonVersion, PersonVersion),
    (other, theirs): (&PersonVersion, PersonVersion),
    event: EventKind,
) -> Change {
    let mut change = Change::new(Vec::new(), Some(one), ours, event);
    change.also(other, theirs, event);
    change
}

/// The two records, those of the kin to whom links have moved, and the household of the one that was closed or opened.
fn with_kin(
    work: &Work<'_>,
    (one, ours): (&PersonVersion, PersonVersion),
    (other, theirs): (&PersonVersion, PersonVersion),
    (mut others, mut households): (Others, Households),
    event: EventKind,
) -> Result<Change, ViewFault> {
    others.put_first(one, ours);
    if !work.has(Feature::DerivedFamily) {
        others.judge_marriages(work)?;
    }
    let ours = others.take_first();
    households.follow_life(work, &theirs)?;
    let mut change = both((one, ours), (other, theirs), event);
    change.kin(others.changed());
    change.households = households;
    Ok(change)
}
