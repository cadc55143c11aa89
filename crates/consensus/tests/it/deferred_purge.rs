//! A purge that a leader had to defer happens after its leadership ends.

use std::time::Duration;

use banyan_consensus::{LogFloor, LogPolicy, Timing};
use openraft::{async_runtime::watch::WatchReceiver as _, type_config::alias::VoteOf};

use crate::{
    bare_node::{C, blanks, log_id},
    cluster::PATIENCE,
    fixtures,
    script::{self, until},
};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_former_leader_purges_the_entries_that_it_was_sending() {
    const ENTRIES: u64 = 20;
    let directory = tempfile::tempdir().expect("a directory");
    let (peers, floor) = (script::peers(), LogFloor::default());
    // Long enough that no lease or election timer expires.
    let timing = Timing::millis(2_000, 100_000, 200_000);
    let (node, _stores) = script::start_adjusted(directory.path(), &peers, timing, |parts| {
        parts.log_floor = floor.clone();
        parts.log_policy = LogPolicy {
            snapshot_entries: ENTRIES,
            keep_entries: 0,
            lag_entries: 0,
            check_every: Duration::from_millis(10),
            ..LogPolicy::default()
        };
    })
    .await;
    let formed = node.bootstrap(&script::members(), PATIENCE).await;
    formed.expect("it leads");
    peers[&3].hold();
    for number in 0..ENTRIES {
        let proposed = node.propose(fixtures::envelopes(number..number + 1), PATIENCE);
        proposed.await.expect("node 2 answers");
    }
    until("a purge is requested", || floor.is_above(None)).await;
    let metrics = || node.raft().metrics().borrow_watched().clone();
    let leading = metrics();
    assert_eq!(
        leading.purged, None,
        "the entries are on their way to node 3"
    );

    // The next leader commits only its blank entry, which is too little for another snapshot.
    let last = leading.last_applied.expect("entries were applied");
    let (term, index) = (leading.current_term + 1, last.index + 1);
    let mut append = blanks(term, index..index + 1);
    append.vote = VoteOf::<C>::new_committed(term, 2);
    append.prev_log_id = Some(last);
    append.leader_commit = Some(log_id(term, index));
    let answer = node.raft().append_entries(append).await;
    answer.expect("it runs").expect("it follows");

    until("the log is purged", || metrics().purged >= leading.snapshot).await;
    node.shutdown(None).await;
}
