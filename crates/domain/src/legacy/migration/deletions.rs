//! Turns the deletions of feature level 3, which one officer made, into requests to void.

use std::ops::Range;

use super::{commit, envelope, migrated, work};
use crate::engine::gates::Feature;
use crate::engine::rules::reads::Reads;
use crate::sharing::drafts::{DraftKind, DraftView as _};
use crate::sharing::rules::drafts::repeat_deletion;
use crate::{Envelope, Mutation, OverlayView, PersonId, Position, View, ViewFault};

const REASON: &str = "turned a deletion into a request to void";

/// Migrates a range of records, after `mutations`.
pub(super) fn migrate(
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
    mut mutations: Vec<Mutation>,
) -> Result<Vec<Mutation>, ViewFault> {
    let mut deleted = Vec::new();
    for person in persons.clone().map(PersonId) {
        if let Some((id, true)) = view.alias(person)? {
            deleted.extend(
                view.draft(DraftKind::Person, &id, None)?
                    .map(|it| (person, it)),
            );
        }
    }
    if deleted.is_empty() {
        return Ok(mutations);
    }
    let features = migrated(view, Feature::DeletionIsRequest.level(), &persons)?;
    let mut view = OverlayView::new(view);
    view.absorb(mutations.clone());
    let audited = mutations
        .iter()
        .filter(|it| matches!(it, Mutation::AppendAudit(_)));
    let mut ordinal = audited.fold(0, |count, _| count + 1);
    for (person, saved) in deleted {
        let Some(record) = view.version(person)?.filter(|it| !it.is_closed()) else {
            continue;
        };
        let upgrade = envelope(&record, view.counters()?.last_time, features, REASON)?;
        // The request names the officer who deleted the person, who then cannot confirm it.
        let mut request = Envelope {
            actor: saved.provenance.actor.clone(),
            ..upgrade.clone()
        };
        request.head.office.clone_from(&saved.provenance.office);
        let reads = Reads::default();
        let requested = work(&view, &reads, &request, position, features)?;
        let change = repeat_deletion(&requested, &record, saved)?;
        let made = commit(
            &work(&view, &reads, &upgrade, position, features)?,
            ordinal,
            change,
            person,
        )?;
        view.absorb(made.clone());
        mutations.extend(made);
        ordinal += 1;
    }
    Ok(mutations)
}
