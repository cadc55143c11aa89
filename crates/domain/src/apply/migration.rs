//! Migrates records from feature level 1 to level 2 (ADR 0059).

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use super::change::Change;
use super::households::Households;
use super::indexer::Indexer;
use super::work::{Work, history};
use super::{ApplyContext, audit, outcome};
use crate::{
    Actor, CalendarDate, Command, CommandHead, CorrectPerson, Decision, DocumentKind,
    DocumentNumber, Envelope, EventKind, FeatureLevel, Features, Fingerprint, IdempotencyKey,
    LegalBasis, Migration, Mutation, NameKey, OverlayView, PersonId, PersonVersion, Place,
    Position, Principal, Reason, Role, SourceDocument, Timestamp, Units, UnitsOn, ValueFault, View,
    ViewFault,
};

/// Builds the new index entries of a range of records, and corrects their misread wards.
///
/// # Errors
/// The state could not be read; the node must stop.
pub fn migrate(
    view: &impl View,
    position: Position,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let target = FeatureLevel::RELEASE_0_2;
    let units = view.units()?.on(Units::FIRST_DAY);
    let (mut indexer, mut mutations, mut misread) = (Indexer::new(view), Vec::new(), Vec::new());
    for person in persons.clone().map(PersonId) {
        let versions = history(view, person)?;
        let Some((newest, earlier)) = versions.split_first() else {
            continue;
        };
        indexer.add(newest, earlier)?;
        if !newest.is_test() && !newest.is_closed() {
            // The first key is that of level 1.
            let keys = NameKey::to_index(&newest.data.name, newest.data.birth_date, target);
            mutations.extend(
                keys.into_iter()
                    .skip(1)
                    .map(|key| Mutation::IndexName { key, person }),
            );
        }
        if !misread_places(units, &versions).is_empty() {
            misread.push(person);
        }
    }
    mutations.extend(indexer.finish());
    if misread.is_empty() {
        return Ok(mutations);
    }
    let features = Features {
        level: FeatureLevel::FIRST,
        migration: Some(Migration {
            target,
            migrated: persons.end - 1,
        }),
    };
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

/// The misread places of the newest version, each with its replacement. A place has the date of
/// the document that introduced it.
fn misread_places(units: UnitsOn<'_>, versions: &[PersonVersion]) -> Vec<(Place, Place)> {
    let places = versions
        .iter()
        .take(1)
        .flat_map(|newest| newest.data.places());
    let misread = places.filter_map(|place| {
        let having = versions
            .iter()
            .take_while(|version| version.data.places().any(|it| it == place));
        let source = &having.last()?.provenance;
        let written = source
            .document
            .issued
            .unwrap_or_else(|| CalendarDate::in_viet_nam(source.time));
        Some((place.clone(), units.disambiguated(place, written)?))
    });
    misread.collect()
}

/// Adds a corrected version to a record, and to all members of a household at a misread place.
fn correct_places(
    view: &impl View,
    context: &ApplyContext,
    features: Features,
    person: PersonId,
) -> Result<Vec<Mutation>, ViewFault> {
    let &ApplyContext { position, time, .. } = context;
    let units = view.units()?.on(CalendarDate::in_viet_nam(time));
    let versions = history(view, person)?;
    let misread = misread_places(units, &versions);
    let Some(current) = versions.first().filter(|_| !misread.is_empty()) else {
        return Ok(Vec::new());
    };
    let envelope =
        &envelope(current, time).map_err(|fault| ViewFault::Unreadable(fault.to_string()))?;
    let mut counters = view.counters()?;
    let work = &Work {
        view,
        envelope,
        position,
        time,
        counters,
        features,
        units,
        since: None,
    };
    let corrected = |before: &PersonVersion, misread: &[(Place, Place)]| {
        let mut after = work.successor(before);
        for place in Arc::make_mut(&mut after.data).places_mut() {
            if let Some((_, right)) = misread.iter().find(|(wrong, _)| wrong == place) {
                place.clone_from(right);
            }
        }
        after
    };
    let version = corrected(current, &misread);
    let home = [(
        current.data.permanent_residence.clone(),
        version.data.permanent_residence.clone(),
    )];
    let (mut households, mut others) = (Households::by(&version), BTreeSet::new());
    if home[0].0 != home[0].1
        && let Some(household) = current.residence.and_then(|it| it.household())
    {
        let household = households.of(work, household)?;
        household.place.clone_from(&home[0].1);
        others.extend(household.members.iter().map(|member| member.person));
        others.remove(&person);
    }
    let event = EventKind::PersonCorrected;
    let mut change = Change::new(work, Vec::new(), Some(current), version, event);
    for member in others {
        let before = work.record(member)?;
        change.also(work, &before, corrected(&before, &home), event);
    }
    change.households(households);
    let (accepted, mut mutations) = change.finish(view, position, time, &mut counters)?;
    let outcome = outcome(work, Ok(accepted));
    mutations.push(audit(
        context,
        envelope,
        Decision::Accepted,
        &outcome,
        Some(person),
        time,
    ));
    mutations.push(Mutation::PutCounters(counters));
    Ok(mutations)
}

/// The provenance under which the history and the audit trail show the correction.
fn envelope(current: &PersonVersion, time: Timestamp) -> Result<Envelope, ValueFault> {
    Ok(Envelope {
        actor: Actor {
            principal: Principal::new("upgrade")?,
            role: Role::Centre,
            admitted_by: current.provenance.actor.admitted_by,
        },
        key: IdempotencyKey::new(time, [0; 10]),
        fingerprint: Fingerprint([0; 16]),
        salt: 0,
        head: CommandHead {
            office: current.provenance.office.clone(),
            legal_basis: LegalBasis::Correction,
            document: SourceDocument {
                kind: DocumentKind::Other,
                number: DocumentNumber::new("feature level 2")?,
                issued: None,
            },
        },
        command: Command::CorrectPerson(Box::new(CorrectPerson {
            whose: current.whose(),
            expected_version: current.version,
            since: None,
            data: Arc::clone(&current.data),
            reason: Reason::new("added the parent unit of a ward whose code was reused")?,
        })),
    })
}
