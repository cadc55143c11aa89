//! A follower that begins with a snapshot ends where one ends that has applied the whole log.

use banyan_storage::Stores;
use bytes::Bytes;
use proptest::prelude::{ProptestConfig, any, proptest};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::fixture::{done, open, run};
use crate::install::{install, transfer};
use crate::workload::Workload;

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_snapshot_and_the_tail_of_the_log_are_the_whole_log(seed in any::<u64>()) {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut workload = Workload::new(seed);
        let entries: Vec<_> = (0..60)
            .map(|_| workload.entry(rng.random_range(1..6)).0)
            .collect();
        let (before, tail) = entries.split_at(rng.random_range(1..entries.len()));
        let at = before.len() as u64;

        let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let whole = open(one.path());
        run(&whole, before);
        let checkpoint = whole.state.checkpoint().wait().unwrap();
        run(&whole, tail);

        let follower = open(two.path());
        let incoming = transfer(&follower, &checkpoint);
        let installed = install(&follower, incoming).unwrap();
        assert_eq!(installed.position.index, at, "seed {seed}");
        // As consensus does: what the snapshot covers is not in the log.
        let (purged, finished) = done();
        follower
            .purge_log(at, Bytes::from_static(b"purged"), purged)
            .unwrap();
        finished.recv().unwrap().unwrap();
        run(&follower, tail);

        let of = |stores: &Stores| {
            let state = &stores.state;
            let digest = state.digest_now().unwrap();
            (digest, state.applied(), state.membership())
        };
        assert_eq!(of(&follower), of(&whole), "seed {seed}, snapshot at {at}");
    }
}

#[test]
#[ignore = "slow"]
fn more_snapshots_and_tails_are_the_whole_log() {
    (0..3).for_each(|_| a_snapshot_and_the_tail_of_the_log_are_the_whole_log());
}
