//! Maintains the work index, by comparing the [open work](open_work) of the records that a command
//! affects before and after it.

use std::collections::{BTreeMap, BTreeSet};

use banyan_domain::engine::Feature;
use banyan_domain::registers::{WorkEntry, WorkItem, affected_records, open_work};
use banyan_domain::{Features, Mutation, PersonId, View, ViewFault};

use super::batch::Changes;
use super::records::Records;
use super::schema::{Family, work};
use super::view::{StateView, fault};

/// Some records and their indexed entries.
#[derive(Default)]
pub(super) struct Before {
    pub(super) records: BTreeSet<PersonId>,
    entries: BTreeSet<WorkEntry>,
}

impl Before {
    /// Reads the entries that `mutations` may change. `view` does not show them yet.
    pub(super) fn read(view: &impl View, mutations: &[Mutation]) -> Result<Self, ViewFault> {
        let features = view.features()?;
        if features.required() < Feature::WorkIndex.level() {
            return Ok(Self::default());
        }
        let records = affected_records(view, mutations)?;
        Ok(Self {
            entries: entries(view, features, &records)?,
            records,
        })
    }
}

/// The changes that one write group makes to the country's counts.
#[derive(Default)]
pub(super) struct WorkWriter(BTreeMap<Vec<u8>, i64>);

impl WorkWriter {
    /// Stages the difference between `before` and `view`.
    pub(super) fn stage(
        &mut self,
        before: &Before,
        view: &impl View,
        features: Features,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let (old, new) = (&before.entries, &entries(view, features, &before.records)?);
        for entry in old.difference(new) {
            changes.delete(Family::Indexes, &work::key(entry));
        }
        for entry in new.difference(old) {
            changes.put(Family::Indexes, &work::key(entry), &[]);
        }
        for (entries, change) in [(old, -1), (new, 1)] {
            for item in items(entries) {
                *self.0.entry(work::count_key(&item)).or_default() += change;
            }
        }
        Ok(())
    }

    /// Stages the counts. `view` is the state before the group.
    pub(super) fn finish(
        &self,
        view: &StateView<impl Records>,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        for (key, change) in self.0.iter().filter(|it| *it.1 != 0) {
            let stored = view.records.get(Family::Indexes, key, decode_count)?;
            match stored.unwrap_or(0).saturating_add_signed(*change) {
                0 => changes.delete(Family::Indexes, key),
                count => changes.put(Family::Indexes, key, &count.to_be_bytes()),
            }
        }
        Ok(())
    }
}

/// Returns each item once, even if two localities list it.
pub(super) fn items(entries: &BTreeSet<WorkEntry>) -> BTreeSet<WorkItem> {
    entries.iter().map(|it| it.1).collect()
}

pub(super) fn decode_count(plain: &[u8]) -> Result<u64, ViewFault> {
    plain
        .try_into()
        .map(u64::from_be_bytes)
        .map_err(|_| fault("a count of open work has a wrong length"))
}

fn entries(
    view: &impl View,
    features: Features,
    records: &BTreeSet<PersonId>,
) -> Result<BTreeSet<WorkEntry>, ViewFault> {
    let mut entries = BTreeSet::new();
    for &record in records {
        // The counter spares each registration a search for a record that does not exist yet.
        if Feature::WorkIndex.indexes(features, record)
            && record.0 < view.counters()?.next_person
            && let Some(person) = view.version(record)?
        {
            entries.extend(open_work(view, &person)?);
        }
    }
    Ok(entries)
}
