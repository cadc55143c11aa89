//! Appends and commits that arrive while a snapshot is accepted but not yet installed.

use std::{collections::BTreeMap, sync::Arc};

use banyan_consensus::{LogAdapter, Member, Timing, TokioRuntime, of_checkpoint};
use banyan_storage::StateStore;
use futures::FutureExt as _;
use openraft::{
    ChangeMembers, RaftLogReader as _,
    errors::{ClientWriteError, RaftError},
    storage::RaftLogStorage as _,
};
use tokio::task::{JoinHandle, unconstrained};

use crate::{
    bare_node::{Node, blanks, config, leader_of, log_id},
    cluster::PATIENCE,
    script::{Peer, Script, until},
};

/// Sends `node` the donor's state at `index`, in term 2. Returns once the snapshot is accepted;
/// the task ends once it is installed.
async fn send_snapshot(donor: &Node, node: &Node, index: u64) -> JoinHandle<()> {
    donor.applied(index).await;
    let checkpoint = donor.stores.state.checkpoint().await.expect("a checkpoint");
    let snapshot = of_checkpoint::<TokioRuntime, StateStore>(checkpoint).expect("a snapshot");
    // Snapshots have a channel of their own. Let the node handle earlier requests first.
    node.raft.with_raft_state(|_| ()).await.expect("it runs");
    let raft = node.raft.clone();
    let installing = tokio::spawn(async move {
        let answer = raft.install_full_snapshot(leader_of(2), snapshot).await;
        answer.expect("the snapshot is installed");
    });
    node.committed(index).await;
    installing
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn entries_covered_by_a_queued_snapshot_are_not_applied() {
    let (donor, node) = (Node::start().await, Node::start().await);
    node.append(blanks(1, 0..10)).await;
    let held = node.hold().await;
    donor.commit_one_by_one(0..5).await;
    let first = send_snapshot(&donor, &node, 4).await;

    // The new leader resends entries that the node has. Each request waits for the one before it,
    // so the command queue will stop between them, with entries 5 and 6 ready to apply.
    for indexes in [5..7, 7..9] {
        let mut request = blanks(1, indexes);
        request.vote = leader_of(2);
        let answer = unconstrained(node.raft.append_entries(request)).now_or_never();
        assert!(answer.is_none(), "the request waits behind the snapshot");
    }
    donor.commit_one_by_one(5..15).await;
    let second = send_snapshot(&donor, &node, 14).await;

    drop(held);
    node.applied(14).await;
    first.await.expect("no panic");
    second.await.expect("no panic");

    let mut request = blanks(2, 15..16);
    request.prev_log_id = Some(log_id(1, 14));
    request.leader_commit = Some(log_id(2, 15));
    node.append(request).await;
    node.applied(15).await;
    node.raft.shutdown().await.expect("it stops");
    donor.raft.shutdown().await.expect("it stops");
}

/// The write must be answered even if later entries are committed during the installation.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_former_leader_answers_a_pending_write_that_a_snapshot_covers() {
    // Long enough that no lease or election timer expires.
    let config = config(Timing::millis(2_000, 100_000, 200_000));
    let peers = BTreeMap::from([1, 3].map(|id| (id, Arc::new(Peer::new()))));
    let donor = Node::start_with(3, config.clone(), Script::default()).await;
    let node = Node::start_with(2, config, Script(peers.clone())).await;
    let members: BTreeMap<u64, _> = (1..=3).map(|id| (id, Member::default())).collect();
    node.raft
        .initialize(members.clone())
        .await
        .expect("it leads");
    node.applied(1).await;

    peers.values().for_each(|peer| peer.hold());
    let (raft, change) = (node.raft.clone(), ChangeMembers::SetNodes(members));
    let write = tokio::spawn(async move { raft.change_membership(change, true).await });
    until("the write is in the log", || {
        node.stores.log.bounds().last == Some(2)
    })
    .await;

    // The next leader commits the write at the donor, and extends the former leader's log.
    let mut log = LogAdapter::<TokioRuntime>::new(node.stores.clone());
    let mut reader = log.get_log_reader().await;
    let mut request = blanks(2, 0..0);
    request.entries = reader.try_get_log_entries(0..3).await.expect("the log");
    request.leader_commit = Some(log_id(1, 2));
    donor.append(request).await;
    let mut request = blanks(2, 3..5);
    request.prev_log_id = Some(log_id(1, 2));
    node.append(request).await;

    // A heartbeat commits those later entries while the snapshot is being installed.
    let held = node.hold().await;
    let installing = send_snapshot(&donor, &node, 2).await;
    let mut heartbeat = blanks(2, 5..5);
    heartbeat.leader_commit = Some(log_id(2, 4));
    tokio::join!(node.append(heartbeat), async {
        node.committed(4).await;
        drop(held);
    });
    installing.await.expect("no panic");

    let answer = tokio::time::timeout(PATIENCE, write).await;
    let answer = answer.expect("it is answered").expect("no panic");
    assert!(
        matches!(
            answer,
            Err(RaftError::APIError(ClientWriteError::LogEntryDiscarded(_)))
        ),
        "{answer:?}"
    );
    node.append(blanks(2, 5..6)).await;
    node.applied(4).await;
    node.raft.shutdown().await.expect("it stops");
    donor.raft.shutdown().await.expect("it stops");
}
