//! The apply thread's cache never changes what a log computes.

use banyan_domain::{FeatureLevel, View as _};
use banyan_storage::{EntryKind, StateEntry, UpgradeStep};

use crate::fixture::{open, run};
use crate::memory::Memory;
use crate::workload::Workload;

#[test]
fn a_store_holds_the_bytes_of_an_uncached_state_at_every_level() {
    for seed in 0..3 {
        let directory = tempfile::tempdir().unwrap();
        let (mut stores, mut workload) = (open(directory.path()), Workload::new(seed));
        let (mut memory, mut applied) = (Memory::default(), None);
        for step in 0..150 {
            let entry = match step {
                30 | 60..70 => StateEntry {
                    kind: EntryKind::Upgrade(UpgradeStep {
                        target: FeatureLevel::LATEST,
                        records: 1_000,
                    }),
                    ..workload.entry(0).0
                },
                _ => workload.entry(6).0,
            };
            memory.apply(&mut applied, entry.clone());
            run(&stores, &[entry]);
            if step == 100 {
                drop(stores);
                stores = open(directory.path());
            }
        }
        let view = stores.state.view().unwrap();
        assert_eq!(view.features().unwrap().level, FeatureLevel::LATEST);
        assert_eq!(view.digest().unwrap().0, memory.digest(), "seed {seed}");
    }
}
