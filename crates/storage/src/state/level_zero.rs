//! Lets more tables gather on level 0 while little is applied
//! (`docs/internals/storage.md#compaction`).
//!
//! RocksDB counts the tables of level 0, however small, and merges them with all that they overlap: for a family whose keys come in no order, the
//! whole next level, if that is up to twenty times as large. A quiet node flushes by the clock
//! (`docs/internals/storage.md#flushes`), so that its tables are small. A busy one is
//! better served by few tables, since every scan looks into each of them.

use std::time::{Duration, Instant};

use super::core::int_property;
use super::generation::Generation;
use super::schema::Family;
use crate::fault::Fault;
use crate::options::{LEVEL_ZERO_TABLES, LEVEL_ZERO_TABLES_QUIET};

/// RocksDB's name for the number of tables at which level 0 is compacted.
const TRIGGER: &str = "level0_file_num_compaction_trigger";
/// RocksDB's count of the flushes and compactions that have failed.
const BACKGROUND_ERRORS: &str = "rocksdb.background-errors";
/// The families that grow with the population and whose tables overlap.
const OVERLAPPING: [Family; 4] = [
    Family::Versions,
    Family::Households,
    Family::Stays,
    Family::Indexes,
];

/// RocksDB slows writes at 48 tables on level 0, or at 64 GiB of pending compaction.
const BACKLOG_TABLES: u64 = 40;
const BACKLOG_BYTES: u64 = 8 << 30;

/// Whether compaction has fallen so far behind that it must run at full speed.
pub(super) fn has_backlog(generation: &Generation) -> bool {
    Family::ALL.into_iter().any(|family| {
        let read =
            |property| int_property(&generation.db, generation.family(family).ok(), property);
        read("rocksdb.num-files-at-level0") >= BACKLOG_TABLES
            || read("rocksdb.estimate-pending-compaction-bytes") >= BACKLOG_BYTES
    })
}

/// After a failed write of its manifest, RocksDB keeps the tables that the manifest may name. A
/// change of options counts as a write that succeeded, and would have them deleted
/// (`VersionSet::ProcessManifestWrites`, 11.8).
pub(super) fn may_change_options(generation: &Generation) -> bool {
    int_property(&generation.db, None, BACKGROUND_ERRORS) == 0
}

/// Follows the load.
pub(super) struct LevelZero {
    quiet_for: Duration,
    busy_at: Instant,
    /// The generation that was told to let tables gather. A new one begins without.
    gathering: Option<u64>,
}

impl LevelZero {
    /// Tables gather once it has been quiet for `quiet_for`: with each change RocksDB writes and syncs a file for each family, which a load that
    /// comes in bursts must not cause every second.
    pub(super) fn new(quiet_for: Duration) -> Self {
        Self {
            quiet_for,
            busy_at: Instant::now(),
            gathering: None,
        }
    }

