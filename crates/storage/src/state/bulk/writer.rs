//! Turns each run into one sorted table per family.
//!
//! The tables bypass the memtables. They are ingested together, so a crash leaves all of a run or
//! nothing.

use std::fmt::Display;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::mpsc::Receiver;

use banyan_encrypted_fs::ingest::{Table, ingest};
use bytes::Bytes;
use rocksdb::{
    DBCompactionStyle, DBCompressionType, Options, SstFileWriter, UniversalCompactOptions,
    UniversalCompactionStopStyle,
};

use super::segment::Segment;
use crate::fault::{DatabaseError, Fault};
use crate::files;
use crate::pending::Answer;
use crate::state::apply::EntryResult;
use crate::state::core::Core;
use crate::state::generation::Generation;
use crate::state::schema::Family;
use crate::state::view::Applied;

/// Sorted runs of the indexes at which some are merged. A search visits each.
const TIERS_MAX: i32 = 48;
const LAST_LEVEL: i32 = 6;
/// The directory for unfinished tables. Opening the store removes it, like a stale generation.
const SCRATCH: &str = "run";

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

    /// Writes the last change of each key of a family to a new table.
    fn write_table(&self, core: &Core, family: Family, path: &Path) -> Result<(), rocksdb::Error> {
        let mut options = core.options.state_family(family, &core.shared);
        if family == Family::Indexes {
            // The writer compresses as for the last level, but these tables will be merged.
            options.set_bottommost_compression_type(DBCompressionType::None);
        }
        let mut table = SstFileWriter::create(&options);
        table.open(path)?;
        for change in Segment::merge(&self.segments, family) {
            match change.value {
                Some(value) => table.put(change.key, value)?,
                None => table.delete(change.key)?,
            }
        }
        table.finish()
    }

    fn ingest(&self, core: &Core, generation: &Generation) -> Result<(), Fault> {
        let failed = |cause: &dyn Display| Fault::new("state", format!("write of a run: {cause}"));
        let scratch = core.paths.state.join(SCRATCH);
        // This fails if the directory exists. Its files could be links to tables of the state.
        fs::create_dir(&scratch).map_err(|error| failed(&error))?;
        let mut tables = Vec::new();
        for family in Family::ALL {
            if self.segments.iter().all(|it| it.slots(family).is_empty()) {
                continue;
            }
            let path = scratch.join(family.name());
            let written = self.write_table(core, family, &path);
            written.map_err(|error| Fault::of_rocksdb("state", "write of a run", &error))?;
            let family = generation.family(family)?;
            tables.push(Table { family, path });
        }
        let ingested = ingest(&generation.db, &tables);
        ingested.map_err(|message| failed(&DatabaseError::of(&message)))?;
        files::remove_directory(&scratch).map_err(|error| failed(&error))
    }

    fn write(&self, core: &Core) -> Result<(), Fault> {
        core.fault.check()?;
        let Some(applied) = self.applied else {
            return Ok(());
        };
        let generation = core.current();
        self.ingest(core, &generation)?;
        core.publish(applied, self.membership.clone(), self.commands);
        // The memtables are empty. This marks the run as durable, and waits while compaction is too
        // far behind, which ingestion does not.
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
