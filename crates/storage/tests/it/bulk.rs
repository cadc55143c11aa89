//! The apply thread of an offline import against that of a running node.

use std::fs;

use banyan_domain::{FeatureLevel, Position};
use banyan_storage::{EntryKind, StateEntry, StoreOptions, UpgradeStep};

use crate::encryption::{close, encrypted};
use crate::fixture::{open, open_with, run};
use crate::workload::Workload;

/// Small groups and runs, so that reads find their keys in every layer.
fn bulk() -> StoreOptions {
    StoreOptions {
        loading: true,
        bulk: true,
        apply_group_commands: 1,
        state_flush_commands: 60,
        ..encrypted()
    }
}

#[test]
fn commands_of_every_kind_give_the_same_outcomes_and_digest_across_restarts() {
    compare_in_four_parts(35);
}

#[test]
#[ignore = "slow"]
fn longer_logs_give_the_same_outcomes_and_digest() {
    compare_in_four_parts(75);
}

fn compare_in_four_parts(part_entries: usize) {
    for (seed, target, memory) in [
        (1, FeatureLevel::RELEASE_0_2, 1 << 30),
        (2, FeatureLevel::LATEST, 1 << 30),
        (3, FeatureLevel::LATEST, 40_000),
    ] {
        let mut workload = Workload::new(seed);
        let mut kinds = vec![EntryKind::Upgrade(UpgradeStep { target, records: 0 })];
        kinds.extend((1..4 * part_entries).map(|_| workload.entry(12).0.kind));
        let entries = Vec::from_iter((1..).zip(kinds).map(|(index, kind)| StateEntry {
            position: Position { term: 1, index },
            kind,
        }));
        let [directory, other] = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let (online, mut options) = (open(other.path()), bulk());
        options.bulk_memory_bytes = memory;
        for (part, entries) in entries.chunks(part_entries).enumerate() {
            // A node continues on the tables of the import.
            options.bulk = part < 3;
            let stores = open_with(directory.path(), &options).unwrap();
            let sent = entries
                .iter()
                .map(|it| stores.state.apply(vec![it.clone()]));
            for (pending, expected) in Vec::from_iter(sent).into_iter().zip(run(&online, entries)) {
                assert_eq!(pending.wait().unwrap()[0].outcomes, expected.outcomes);
                let durable = stores.state.durable_applied().unwrap();
                assert!(!options.bulk || durable.position >= expected.position);
            }
            let [digest, expected] = [&stores, &online].map(|it| it.state.digest_now().unwrap());
            assert_eq!(digest, expected, "seed {seed}, part {part}");
            assert_eq!(stores.state.membership(), online.state.membership());
            close(stores);
        }
    }
}

#[test]
fn the_tables_of_an_interrupted_run_are_discarded() {
    let directory = tempfile::tempdir().unwrap();
    let scratch = directory.path().join("state/run");
    let (mut workload, options) = (Workload::import(1), bulk());
    for index in 1..=2 {
        let stores = open_with(directory.path(), &options).unwrap();
        let entries = vec![workload.entry(5).0];
        stores.state.apply(entries).wait().unwrap();
        let durable = stores.state.durable_applied().unwrap();
        assert_eq!(durable.position.index, index);
        close(stores);
        // This also shows that a finished run leaves nothing.
        fs::create_dir(&scratch).unwrap();
        fs::write(scratch.join("indexes"), "unfinished").unwrap();
    }
}

#[test]
fn a_fault_is_reported_to_every_later_caller_and_nothing_follows_it() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open_with(directory.path(), &bulk()).unwrap();
    let mut workload = Workload::import(1);
    let [first, second, third] = [(); 3].map(|()| vec![workload.entry(5).0]);
    stores.state.apply(first).wait().unwrap();
    for entries in [third, second] {
        let fault = stores.state.apply(entries).wait().unwrap_err();
        assert!(fault.to_string().contains("is not the next one"), "{fault}");
    }
    assert_eq!(stores.state.applied().unwrap().position.index, 1);
}
