//! Migrates the state to a higher feature level, one log entry at a time (ADR 0059).
//!
//! Each step migrates a range of records and stores its progress in the same write batch as the
//! applied position. Crash recovery, replication and snapshots therefore need no special case.
//! The step that completes the migration enables the level. Levels are enabled one at a time, so
//! each migration starts from a complete state of the level before it.

use std::ops::Range;

use banyan_domain::engine::Feature;
use banyan_domain::legacy::migrate_to;
use banyan_domain::{
    FeatureLevel, Features, Migration, Mutation, OverlayView, PersonId, Position, View as _,
    ViewFault,
};
use banyan_seeded_bugs::{SeededBug, planted};

use super::batch::Changes;
use super::markers::encode_features;
use super::offices::OfficeWriter;
use super::records::Records;
use super::reservations::Series;
use super::schema::{self, Family};
use super::view::StateView;
use super::work::{Before, WorkWriter};
use crate::fault::Fault;

/// The audit records, enrollments and imports that a step indexes for each record, and at least.
const BACKFILL_PER_RECORD: u64 = 16;
const BACKFILL_MIN: u64 = 256;

/// One step towards a feature level. A step to a level that is already enabled does nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UpgradeStep {
    /// The level to enable.
    pub target: FeatureLevel,
    /// The maximum number of person records that this step migrates.
    pub records: u32,
}

impl UpgradeStep {
    /// Stages the step. `view` must show all earlier entries.
    pub(super) fn stage<S: Records>(
        self,
        view: &StateView<S>,
        position: Position,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let Features {
            level,
            migration,
            time,
        } = view.features()?;
        if self.target <= level {
            return Ok(());
        }
        let total = view.counters()?.next_person.saturating_sub(1);
        // An empty state has nothing to migrate, so it goes straight to the target.
        let next = match total {
            0 => self.target,
            _ => FeatureLevel(level.0 + 1),
        };
        let (target, done) = migration.map_or((next, 0), |it| (it.target, it.migrated));
        let migrated = total.min(done + u64::from(self.records));
        let first =
            done + 1 + u64::from(migrated > done && planted(SeededBug::MigrationSkipsRecord));
        // A restore reserves a million keys, and none of them has a record.
        let reserved = view.reserved(Series::Persons)?;
        let first = reserved.at_or_after(first).min(migrated + 1);
        let mutations = migrate_to(target, view, position, first..migrated + 1)?;
        if target == FeatureLevel::RELEASE_0_3 {
            view.migrate_guests(first..migrated + 1, &mutations, changes)?;
        }
        for mutation in &mutations {
            super::decide::stage(changes, mutation, None);
        }
        let (progress, mut is_complete) = (Migration { target, migrated }, migrated == total);
        if target == Feature::RepairCounts.level() {
            view.count_repairs(first..migrated + 1, mutations.clone(), changes)?;
        }
        if Feature::WorkIndex.level() <= target {
            let (mut offices, mut unindexed) = (OfficeWriter::default(), 0..0);
            offices.add(view, &mutations)?;
            if level < Feature::WorkIndex.level() {
                // An empty state may skip levels, so it must finish in this step.
                let limit = match total {
                    0 => u64::MAX,
                    _ => (u64::from(self.records) * BACKFILL_PER_RECORD).max(BACKFILL_MIN),
                };
                is_complete &= offices.backfill(view, limit, is_complete, changes)?;
                unindexed = first..migrated + 1;
            }
            offices.finish(changes);
            index_work(view, unindexed, progress, mutations, changes)?;
        }
        let migration = (!is_complete).then_some(progress);
        let level = if migration.is_some() { level } else { target };
        let features = encode_features(Features {
            level,
            migration,
            time,
        });
        changes.put(Family::Markers, &schema::FEATURES_KEY, &features);
        Ok(())
    }
}

/// Indexes the open work of some records, and updates that of the others that a step changes.
fn index_work(
    view: &StateView<impl Records>,
    unindexed: Range<u64>,
    progress: Migration,
    mutations: Vec<Mutation>,
    changes: &mut Changes,
) -> Result<(), ViewFault> {
    let (mut overlay, mut writer) = (OverlayView::new(view), WorkWriter::default());
    let mut before = Before::read(&overlay, &mutations)?;
    before.records.extend(unindexed.map(PersonId));
    overlay.absorb(mutations);
    let features = Features {
        migration: Some(progress),
        ..view.features()?
    };
    writer.stage(&before, &overlay, features, changes)?;
    writer.finish(view, changes)
}

/// Refuses a level that this node does not support. The fault does not mark the data as damaged.
pub(super) fn check_supported(level: FeatureLevel, max: FeatureLevel) -> Result<(), Fault> {
    let latest = FeatureLevel::LATEST;
    let remedy = if level > latest {
        format!("this release supports up to {latest}; install a newer release")
    } else if level > max {
        format!("node.feature_level_max is {max}; raise or remove it")
    } else {
        return Ok(());
    };
    let cause = format!("the cluster requires feature level {level}, but {remedy}");
    Err(Fault::new("state", cause))
}
