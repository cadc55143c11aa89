//! A snapshot comes over a log that says something else at its very position, and the node dies before that log is purged.

use std::{
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

use banyan_consensus::LogPolicy;
use banyan_storage::InstallStep;

use crate::{
    cluster::{Cluster, PATIENCE},
    fixtures,
    partitions::sever,
};

/// Whoever lacks an entry gets a snapshot.
const NOTHING_KEPT: LogPolicy = LogPolicy {
    snapshot_bytes: 1 << 30,
    snapshot_entries: 4,
    keep_bytes: 0,
    keep_entries: 0,
    lag_bytes: 0,
    lag_entries: 0,
    check_every: Duration::from_millis(100),
};

/// Whether the next installation waits.
static ARMED: AtomicBool = AtomicBool::new(false);
/// An installation has switched to the new state, and waits until consensus is gone.
static SWITCHED: AtomicBool = AtomicBool::new(false);
static GONE: AtomicBool = AtomicBool::new(false);

fn hold_when_switched(step: InstallStep) {
    if step == InstallStep::Switched && ARMED.load(Ordering::SeqCst) {
        SWITCHED.store(true, Ordering::SeqCst);
        while !GONE.load(Ordering::SeqCst) {
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_was_never_committed_gives_way_to_a_snapshot_although_its_node_dies_in_between() {
    let mut cluster = Cluster::new(3, 0, NOTHING_KEPT);
    cluster.install_observer = Some(hold_when_switched);
    cluster.start_all().await;
    cluster.propose(0..5).await;
    for id in 1..=3 {
        cluster.caught_up(id).await;
    }
    let old = cluster.leader().await;
    let others: Vec<u64> = (1..=3).filter(|id| *id != old).collect();
    let last = |id| {
        let status = cluster.consensus(id).status();
        status.last_log_index.unwrap_or_default()
    };

    // Cut off, it goes on appending until it notices.
    sever(&cluster, old, &others);
    let before = last(old);
    let left = cluster.consensus(old);
    for number in 1..=6 {
        let proposing = left.clone();
        tokio::spawn(async move {
            // Only two entries of small callers would be in flight.
            let envelopes = fixtures::envelopes(100 * number..100 * number + 20);
            let _ = proposing.propose(envelopes, Duration::from_secs(1)).await;
        });
        let appended =
            |status: &banyan_consensus::Status| status.last_log_index >= Some(before + number);
        let waiting = left.wait_for(Duration::from_secs(1), appended).await;
        if waiting.is_err() {
            break;
        }
    }
    let elected =
        |status: &banyan_consensus::Status| status.leader.is_some_and(|leader| leader.get() != old);
    for id in &others {
        let waiting = cluster.consensus(*id).wait_for(PATIENCE, elected).await;
        waiting.unwrap_or_else(|status| panic!("node {id} has no new leader: {status:?}"));
    }
    // The first entry of the new leader is its own.
    cluster.propose(10..11).await;
    let new = cluster.leader().await;
    let status = cluster.snapshot_of_everything(new).await;
    let snapshot = status.snapshot.expect("a snapshot").index;
    assert!(
        (before + 2..=last(old)).contains(&snapshot),
        "another entry stands at {snapshot} in the log of node {old}, which ends at {}",
        last(old)
    );
    // Then nothing is left that could be compared before that entry.
    let purged = |status: &banyan_consensus::Status| status.purged == status.snapshot;
    let waiting = cluster.consensus(new).wait_for(PATIENCE, purged).await;
    waiting.unwrap_or_else(|status| panic!("the log is not purged: {status:?}"));

    ARMED.store(true, Ordering::SeqCst);

    cluster.at_the_end_of(old, || GONE.store(true, Ordering::SeqCst));
    drop(left);
    sever(&cluster, old, &[]);
    let deadline = tokio::time::Instant::now() + PATIENCE;
    while !SWITCHED.load(Ordering::SeqCst) {
        assert!(
            tokio::time::Instant::now() < deadline,
            "nothing is installed"
        );
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    cluster.kill(old).await;
    cluster.start(old).await;
    let status = cluster.caught_up(old).await;
    assert!(
        status
            .applied
            .is_some_and(|applied| applied.index >= snapshot)
    );
    cluster.propose(20..25).await;
    for id in 1..=3 {
        cluster.caught_up(id).await;
    }
    cluster.assert_equal().await;
}
