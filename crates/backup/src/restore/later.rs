//! Honours the history that a restore discards: reserves its identifiers and keeps its restrictions.
//!
//! Identifiers are computed by apply and do not appear in the log. So the final state of each
//! history that continues past the restore point is rebuilt and compared with the restored one.

use std::collections::BTreeMap;
use std::path::Path;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_domain::{Decision, FeatureLevel, NodeId, Timestamp, View as _, ViewFault};
use banyan_storage::{EntryKind, ReadView, Series, StateStore, Stores, UpgradeStep};
use banyan_wire::backup::{RestoredState, Until};

use super::carry::{self, Restrictions};
use super::state::reaches;
use super::{Destination, Restore, with_stores};
use crate::error::{BackupError, Result, local, or_damage};
use crate::manifest::Manifest;

const MIGRATION_STEP_RECORDS: u32 = 10_000;
const AUDIT_PAGE: usize = 4_096;
/// The series, their names in the report, and how many numbers beyond the archived ones are
/// reserved for writes that were never archived.
const SERIES: [(Series, &str, u64); 6] = [
    (Series::Persons, "records", 1_000_000),
    (Series::Households, "households", 1_000_000),
    (Series::Stays, "stays", 1_000_000),
    (Series::Events, "events", 1_000_000),
    (Series::CardFiles, "card_files", 100_000),
    (Series::Moves, "moves", 100_000),
];

/// What the discarded histories hold.
#[derive(Default)]
struct Later {
    next: BTreeMap<Series, u64>,
    restrictions: Vec<Restrictions>,
    /// The accepted commands of all histories, by name.
    commands: BTreeMap<String, u64>,
    /// Commands up to this time are counted. Histories share their beginnings.
    counted: Option<Timestamp>,
    /// The first event that an earlier restore discarded and this one brings back.
    revived: Option<u64>,
}

impl Restore<'_> {
    pub(super) async fn honour_later(
        &mut self,
        node: &Destination,
        state: &StateStore,
        base: &Manifest,
        scratch: &Path,
        restored: &mut RestoredState,
    ) -> Result<()> {
        let (mut later, ends) = (Later::default(), self.backups.newest_from(base.history));
        for newest in &ends {
            if newest.history == base.history && self.ends_at(newest, restored.position).await? {
                continue;
            }
            let is_abandoned = ends
                .iter()
                .any(|it| newest.history.is_abandoned_by(it.history));
            let (this, later, restored) = (&mut *self, &mut later, &mut *restored);
            let compare = |stores: Stores| async move {
                if !this.rebuild(&stores.state, newest).await? {
                    return Ok(());
                }
                let view = stores.state.view().map_err(local)?.for_one_pass();
                let (pins, serials) = state.reserve(&view).map_err(local)?;
                restored.reserved_pins += pins;
                restored.reserved_serials += serials;
                for (series, ..) in SERIES {
                    let next = later.next.entry(series).or_default();
                    *next = view.next_in(series).map_err(local)?.max(*next);
                }
                if !is_abandoned {
                    let is_same = newest.history.timeline == base.history.timeline;
                    let own = state.view().map_err(local)?;
                    later.note_revived(&own, &view).map_err(local)?;
                    later.count(&own, &view, newest.history == base.history, restored)?;
                    later
                        .restrictions
                        .push(Restrictions::find(&own, &view, is_same).map_err(local)?);
                }
                Ok(())
            };
            with_stores(scratch, &node.identity, &node.options, compare).await?;
            std::fs::remove_dir_all(scratch).map_err(local)?;
        }

        for (name, all) in &later.commands {
            let now = restored.discarded.get(name).copied().unwrap_or(0);
            if *all > now {
                restored.discarded_earlier.insert(name.clone(), all - now);
            }
        }

        // An older release would ignore reservations. Without any, the level stays, so that a
        // restore can undo an upgrade.
        let is_untouched = later.commands.is_empty()
            && restored.reserved_pins + restored.reserved_serials == 0
            && later.restrictions.iter().all(Restrictions::is_empty);
        if is_untouched && level(state)? < FeatureLevel::RELEASE_0_3 {
            return Ok(());
        }
        while level(state)? < FeatureLevel::RELEASE_0_3 {
            let step = UpgradeStep {
                target: FeatureLevel::RELEASE_0_3,
                records: MIGRATION_STEP_RECORDS,
            };
            carry::apply(state, EntryKind::Upgrade(step)).await?;
        }
        if let Some(first) = later.revived {
            state
                .mark_revived(first, SystemClock.now())
                .map_err(local)?;
            carry::deliver_again(state, first).await?;
        }
        for (series, name, margin) in SERIES {
            let first = state
                .view()
                .map_err(local)?
                .next_in(series)
                .map_err(local)?;
            let next = later.next.get(&series).map_or(first, |it| first.max(*it)) + margin;
            state
                .skip_to(series, next, SystemClock.now())
                .map_err(local)?;
            restored
                .reserved_numbers
                .insert(name.into(), [first, next - 1]);
        }
        carry::drop_approvals(state)?;
        for restrictions in later.restrictions {
            let refused = restrictions
                .apply(state, NodeId(node.identity.node), restored)
                .await?;
            for cause in refused {
                self.tolerate(Err(BackupError::Damaged(cause)))?;
            }
        }
        Ok(())
    }

    /// Whether the history of the backup `newest` has nothing after `position`.
    async fn ends_at(&self, newest: &Manifest, position: u64) -> Result<bool> {
        let stream = newest.history.stream();
        let (head, damage) = self.repository.required_head(&stream).await?;
        let log = self.repository.read(stream, &head, position + 1).await?;
        let is_known = damage.is_none() || self.options.allow_incomplete;
        Ok(is_known && position >= newest.checkpoint.index && log.end == position + 1)
    }

    /// Builds the final state of a backup's history. Returns false if no backup of it can be read.
    async fn rebuild(&mut self, state: &StateStore, newest: &Manifest) -> Result<bool> {
        let (lenient, mut failure) = (self.repository.with_spares(), None);
        let all = self.backups.manifests.iter().rev();
        for base in all.filter(|it| it.history == newest.history) {
            match or_damage(Box::pin(lenient.install(state, base)).await)? {
                Err(cause) => drop(failure.get_or_insert(cause)),
                Ok(()) => {
                    let replayed = self.replay(state, base, Until::End, None).await;
                    self.tolerate(replayed.and_then(|()| reaches(state, base, newest)))?;
                    return Ok(true);
                }
            }
        }
        self.tolerate(Err(BackupError::Damaged(failure.unwrap_or_default())))?;
        Ok(false)
    }
}

