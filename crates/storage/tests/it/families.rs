//! What each kind of key that grows gains from a family of its own.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use banyan_storage::{Checkpoint, StoreOptions, Stores};
use rocksdb::{DB, LiveFile, Options};

use crate::fixture::{open, open_with, options, run, wait_until};
use crate::workload::Workload;

/// Twice what compaction of level 0 waits for, and some.
const FLUSHES: usize = 20;

#[test]
fn files_of_registrations_move_down_and_are_never_written_again() {
    let directory = tempfile::tempdir().unwrap();
    let options = StoreOptions {
        tables_merged: usize::MAX,
        ..options()
    };
    let stores = open_with(directory.path(), &options).unwrap();
    let mut workload = Workload::import(1);
    let mut flushed: BTreeMap<&str, BTreeSet<String>> = BTreeMap::new();
    for _ in 0..FLUSHES {
        run(&stores, &[workload.entry(20).0]);
        let checkpoint = stores.state.checkpoint().wait().unwrap();
        for family in ["versions", "events", "audit"] {
            let files = files(&checkpoint, family).into_iter();
            flushed
                .entry(family)
                .or_default()
                .extend(files.map(|file| file.name));
        }
    }
    let deadline = Instant::now() + Duration::from_secs(60);
    for (family, flushed) in flushed {
        // A file that was written again would have a new name, and be one more than the flushes.
        assert_eq!(flushed.len(), FLUSHES, "{family}: {flushed:?}");
        loop {
            // An entry without commands: a checkpoint at another position.
            run(&stores, &[workload.entry(0).0]);
            let files = files(&stores.state.checkpoint().wait().unwrap(), family);
            let names: BTreeSet<_> = files.iter().map(|file| file.name.clone()).collect();
            assert_eq!(names, flushed, "{family}: files were written again");
            if files.iter().any(|file| file.level > 0) {
                break;
            }
            assert!(Instant::now() < deadline, "{family}: nothing moved down");
            std::thread::sleep(Duration::from_millis(20));
        }
    }
}

#[test]
fn small_files_are_merged_once_it_is_quiet() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    let mut workload = Workload::import(1);
    for _ in 0..FLUSHES {
        run(&stores, &[workload.entry(20).0]);
        stores.state.checkpoint().wait().unwrap();
    }
    let before = stores.state.digest_now().unwrap();
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let tables = fs::read_dir(directory.path().join("state/1")).unwrap();
        let tables = tables.filter(|file| {
            let name = file.as_ref().unwrap().file_name();
            name.to_string_lossy().ends_with(".sst")
        });
        // Of each of the three families 20, less 7 for eight that became one; and some of the two others.
        let count = tables.count();
        if count <= 3 * (FLUSHES - 7) + 16 {
            break;
        }
        assert!(Instant::now() < deadline, "{count} tables are left");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(stores.state.digest_now().unwrap(), before);
    run(&stores, &[workload.entry(20).0]);
    stores.state.checkpoint().wait().unwrap().verify().unwrap();
}

#[test]
fn a_quiet_node_lets_tables_gather_and_a_busy_one_compacts_them() {
    let directory = tempfile::tempdir().unwrap();
    let state = directory.path().join("state/1");
    let options = StoreOptions {
        // More than all that is applied before it gets busy.
        quiet_commands_per_second: 100,
        quiet_for: Duration::ZERO,
        // Only checkpoints flush.
        state_flush_every: Duration::MAX,
        state_flush_commands: u64::MAX,
        ..StoreOptions::default()
    };
    let stores = open_with(directory.path(), &options).unwrap();
    let mut workload = Workload::import(1);
    wait_until(120, "it never was quiet", || {
        families_with(&state, "file_num_compaction_trigger=32") >= 4
    });

    let mut gathered = Vec::new();
    for count in 1..32 {
        gathered = flush_one_person(&stores, &mut workload);
        assert_eq!(gathered.len(), count, "compacted early");
    }

    assert!(!was_compacted(&state, &gathered[0]));
    // Half a minute of it fills no memtable, which would make the 32nd table.
    let deadline = Instant::now() + Duration::from_secs(30);
    while !was_compacted(&state, &gathered[0]) {
        assert!(Instant::now() < deadline, "not compacted when it got busy");
        run(&stores, &[workload.entry(100).0]);
        std::thread::sleep(Duration::from_millis(100));
    }
}

/// Asks the manifest. The file of a compacted table may stay on disk until the next flush.
fn was_compacted(state: &Path, table: &LiveFile) -> bool {
    // Opening fails if the running store deletes a file meanwhile; the caller asks again.
    DB::open_cf_for_read_only(&Options::default(), state, ["indexes"], false)
        .and_then(|db| db.live_files())
        .is_ok_and(|live| live.iter().all(|file| file.name != table.name))
}

/// The tables on level 0 of `indexes` afterwards.
fn flush_one_person(stores: &Stores, workload: &mut Workload) -> Vec<LiveFile> {
    run(stores, &[workload.entry(1).0]);
    let mut tables = files(&stores.state.checkpoint().wait().unwrap(), "indexes");
    tables.retain(|table| table.level == 0);
    tables
}

#[test]
fn tables_are_not_rewritten_because_of_their_age() {
    let directory = tempfile::tempdir().unwrap();
    let _stores = open_with(directory.path(), &StoreOptions::default()).unwrap();
    let count = |option| families_with(&directory.path().join("state/1"), option);
    let all = count(" periodic_compaction_seconds=");
    assert!(all > 0);
    assert_eq!(count(" periodic_compaction_seconds=0\n"), all);
}

#[test]
fn memtables_use_insert_hints() {
    let directory = tempfile::tempdir().unwrap();
    let _stores = open(directory.path());
    let setting = "with_hint_prefix_extractor=rocksdb.FixedPrefix.1";
    assert!(families_with(&directory.path().join("state/1"), setting) > 0);
}

/// Counts the families that have this setting in RocksDB's options files.
fn families_with(state: &Path, setting: &str) -> usize {
    let files = fs::read_dir(state).unwrap().map(|file| file.unwrap());
    files
        .filter(|file| file.file_name().to_string_lossy().starts_with("OPTIONS-"))
        // An older one may be gone by now.
        .filter_map(|file| fs::read_to_string(file.path()).ok())
        .map(|text| text.matches(setting).count())
        .max()
        .unwrap_or(0)
}

fn files(checkpoint: &Checkpoint, family: &str) -> Vec<LiveFile> {
    let options = Options::default();
    let families = DB::list_cf(&options, checkpoint.directory()).unwrap();
    let db = DB::open_cf_for_read_only(&options, checkpoint.directory(), families, false).unwrap();
    let mut files = db.live_files().unwrap();
    files.retain(|file| file.column_family_name == family);
    files
}
