//! Migrates records from one feature level to the next (ADR 0059).

mod cards;
mod deletions;
mod indexes;
mod merges;
mod numbers;
mod repair;
mod timeline;

pub use repair::Repair;

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use crate::civil::rules::families;
use crate::engine::ENTRY_WEIGHT_MAX;
use crate::engine::features::UPGRADE_PRINCIPAL;
use crate::engine::gates::Feature;
use crate::engine::rules::candidates::Search;
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::Reads;
use crate::engine::rules::work::Work;
use crate::engine::rules::{ApplyContext, audit, outcome};
use crate::indexes::rules::Indexer;
use crate::indexes::{Term, number_terms};
use crate::legacy::level_3;
use crate::mistakes::parted::completion_reason;
use crate::mistakes::rules::merged_fields;
use crate::person::state::history;
use crate::residence::rules::households::Households;
use crate::statistics::Census;
use crate::statistics::rules::Deltas;
use crate::values::faults::FaultReason;
use crate::values::limits::TERM_RECORDS_MAX;
use crate::{
    Actor, CalendarDate, Command, CommandHead, CorrectPerson, Decision, DocumentKind,
    DocumentNumber, Envelope, EventKind, FeatureLevel, Features, Fingerprint, IdempotencyKey,
    ImportId, LegalBasis, Migration, Mutation, NameKey, OverlayView, PersonData, PersonId,
    PersonVersion, Place, Position, Principal, Reason, Role, SourceDocument, Timestamp, Units,
    UnitsOn, View, ViewFault,
};

const DERIVED: &str = Repair::FamilyDerived.reason();

/// The records that one log entry migrates to `target`.
#[must_use]
pub fn step_records(target: FeatureLevel) -> u32 {
    // A step sees its whole range as migrated, so its size can affect what it stores.
    const AS_RELEASED: u32 = 1_000;
    const RECORD_WEIGHT: usize = 4;
    if target <= FeatureLevel::RELEASE_0_4 {
        AS_RELEASED
    } else {
        (ENTRY_WEIGHT_MAX / RECORD_WEIGHT) as u32
    }
}

/// Migrates a range of records to `target` from the level before it.
///
/// # Errors
/// The state could not be read; the node must stop.
pub fn migrate_to(
    target: FeatureLevel,
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    match target {
        FeatureLevel::RELEASE_0_2 => migrate(view, position, persons),
        FeatureLevel::RELEASE_0_3 => migrate_families(view, position, persons),
        FeatureLevel::RELEASE_0_4 => {
            let mut recounted = indexes::migrate(view, persons.clone())?;
            recounted.extend(timeline::migrate(view, position, persons.clone())?);
            let recounted = deletions::migrate(view, position, persons.clone(), recounted)?;
            let repair = Repair::FamilyDerived;
            repair_families(view, position, persons, recounted, repair)
        }
        FeatureLevel::RELEASE_0_5 => {
            let mut indexed = indexes::add_numbers(view, persons.clone())?;
            indexed.extend(merges::recount(view, persons.clone())?);
            indexed.extend(cards::tally(view, persons.clone())?);
            indexed.extend(numbers::migrate(
                view,
                FeatureLevel::RELEASE_0_4,
                persons.clone(),
            )?);
            let repairs = [
                Repair::HouseholdNumberKept,
                // It replaces whole relatives, whose details the next repair completes.
                Repair::RelativeRelinked,
                Repair::RelativeRestored,
                Repair::HouseholdNumberRestored,
                Repair::LimitLifted,
                Repair::FamilyRechecked,
                Repair::WaitingMemberSettled,
            ];
            repairs.into_iter().try_fold(indexed, |earlier, repair| {
                repair_families(view, position, persons.clone(), earlier, repair)
            })
        }
        _ => Ok(Vec::new()),
    }
}

