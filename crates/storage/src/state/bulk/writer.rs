//! Turns each run into one sorted table per family.
//!
//! A run is one write batch and one atomic flush, so a crash leaves all of it or nothing. Ingesting
//! finished tables would skip the memtable, but the C API cannot do that atomically for several
//! families. Keys arrive in order, so the memtable only appends them.

use std::sync::Arc;
use std::sync::mpsc::Receiver;

use bytes::Bytes;
use rocksdb::{
    DBCompactionStyle, Options, UniversalCompactOptions, UniversalCompactionStopStyle, WriteBatch,
    WriteOptions,
};

use super::segment::Segment;
use crate::fault::Fault;
use crate::pending::Answer;
use crate::state::apply::EntryResult;
use crate::state::core::Core;
use crate::state::generation::Generation;
use crate::state::schema::Family;
use crate::state::view::Applied;

/// Sorted runs of the indexes at which some are merged. A search visits each.
const TIERS_MAX: i32 = 48;
const LAST_LEVEL: i32 = 6;

/// Consecutive entries that are decided but not written.
#[derive(Default)]
pub(super) struct Run {
    /// Oldest first.
    pub(super) segments: Vec<Arc<Segment>>,
    pub(super) applied: Option<Applied>,
    pub(super) membership: Option<Bytes>,
    pub(super) commands: u64,
    pub(super) results: Vec<EntryResult>,
    /// The callers, each with its number of results.
    pub(super) answers: Vec<(usize, Answer<Vec<EntryResult>>)>,
}

impl Run {
    pub(super) fn bytes(&self) -> usize {
        self.segments.iter().map(|it| it.bytes()).sum()
    }

    pub(super) fn answer(self, written: &Result<(), Fault>) {
        let mut results = self.results.into_iter();
        for (length, answer) in self.answers {
            let results = results.by_ref().take(length).collect();
            // The caller may have stopped waiting.
            let _ = answer.send(written.clone().map(|()| results));
        }
    }

    /// The last change of each key, in order.
    fn batch(&self, generation: &Generation) -> Result<WriteBatch, Fault> {
        let mut batch = WriteBatch::with_capacity_bytes(self.bytes());
        for family in Family::ALL {
            let count = self.segments.iter().map(|it| it.slots(family).len()).sum();
            let mut slots = Vec::with_capacity(count);
            for segment in self.segments.iter().rev() {
                slots.extend(segment.slots(family).iter().map(|it| (&**segment, it)));
            }
            // A stable sort merges the segments, and leaves the newest change of a key first.
            slots.sort_by(|(left, a), (right, b)| {
                let heads = a.head.cmp(&b.head);
                heads.then_with(|| left.key(a).cmp(right.key(b)))
            });
            let (handle, mut last) = (generation.family(family)?, None);
            for (segment, slot) in slots {
                let change = segment.change(family, slot);
                match change.value {
                    _ if last.replace(change.key) == Some(change.key) => {}
                    Some(value) => batch.put_cf(handle, change.key, value),
                    None => batch.delete_cf(handle, change.key),
                }
            }
        }
        Ok(batch)
    }

    fn write(&self, core: &Core) -> Result<(), Fault> {
        core.fault.check()?;
        let Some(applied) = self.applied else {
            return Ok(());
        };
        let generation = core.current();
        let mut unlogged = WriteOptions::default();
        unlogged.disable_wal(true);
        let written = generation.db.write_opt(self.batch(&generation)?, &unlogged);
        written.map_err(|error| Fault::of_rocksdb("state", "write of a run", &error))?;
        core.publish(applied, self.membership.clone(), self.commands);
        core.flush()?;
        // The membership is the last entry of an import.
        if self.membership.is_some() {
            compact(&generation)?;
        }
        Ok(())
    }
}

/// Writes and answers runs until the sender is dropped.
pub(super) fn run(core: &Core, runs: Receiver<Run>) {
    for run in runs {
        let written = run.write(core).map_err(|fault| core.fault.set(fault));
        run.answer(&written);
    }
}

/// Makes a family merge only tables of similar size. Levelled compaction would rewrite the
/// existing ones again and again. A node opens the result as levels.
pub(crate) fn tier(options: &mut Options) {
    let mut tiers = UniversalCompactOptions::default();
    tiers.set_stop_style(UniversalCompactionStopStyle::Similar);
    tiers.set_size_ratio(100);
    tiers.set_min_merge_width(4);
    tiers.set_max_size_amplification_percent(100_000);
    options.set_compaction_style(DBCompactionStyle::Universal);
    options.set_universal_compaction_options(&tiers);
    options.set_level_zero_file_num_compaction_trigger(TIERS_MAX);
    options.set_level_zero_slowdown_writes_trigger(2 * TIERS_MAX);
    options.set_level_zero_stop_writes_trigger(3 * TIERS_MAX);
    options.set_memtable_prefix_bloom_ratio(0.0);
}

/// Merges the indexes once, instead of on every node that copies them. They must have grown by a
/// quarter, so that importing many files does not rewrite them each time.
fn compact(generation: &Generation) -> Result<(), Fault> {
    if needs_merge(generation)? {
        let (indexes, all) = (generation.family(Family::Indexes)?, None::<&[u8]>);
        generation.db.compact_range_cf(indexes, all, all);
        // The call returns no status.
        if needs_merge(generation)? {
            let cause = "merging the indexes failed: check the free disk space and import again";
            return Err(Fault::new("state", cause));
        }
    }
    Ok(())
}

fn needs_merge(generation: &Generation) -> Result<bool, Fault> {
    let tables = generation.db.live_files();
    let (mut merged, mut added) = (0, 0);
    for table in tables.map_err(|error| Fault::of_rocksdb("state", "list of tables", &error))? {
        match table.level {
            _ if table.column_family_name != Family::Indexes.name() => {}
            LAST_LEVEL => merged += table.size,
            _ => added += table.size,
        }
    }
    Ok(added > merged / 4)
}