impl Later {
    fn note_revived(
        &mut self,
        own: &ReadView,
        later: &ReadView,
    ) -> std::result::Result<(), ViewFault> {
        let (ours, theirs) = (
            own.reserved(Series::Events)?,
            later.reserved(Series::Events)?,
        );
        let (end, mut from) = (own.next_in(Series::Events)?, 0);
        while let Some((range, _)) = theirs.next_range(from).filter(|it| it.0.start < end) {
            if ours.at_or_after(range.start) == range.start {
                self.revived = Some(self.revived.map_or(range.start, |it| it.min(range.start)));
            }
            from = range.end;
        }
        Ok(())
    }

    /// Counts the accepted commands that `later` has and `own` lacks. Histories come oldest first,
    /// and only the last is the registry that this restore replaces.
    fn count(
        &mut self,
        own: &ReadView,
        later: &ReadView,
        is_same_log: bool,
        restored: &mut RestoredState,
    ) -> Result<()> {
        let page = |index, ordinal, count| later.audit_from(index, ordinal, count).map_err(local);
        let mut from = (restored.position + 1, 0);
        if !is_same_log {
            // The histories number their entries differently, so search by time.
            let time = own.applied().map_err(local)?.map(|it| it.time);
            let (mut low, mut high) = (
                0,
                later
                    .applied()
                    .map_err(local)?
                    .map_or(0, |it| it.position.index)
                    + 1,
            );
            while low < high {
                let middle = low.midpoint(high);
                match page(middle, 0, 1)?.first() {
                    Some(record) if Some(record.time) <= time => low = middle + 1,
                    _ => high = middle,
                }
            }
            from.0 = low;
        }
        let counted = self.counted;
        restored.discarded.clear();
        while let records = page(from.0, from.1, AUDIT_PAGE)?
            && let Some(last) = records.last()
        {
            from = (last.position.index, last.ordinal + 1);
            self.counted = self.counted.max(Some(last.time));
            for record in records
                .iter()
                .filter(|it| it.decision == Decision::Accepted)
            {
                let name = record.command.label();
                *restored.discarded.entry(name.into()).or_default() += 1;
                if Some(record.time) > counted {
                    *self.commands.entry(name.into()).or_default() += 1;
                }
            }
        }
        Ok(())
    }
}

fn level(state: &StateStore) -> Result<FeatureLevel> {
    Ok(state
        .view()
        .map_err(local)?
        .features()
        .map_err(local)?
        .level)
}