/// Builds the new index entries of a range of records, and corrects their misread wards.
///
/// # Errors
/// The state could not be read; the node must stop.
pub fn migrate(
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let target = FeatureLevel::RELEASE_0_2;
    let units = view.units()?.on(Units::FIRST_DAY);
    let (mut indexer, mut mutations, mut misread) = (Indexer::new(view), Vec::new(), Vec::new());
    let mut deltas = Deltas::default();
    for person in persons.clone().map(PersonId) {
        let versions = history(view, person)?;
        let Some((newest, earlier)) = versions.split_first() else {
            continue;
        };
        indexer.add(Census(target), newest, earlier)?;
        deltas.recount(view, &versions, target)?;
        if !newest.is_test() && !newest.is_closed() {
            // The first key is that of level 1.
            let keys = NameKey::to_index(&newest.data.name, newest.data.birth_date, target);
            mutations.extend(
                keys.into_iter()
                    .skip(1)
                    .map(|key| Mutation::IndexName { key, person }),
            );
        }
        if corrected(view, units, &versions)?.is_some() {
            misread.push(person);
        }
    }
    mutations.extend(indexer.finish());
    mutations.extend(deltas.finish(view)?);
    if misread.is_empty() {
        return Ok(mutations);
    }
    let features = migrated(view, target, &persons)?;
    let mut view = OverlayView::new(view);
    view.absorb(mutations.clone());
    for (ordinal, person) in (0..).zip(misread) {
        let context = ApplyContext {
            position,
            ordinal,
            time: view.counters()?.last_time,
        };
        let correction = correct_places(&view, &context, features, person)?;
        view.absorb(correction.clone());
        mutations.extend(correction);
    }
    Ok(mutations)
}

/// Builds the index entries of feature level 3 for a range of records, and links their families.
///
/// # Errors
/// The state could not be read; the node must stop.
fn migrate_families(
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let (mut indexer, mut deltas, mut open) = (Indexer::new(view), Deltas::default(), Vec::new());
    for person in persons.clone().map(PersonId) {
        let mut versions = history(view, person)?;
        for (at, version) in versions.iter().enumerate() {
            indexer.add_family(versions.get(at + 1), version)?;
        }
        deltas.recount(view, &versions, FeatureLevel::RELEASE_0_3)?;
        versions.truncate(1);
        open.extend(
            versions
                .into_iter()
                .filter(|it| !it.is_test() && !it.is_closed()),
        );
    }
    let mut mutations = Vec::from_iter(indexer.finish());
    mutations.extend(deltas.finish(view)?);
    let features = migrated(view, FeatureLevel::RELEASE_0_3, &persons)?;
    let mut view = OverlayView::new(view);
    view.absorb(mutations.clone());
    let (time, mut ordinal) = (view.counters()?.last_time, 0);
    for record in open {
        // First each earlier merge is completed, and then the family is linked.
        for merge in record.closed_records().map(Some).chain([None]) {
            let closed = merge
                .map(|link| view.version(link.person))
                .transpose()?
                .flatten();
            let reason = closed.as_ref().map_or_else(
                || Repair::FamilyLinked.reason().to_owned(),
                |it| completion_reason(it.person),
            );
            let envelope = envelope(&record, time, features, &reason)?;
            let reads = Reads::default();
            let work = &work(&view, &reads, &envelope, position, features)?;
            let change = match merge.zip(closed) {
                Some((link, closed)) => merged_fields::complete(
                    work,
                    link.recorded,
                    &work.record(record.person)?,
                    &closed,
                )?,
                None => Some(level_3::families::migrate(work, record.person)?),
            };
            if let Some(change) = change
                && let Some(first) = change.records.first().map(|it| it.after.person)
            {
                let made = commit(work, ordinal, change, first)?;
                view.absorb(made.clone());
                mutations.extend(made);
                ordinal += 1;
            }
        }
    }
    Ok(mutations)
}

