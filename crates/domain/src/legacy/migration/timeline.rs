//! Brings the counts, lists and current values of feature level 3 into the order of their dates.

use std::collections::BTreeMap;
use std::ops::Range;

use super::{Repair, commit, envelope, migrated, work};
use crate::cards::CardView as _;
use crate::civil::rules::families;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::reads::Reads;
use crate::indexes::rules::Indexer;
use crate::person::rules::{dated_change, findings};
use crate::person::state::history;
use crate::person::timeline::{Item, Span, Value};
use crate::statistics::Census;
use crate::statistics::rules::Deltas;
use crate::{
    EventKind, FeatureLevel, Locality, Mutation, OverlayView, PersonId, PersonVersion, Position,
    View, ViewFault,
};

const REASON: &str = Repair::ChangeRestored.reason();

/// Migrates a range of records. Its audit records take the ordinals from 0.
pub(super) fn migrate(
    view: &dyn View,
    position: Position,
    persons: Range<u64>,
) -> Result<Vec<Mutation>, ViewFault> {
    let target = Feature::Timeline.level();
    let (mut indexer, mut deltas) = (Indexer::new(view), Deltas::default());
    let (mut mutations, mut disordered) = (Vec::new(), Vec::new());
    let mut moved = BTreeMap::<Locality, i32>::new();
    for person in persons.clone().map(PersonId) {
        let history = history(view, person)?;
        deltas.recount(view, &history, target)?;
        let Some(newest) = history
            .first()
            .filter(|it| !it.is_test() && !it.is_closed())
        else {
            continue;
        };
        if newest.is_deregistered() {
            let card = view.delivered_card(person)?;
            for (census, by) in [
                (Census(FeatureLevel(target.0 - 1)), -1),
                (Census(target), 1),
            ] {
                indexer.count(census, newest, by)?;
                deltas.add(
                    card.as_ref().and_then(|it| census.of_holder(newest, it)),
                    by,
                );
                if let Some(domicile) = census.domicile(newest) {
                    *moved.entry(domicile.locality).or_default() += by;
                    mutations.push(match by {
                        1 => Mutation::IndexDomicile { domicile, person },
                        _ => Mutation::UnindexDomicile { domicile, person },
                    });
                }
            }
        }
        if !overwritten(&history).is_empty() {
            disordered.push(history);
        }
    }
    for (locality, by) in moved {
        let residents = view.residents(&locality)?.saturating_add_signed(by);
        mutations.push(Mutation::CountResidents {
            locality,
            residents,
        });
    }
    mutations.extend(indexer.finish());
    mutations.extend(deltas.finish(view)?);

    let features = migrated(view, target, &persons)?;
    let mut view = OverlayView::new(view);
    view.absorb(mutations.clone());
    for (ordinal, history) in (0..).zip(disordered) {
        // Restoring a relative's name may have added a version.
        let newest = view.version(history[0].person)?;
        let current = newest.as_ref().unwrap_or(&history[0]);
        let envelope = envelope(current, view.counters()?.last_time, features, REASON)?;
        let reads = Reads::default();
        let work = &work(&view, &reads, &envelope, position, features)?;
        let mut version = work.successor(current);
        for (item, latest) in overwritten(&history) {
            dated_change::supersede(&mut version, item, item.stated_by(latest.source));
            version.since = version.since.max(latest.from);
        }
        version
            .findings
            .extend(findings::due(work.units, current, &version.data));
        let mut change = Change::new(Vec::new(), Some(current), version, EventKind::PersonChanged);
        // Only a change to a relative or a household can be refused.
        families::follow(work, &mut change)?
            .map_err(|it| ViewFault::Unreadable(it.name().to_owned()))?;
        let made = commit(work, ordinal, change, current.person)?;
        view.absorb(made.clone());
        mutations.extend(made);
    }
    Ok(mutations)
}

/// The latest changes that a late entry has overwritten. `history` is newest first.
fn overwritten(history: &[PersonVersion]) -> Vec<(Item, Span<'_, Value<'_>>)> {
    let [newest, _, _, ..] = history else {
        return Vec::new();
    };
    let versions = Vec::from_iter(history.iter().rev());
    Item::all()
        .filter(|item| item.is_changeable())
        .filter_map(|item| Some((item, item.timeline(&versions).last()?)))
        .filter(|(item, latest)| latest.value != item.value(&newest.data))
        .collect()
}
