//! Merges small tables of the families that grow.
//!
//! RocksDB moves their tables to the last level without opening them
//! (`docs/internals/storage.md#column-families`), so that each flush leaves one for good, and each
//! snapshot flushes. Within some
//! years they would be hundreds of thousands: links in every checkpoint, lines in its manifest, files to open. Here several that lie side by side become one,
//! while nothing much is applied: a population that is loaded has the disk and the cores to itself.

use std::sync::atomic::Ordering;
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use rocksdb::{BottommostLevelCompaction, CompactOptions, LiveFile};

use super::core::Core;
use super::generation::{Generation, set_compactions};
use super::level_zero::{LevelZero, may_change_options};
use super::schema::GROWING;
use crate::fault::Fault;

/// How often one merge is looked for.
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Larger tables stay as they are, in bytes: half of what RocksDB makes its own.
const TABLE_BYTES_MAX: usize = 32 << 20;
/// What is merged is at least so many times as large as its largest part, so that no byte is written more than a few times.
const GROWTH_MIN: usize = 4;

/// Runs until the other end of `stop` is dropped, on a thread of its own: a merge waits for whatever compaction is running. Knowing
/// whether it is quiet, it also tells [`LevelZero`].
pub(super) fn run(core: &Core, stop: &Receiver<()>) {
    let mut futile = None;
    let mut level_zero = LevelZero::new(core.options.quiet_for);
    let quiet_rate = f64::from(core.options.quiet_commands_per_second);
    let (mut looked, mut commands) = (Instant::now(), 0);
    let is_sound = || core.fault.state_damage().is_none();
    let mut compacts = is_sound();
    while stop.recv_timeout(LOOK_EVERY) == Err(RecvTimeoutError::Timeout) {
        let generation = core.current();
        if compacts != is_sound() && may_change_options(&generation) {
            compacts ^= set_compactions(&generation.db, !compacts).is_ok();
        }
        drop(generation);
        if !is_sound() {
            continue;
        }
        let now = core.counters.commands.load(Ordering::Relaxed);
        let applied = now.saturating_sub(commands) as f64;
        let quiet = applied <= quiet_rate * looked.elapsed().as_secs_f64();
        (looked, commands) = (Instant::now(), now);
        // A bulk load has its own compaction trigger.
        if !core.options.bulk
            && let Err(error) = level_zero.follow(&core.current(), quiet)
        {
            tracing::warn!(%error, "options of the state could not be changed or saved");
        }
        if quiet && let Err(error) = merge(&core.current(), core.options.tables_merged, &mut futile)
        {
            tracing::warn!(%error, "small tables of the state could not be merged");
        }
    }
}

/// Merges the first run of small tables that there is. RocksDB does not say whether it could. Where nothing became of it, `futile` is how many tables
/// there are, and nothing is tried again before that changes: a full disk would be written to every second.
fn merge(
    generation: &Generation,
    tables_merged: usize,
    futile: &mut Option<usize>,
) -> Result<(), Fault> {
    let tables = || {
        let files = generation.db.live_files();
        files.map_err(|error| Fault::of_rocksdb("state", "list of tables", &error))
    };
    let files = tables()?;
    if *futile == Some(files.len()) {
        return Ok(());
    }
    for family in GROWING {
        let Some((from, until)) = run_of_small_tables(&files, family.name(), tables_merged) else {
            continue;
        };
        let mut options = CompactOptions::default();
        // Without this RocksDB leaves the last level alone.
        options.set_bottommost_level_compaction(BottommostLevelCompaction::ForceOptimized);
        generation.db.compact_range_cf_opt(
            generation.family(family)?,
            Some(from),
            Some(until),
            &options,
        );
        let (before, after) = (files.len(), tables()?.len());
        tracing::debug!(family = family.name(), before, after, "merged small tables");
        *futile = (after >= before).then_some(after);
        break;
    }
    Ok(())
}

/// First and last key of `count` small tables of a family that lie side by side on its last level, with nothing above them: a compaction takes in whatever overlaps.
fn run_of_small_tables(
    files: &[LiveFile],
    family: &str,
    count: usize,
) -> Option<(Vec<u8>, Vec<u8>)> {
    let of_family = |file: &&LiveFile| file.column_family_name == family;
    let last_level = files
        .iter()
        .filter(of_family)
        .map(|file| file.level)
        .max()?;
    // Those of level 0 have not been moved yet.
    let (mut tables, above): (Vec<&LiveFile>, Vec<&LiveFile>) = files
        .iter()
        .filter(of_family)
        .partition(|file| file.level == last_level && last_level > 0);
    tables.sort_by(|a, b| a.start_key.cmp(&b.start_key));
    tables.windows(count.max(2)).find_map(|run| {
        let (sum, largest) = run.iter().fold((0, 0), |(sum, largest), file| {
            (sum + file.size, largest.max(file.size))
        });
        let (from, until) = (&run.first()?.start_key, &run.last()?.end_key);
        let free = |file: &&LiveFile| file.end_key < *from || file.start_key > *until;
        let fits = largest <= TABLE_BYTES_MAX && sum >= GROWTH_MIN * largest;
        (fits && above.iter().all(free)).then_some((from.clone()?, until.clone()?))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Tables of these sizes side by side, the first of them from key 0.
    fn tables(level: i32, sizes: &[usize]) -> Vec<LiveFile> {
        let table = |(place, size): (usize, &usize)| LiveFile {
            column_family_name: "events".to_owned(),
            name: String::new(),
            size: *size,
            level,
            start_key: Some(vec![u8::try_from(place).unwrap(), 0]),
            end_key: Some(vec![u8::try_from(place).unwrap(), 9]),
            num_entries: 1,
            num_deletions: 0,
        };
        sizes.iter().enumerate().map(table).collect()
    }

    fn run(files: &[LiveFile]) -> Option<(u8, u8)> {
        let (from, until) = run_of_small_tables(files, "events", 4)?;
        Some((from[0], until[0]))
    }

    #[test]
    fn tables_of_about_one_size_are_merged() {
        assert_eq!(run(&tables(6, &[5, 5, 5])), None, "too few");
        assert_eq!(run(&tables(6, &[5, 5, 5, 5])), Some((0, 3)));
        assert_eq!(run(&tables(0, &[5, 5, 5, 5])), None, "not moved yet");
        assert_eq!(run_of_small_tables(&tables(6, &[5; 4]), "audit", 4), None);
    }

    #[test]
    fn what_was_merged_waits_for_others_of_its_size() {
        assert_eq!(run(&tables(6, &[20, 5, 5, 5])), None);
        assert_eq!(run(&tables(6, &[20, 5, 5, 5, 5])), Some((1, 4)));
        assert_eq!(run(&tables(6, &[20, 20, 20, 20, 5, 5])), Some((0, 3)));
        assert_eq!(run(&tables(6, &[TABLE_BYTES_MAX + 1; 8])), None);
    }

    #[test]
    fn only_the_last_level_is_merged_and_only_where_nothing_lies_above() {
        let mut files = tables(6, &[5, 5, 5]);
        files.extend(tables(5, &[5, 5, 5, 5]));
        assert_eq!(run(&files), None);
        let mut files = tables(6, &[5; 9]);
        // Over the third one.
        files.extend(tables(0, &[5, 5, 5]).pop());
        assert_eq!(run(&files), Some((3, 6)));
    }
}