/// Adds a version to each record of a range that differs from its derivation, after `mutations`.
/// Level 5 derives only what its repair restores.
fn repair_families(
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
    mut mutations: Vec<Mutation>,
    repair: Repair,
) -> Result<Vec<Mutation>, ViewFault> {
    let is_due = match repair {
        Repair::RelativeRelinked => families::may_lack_relative,
        Repair::RelativeRestored => families::may_lack_details,
        Repair::HouseholdNumberRestored => families::lacks_number,
        Repair::HouseholdNumberKept => families::is_member,
        Repair::LimitLifted => families::may_have_met_limit,
        Repair::FamilyRechecked => families::may_rest_on_assumption,
        Repair::WaitingMemberSettled => families::waiting::may_end_wait,
        _ => has_family,
    };
    let features = migrated(view, repair.level(), &persons)?;
    let mut view = OverlayView::new(view);
    view.absorb(mutations.clone());
    let time = view.counters()?.last_time;
    let audited = mutations
        .iter()
        .filter(|it| matches!(it, Mutation::AppendAudit(_)));
    let mut ordinal = audited.fold(0, |count, _| count + 1);
    for person in persons.map(PersonId) {
        let Some(record) = view.version(person)?.filter(is_due) else {
            continue;
        };
        let envelope = envelope(&record, time, features, repair.reason())?;
        let reads = Reads::default();
        let work = &work(&view, &reads, &envelope, position, features)?;
        let change = match repair {
            Repair::FamilyDerived => families::repair(work, person)?,
            _ => families::restore(work, person, repair)?,
        };
        if let Some(first) = change.records.first().map(|it| it.after.person) {
            let made = commit(work, ordinal, change, first)?;
            view.absorb(made.clone());
            mutations.extend(made);
            ordinal += 1;
        }
    }
    Ok(mutations)
}

/// Whether a record's stored family differs from the one that its entered facts give.
///
/// # Errors
/// The state could not be read.
pub fn has_drifted(view: &dyn View, record: &PersonVersion) -> Result<bool, ViewFault> {
    let features = view.features()?;
    if features.level < Feature::DerivedFamily.level() || !has_family(record) {
        return Ok(false);
    }
    let envelope = envelope(record, record.provenance.time, features, DERIVED)?;
    let reads = Reads::default();
    let work = &work(
        view,
        &reads,
        &envelope,
        record.provenance.position,
        features,
    )?;
    let change = families::repair(work, record.person)?;
    if change
        .records
        .iter()
        .all(|it| it.after.person != record.person)
    {
        return Ok(false);
    }
    // One command reaches only so many of the records that wait for the same person.
    for term in [Term::of_family(record), number_terms(record)].concat() {
        let is_import = ImportId::of(&record.provenance).map(Term::of_import) == Some(term);
        let reached = Vec::from_iter(work.candidates(&term, Search::Supplementary)?);
        if !is_import && reached.len() == TERM_RECORDS_MAX && !reached.contains(&record.person) {
            return Ok(false);
        }
    }
    Ok(true)
}

fn has_family(record: &PersonVersion) -> bool {
    let data = &record.data;
    let mut named = [&data.father, &data.mother, &data.spouse]
        .into_iter()
        .flatten();
    !record.is_closed()
        && (record.version.get() > 1
            || !record.links.is_empty()
            || record.residence.is_some()
            || data.household.is_some()
            || named.any(|it| it.pin.is_some()))
}

/// The features once a step has migrated these records.
fn migrated(
    view: &dyn View,
    target: FeatureLevel,
    persons: &Range<u64>,
) -> Result<Features, ViewFault> {
    let migrated = persons.end.saturating_sub(1);
    Ok(Features {
        migration: Some(Migration { target, migrated }),
        ..view.features()?
    })
}

fn work<'a>(
    view: &'a dyn View,
    reads: &'a Reads,
    envelope: &'a Envelope,
    position: Position,
    features: Features,
) -> Result<Work<'a>, ViewFault> {
    let counters = view.counters()?;
    let time = counters.last_time;
    let units = view.units()?.on(CalendarDate::in_viet_nam(time));
    Ok(Work {
        view,
        reads,
        envelope,
        sent: envelope,
        position,
        time,
        counters,
        features,
        units,
        since: None,
    })
}

/// The mutations of a change, with its audit record.
fn commit(
    work: &Work<'_>,
    ordinal: u32,
    change: Change,
    person: PersonId,
) -> Result<Vec<Mutation>, ViewFault> {
    let &Work {
        position,
        time,
        mut counters,
        ..
    } = work;
    let (accepted, mut mutations) = change.finish(work, &mut counters)?;
    let (context, outcome) = (
        ApplyContext {
            position,
            ordinal,
            time,
        },
        outcome(work, Ok(accepted)),
    );
    mutations.push(audit(
        &context,
        work,
        Decision::Accepted,
        &outcome,
        Some(person),
        time,
    ));
    mutations.push(Mutation::PutCounters(counters));
    Ok(mutations)
}