    /// Takes whether it was quiet since the last call. What fails is not tried again before the load changes: a full disk would be written to
    /// every second.
    pub(super) fn follow(&mut self, generation: &Generation, quiet: bool) -> Result<(), Fault> {
        if !quiet {
            self.busy_at = Instant::now();
        }
        let gather = quiet && self.busy_at.elapsed() >= self.quiet_for;
        if gather == (self.gathering == Some(generation.number)) {
            return Ok(());
        }
        if !may_change_options(generation) {
            return Ok(());
        }
        self.gathering = gather.then_some(generation.number);
        let tables = if gather {
            LEVEL_ZERO_TABLES_QUIET
        } else {
            LEVEL_ZERO_TABLES
        };
        let tables = tables.to_string();
        let tell = |family| {
            let told = generation
                .db
                .set_options_cf(generation.family(family)?, &[(TRIGGER, &tables)]);
            told.map_err(|error| Fault::of_rocksdb("state", "options", &error))
        };
        // Each of them, whatever became of the one before.
        OVERLAPPING.map(tell).into_iter().collect()
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::lock::Hold;
    use crate::options::StoreOptions;

    const HOUR: Duration = Duration::from_secs(3_600);

    fn open(root: &Path, number: u64) -> Generation {
        let options = StoreOptions::default();
        let own = root.join(format!("lock-{number}"));
        fs::create_dir(&own).unwrap();
        let shared = options
            .share(Hold::take(&own).unwrap(), Default::default())
            .unwrap();
        Generation::open(root, number, &options, &shared).unwrap()
    }

    /// By the newest file in which RocksDB has written down its options.
    fn families_that_gather(generation: &Generation) -> usize {
        let names = fs::read_dir(&generation.directory).unwrap();
        let newest = names
            .map(|file| file.unwrap().file_name().into_string().unwrap())
            .filter(|name| name.starts_with("OPTIONS-"))
            .max();
        let text = fs::read_to_string(generation.directory.join(newest.unwrap())).unwrap();
        let line = format!("{TRIGGER}={LEVEL_ZERO_TABLES_QUIET}");
        text.matches(&line).count()
    }

    #[test]
    fn many_tables_on_level_zero_are_a_backlog() {
        let root = tempfile::tempdir().unwrap();
        let generation = open(root.path(), 1);
        let (db, indexes) = (&generation.db, generation.family(Family::Indexes).unwrap());
        db.set_options_cf(indexes, &[("disable_auto_compactions", "true")])
            .unwrap();
        for _ in 0..BACKLOG_TABLES {
            assert!(!has_backlog(&generation));
            db.put_cf(indexes, b"key", b"").unwrap();
            db.flush_cf(indexes).unwrap();
        }
        assert!(has_backlog(&generation));
    }

    #[test]
    fn a_short_quiet_changes_nothing() {
        let root = tempfile::tempdir().unwrap();
        let generation = open(root.path(), 1);
        LevelZero::new(HOUR).follow(&generation, true).unwrap();
        assert_eq!(families_that_gather(&generation), 0);
    }

    #[test]
    fn the_quiet_is_counted_anew_after_a_busy_moment() {
        let root = tempfile::tempdir().unwrap();
        let generation = open(root.path(), 1);
        let mut level_zero = LevelZero::new(HOUR);
        level_zero.busy_at -= HOUR;
        for (quiet, gather) in [(true, OVERLAPPING.len()), (false, 0), (true, 0)] {
            level_zero.follow(&generation, quiet).unwrap();
            assert_eq!(families_that_gather(&generation), gather);
        }
    }

    #[test]
    fn an_installed_generation_is_told_anew() {
        let root = tempfile::tempdir().unwrap();
        let mut level_zero = LevelZero::new(Duration::ZERO);
        for number in [1, 2] {
            let generation = open(root.path(), number);
            level_zero.follow(&generation, true).unwrap();
            assert_eq!(families_that_gather(&generation), OVERLAPPING.len());
        }
    }

    #[test]
    fn options_stay_as_they_are_once_a_flush_has_failed() {
        let root = tempfile::tempdir().unwrap();
        let generation = open(root.path(), 1);
        let (db, away) = (&generation.db, root.path().join("away"));
        let indexes = generation.family(Family::Indexes).unwrap();
        let mut unlogged = rocksdb::WriteOptions::default();
        unlogged.disable_wal(true);
        db.put_cf_opt(indexes, b"key", b"", &unlogged).unwrap();
        fs::rename(&generation.directory, &away).unwrap();
        db.flush_cf(indexes).unwrap_err();
        // Whoever waits for the flush hears of it before it is counted.
        let deadline = Instant::now() + Duration::from_secs(30);
        while int_property(db, None, BACKGROUND_ERRORS) == 0 {
            assert!(Instant::now() < deadline, "the failure is not counted");
            std::thread::sleep(Duration::from_millis(10));
        }
        fs::rename(&away, &generation.directory).unwrap();

        let mut level_zero = LevelZero::new(Duration::ZERO);
        level_zero.follow(&generation, true).unwrap();
        assert_eq!(families_that_gather(&generation), 0);
    }
}
