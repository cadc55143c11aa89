//! No command is decided twice, however the replicated time jumps and is rewound.

use std::collections::BTreeSet;

use banyan_domain::{FeatureLevel, IdempotencyKey, Outcome, Position, Rejection, Timestamp};
use banyan_storage::{EntryKind, StateEntry, Stores, TimeChange, UpgradeStep};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::fixture::{open, run};
use crate::workload::Workload;

const UPGRADE: EntryKind = EntryKind::Upgrade(UpgradeStep {
    target: FeatureLevel::LATEST,
    records: 100,
});

fn day(number: i64) -> Timestamp {
    Timestamp(1_800_000_000_000 + number * 86_400_000)
}

fn apply(stores: &Stores, kind: EntryKind) -> Vec<Outcome> {
    let index = stores.state.applied().map_or(1, |it| it.position.index + 1);
    let position = Position { term: 1, index };
    run(stores, &[StateEntry { position, kind }])
        .remove(0)
        .outcomes
}

/// Returns a function that submits a command on day `now` with the key of day `made`.
fn submitter(stores: &Stores) -> impl Fn(i64, i64) -> &'static str {
    let mut workload = Workload::new(1);
    let template = loop {
        if let EntryKind::Commands { envelopes, .. } = workload.entry(1).0.kind {
            break envelopes;
        }
    };
    move |now, made| {
        let mut envelopes = template.clone();
        envelopes[0].key = IdempotencyKey::new(day(made), [1; 10]);
        let kind = EntryKind::Commands {
            time: day(now),
            envelopes,
            records: Vec::new(),
        };
        let outcome = apply(stores, kind).remove(0);
        match outcome.result {
            Err(Rejection::KeyExpired) => "expired",
            Err(Rejection::KeyAhead) => "ahead",
            _ if outcome.replayed => "replayed",
            _ => "decided",
        }
    }
}

fn rewind(stores: &Stores, to: i64) -> EntryKind {
    let plan = stores.state.view().unwrap().plan_rewind(day(to)).unwrap();
    EntryKind::Time(TimeChange {
        time: day(to),
        incarnation: 1,
        rewind: Some(plan),
    })
}

#[test]
fn a_jump_at_the_first_level_is_rewound_after_an_upgrade() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    let submit = submitter(&stores);
    assert_eq!(
        [submit(0, 0), submit(60, 60), submit(60, 2)],
        ["decided", "decided", "expired"]
    );
    apply(&stores, rewind(&stores, 1));
    assert_eq!(submit(1, 1), "expired", "the first level has no rewinds");

    apply(&stores, UPGRADE);
    let outdated = rewind(&stores, 1);
    submit(61, 61);
    apply(&stores, outdated);
    assert_eq!(submit(1, 1), "expired", "the time moved after the plan");

    apply(&stores, rewind(&stores, 1));
    let answers = [0, 1, 1, 59, 60].map(|made| submit(1, made));
    assert_eq!(
        answers,
        ["expired", "decided", "replayed", "ahead", "replayed"]
    );
    let report = stores.state.view().unwrap().examine(1, |_| true).unwrap();
    assert!(report.breaches.is_empty(), "{:?}", report.breaches);
}

#[test]
fn random_jumps_and_rewinds_never_decide_a_key_twice() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    let (submit, mut rng) = (submitter(&stores), ChaCha8Rng::seed_from_u64(7));
    apply(&stores, UPGRADE);
    let (mut now, mut decided) = (0, BTreeSet::new());
    for _ in 0..150 {
        let step = rng.random_range(-8..12) * 5;
        now += step;
        if step < 0 {
            apply(&stores, rewind(&stores, now));
        }
        for made in [now, now - 5, now - 15, now - 30] {
            assert!(
                submit(now, made) != "decided" || decided.insert(made),
                "day {made}"
            );
        }
    }
    assert!(decided.len() > 50, "{}", decided.len());
}