/// The newest data with its misread places corrected, if it has any. A place has the date of the
/// document that put it in its field, or that founded the person's household there.
fn corrected(
    view: &dyn View,
    units: UnitsOn<'_>,
    versions: &[PersonVersion],
) -> Result<Option<PersonData>, ViewFault> {
    let Some(newest) = versions.first() else {
        return Ok(None);
    };
    let dated = |place: &Place, source: &PersonVersion| {
        let entered = CalendarDate::in_viet_nam(source.provenance.time);
        units.disambiguated(place, source.provenance.document.issued.unwrap_or(entered))
    };
    let since =
        |same: &dyn Fn(&PersonData) -> bool| versions.iter().take_while(|it| same(&it.data)).last();
    let old = &*newest.data;
    let mut new = old
        .with_places(|at, place| dated(place, since(&|data| data.places()[at] == Some(place))?))
        .unwrap_or_else(|| old.clone());
    if let Some(household) = newest.residence.and_then(|it| it.household())
        && let Some(first) = view.first_household(household)?
        && let Some(founder) = view.version_at(first.made_by.0, first.made_by.1)?
    {
        let home = &old.permanent_residence;
        new.permanent_residence = dated(home, &founder).unwrap_or_else(|| home.clone());
    }
    if old.current_residence == old.permanent_residence {
        new.current_residence.clone_from(&new.permanent_residence);
    }
    Ok((new != *old).then_some(new))
}

/// Adds a corrected version to a record, and to all members of a household at a misread place.
fn correct_places(
    view: &dyn View,
    context: &ApplyContext,
    features: Features,
    person: PersonId,
) -> Result<Vec<Mutation>, ViewFault> {
    let &ApplyContext { position, time, .. } = context;
    let units = view.units()?.on(CalendarDate::in_viet_nam(time));
    let versions = history(view, person)?;
    let Some((current, data)) = versions.first().zip(corrected(view, units, &versions)?) else {
        return Ok(Vec::new());
    };
    let envelope = envelope(current, time, features, Repair::WardQualified.reason())?;
    let reads = Reads::default();
    let work = &work(view, &reads, &envelope, position, features)?;
    let successor = |before: &PersonVersion, data| PersonVersion {
        data: Arc::new(data),
        ..work.successor(before)
    };
    let version = successor(current, data);
    let home = &version.data.permanent_residence;
    let (mut households, mut others) = (Households::default(), BTreeSet::new());
    if *home != current.data.permanent_residence
        && let Some(household) = current.residence.and_then(|it| it.household())
    {
        let household = households.of(work, household)?;
        household.place.clone_from(home);
        others.extend(household.members.iter().map(|member| member.person));
        others.remove(&person);
    }
    let event = EventKind::PersonCorrected;
    let mut change = Change::new(Vec::new(), Some(current), version, event);
    for member in others {
        let versions = history(view, member)?;
        if let Some((before, data)) = versions.first().zip(corrected(view, units, &versions)?) {
            change.also(before, successor(before, data), event);
        }
    }
    change.households = households;
    commit(work, context.ordinal, change, person)
}

/// The provenance under which the history and the audit trail show the correction.
fn envelope(
    current: &PersonVersion,
    time: Timestamp,
    features: Features,
    reason: &str,
) -> Result<Envelope, ViewFault> {
    let unreadable = |fault: FaultReason| ViewFault::Unreadable(fault.to_string());
    let number = format!("{}{}", repair::DOCUMENT, features.required());
    Ok(Envelope {
        actor: Actor {
            principal: Principal::new(UPGRADE_PRINCIPAL).map_err(unreadable)?,
            role: Role::Centre,
            admitted_by: current.provenance.actor.admitted_by,
            authentication: None,
        },
        key: IdempotencyKey::new(time, [0; 10]),
        fingerprint: Fingerprint([0; 16]),
        salt: 0,
        head: CommandHead {
            approval: None,
            office: current.provenance.office.clone(),
            legal_basis: LegalBasis::Correction,
            document: SourceDocument {
                kind: DocumentKind::Other,
                number: DocumentNumber::new(&number).map_err(unreadable)?,
                issued: None,
            },
        },
        command: Command::CorrectPerson(Box::new(CorrectPerson {
            whose: current.whose(),
            expected_version: current.version,
            since: None,
            data: Arc::clone(&current.data),
            reason: Reason::new(reason).map_err(unreadable)?,
            confirm: Vec::new(),
            assumed: Vec::new(),
            to_head: None,
        })),
    })
}
