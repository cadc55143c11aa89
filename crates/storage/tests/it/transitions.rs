//! The rules decide alike over a state in memory and over RocksDB, down to each mutation and its place.

use banyan_domain::{ApplyContext, apply};
use banyan_storage::EntryKind;
use proptest::prelude::*;

use crate::fixture::{open, run};
use crate::workload::Workload;

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn random_commands_give_equal_transitions_over_memory_and_rocksdb(seed in any::<u64>()) {
        let directory = tempfile::tempdir().unwrap();
        let stores = open(directory.path());
        let mut workload = Workload::new(seed);
        let mut accepted = 0;
        for step in 1..=400 {
            let (memory, stored) = (workload.model.clone(), stores.state.view().unwrap());
            let (entry, _) = workload.entry(1);
            if let EntryKind::Commands { time, envelopes, .. } = &entry.kind {
                let context = ApplyContext { position: entry.position, ordinal: 0, time: *time };
                let expected = apply(&memory, &context, &envelopes[0]).unwrap();
                accepted += u32::from(expected.outcome.result.is_ok());
                prop_assert_eq!(apply(&stored, &context, &envelopes[0]).unwrap(), expected);
            }
            run(&stores, &[entry]);
            // Some records lie in tables, and newer ones in memory.
            if step % 150 == 0 {
                stores.state.flush().wait().unwrap();
            }
        }
        prop_assert!(accepted > 100, "{} commands were accepted", accepted);
    }
}

#[test]
#[ignore = "slow"]
fn more_random_commands_give_equal_transitions() {
    (0..4).for_each(|_| random_commands_give_equal_transitions_over_memory_and_rocksdb());
}
