//! The simulation itself: one seed is one run, whatever ran before it and on whichever thread.

use std::collections::BTreeSet;
use std::time::Duration;

use banyan_chaos_tests::sim::{
    plan::Plan,
    run::{self, Options, Report},
    sweep::{Sweep, sweep},
};

/// Seeds that once exposed a defect in the registry or in the simulator. A seed fixes the plan of
/// its run; the exact schedule also depends on the code under test.
const REGRESSION_SEEDS: [u64; 22] = [
    61, 74, 159, 170, 202, 272, 306, 2_172, 121_131, 121_154, 200_286, 212_345, 212_716, 219_813,
    220_399, 241_034, 243_423, 251_892, 1_000_454, 2_001_570, 2_001_844, 2_001_902,
];

fn keep_every_invariant(seeds: &[u64]) {
    for &seed in seeds {
        let report = run::run(seed, Options::default());
        assert!(report.kept(), "{report}\nreplay: banyan-sim one {seed}");
    }
}

/// Together they have every kind of fault, client and ending. `make sim` runs seeds 1 to 300.
const SEEDS: [u64; 5] = [1, 3, 5, 6, 8];

#[test]
fn three_seeds_keep_every_invariant() {
    keep_every_invariant(&SEEDS[..3]);
}

#[test]
fn two_more_seeds_keep_every_invariant() {
    keep_every_invariant(&SEEDS[3..]);
}

#[test]
fn the_seeds_plan_every_kind_of_fault() {
    let kinds = |seed| Plan::of(seed, run::LENGTH).kinds;
    let planned = BTreeSet::from_iter(SEEDS.into_iter().flat_map(kinds));
    assert_eq!(planned, BTreeSet::from_iter((1..=100).flat_map(kinds)));
}

#[test]
#[ignore = "slow"]
fn further_seeds_and_the_regression_seeds_keep_every_invariant() {
    keep_every_invariant(&[2, 4, 7, 9, 10]);
    keep_every_invariant(&REGRESSION_SEEDS);
}

fn options(trace: bool) -> Options {
    Options {
        length: Duration::from_secs(8),
        trace,
        ..Options::default()
    }
}

fn same(one: &Report, other: &Report) {
    assert_eq!(one.seen.hash, other.seen.hash, "seed {}", one.seed);
    assert_eq!(one.seen.events, other.seen.events);
    assert_eq!(one.counts, other.counts);
    assert_eq!(one.messages, other.messages);
    assert_eq!(one.polls, other.polls);
    assert_eq!(one.simulated, other.simulated);
}

#[test]
fn one_seed_is_one_run_down_to_every_decision_of_the_scheduler() {
    for seed in [3, 14] {
        let first = run::run(seed, options(true));
        let again = run::run(seed, options(true));
        same(&first, &again);
        assert!(first.trace.len() > 10_000, "the run did something");
        let differs = first
            .trace
            .iter()
            .zip(&again.trace)
            .position(|(one, other)| one != other);
        assert_eq!(
            differs, None,
            "seed {seed}: the decisions differ from here on"
        );
        assert_eq!(first.trace.len(), again.trace.len());
        assert!(first.kept(), "{first}");
    }
}

#[test]
fn a_seed_in_a_sweep_is_the_same_as_alone() {
    let plan = Sweep {
        from: 20,
        count: 4,
        threads: 2,
        options: options(false),
        stop_at_first: false,
    };
    let reports = std::sync::Mutex::new(Vec::new());
    let totals = sweep(&plan, &|report| {
        reports.lock().unwrap().push(report.clone());
    });
    assert_eq!(totals.seeds, 4);
    let mut hashes = BTreeSet::new();
    for report in reports.into_inner().unwrap() {
        same(&report, &run::run(report.seed, options(false)));
        hashes.insert(report.seen.hash);
    }
    assert_eq!(hashes.len(), 4, "other seeds are other runs");
}
