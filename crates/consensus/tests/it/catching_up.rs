//! A node whose state has fallen behind its log applies what waits together, and so catches up.

use std::collections::BTreeMap;

use banyan_consensus::Member;
use futures::FutureExt as _;
use openraft::ChangeMembers;
use tokio::sync::oneshot;

use crate::bare_node::Node;

/// A group costs about as much with one small entry as with ten. One by one, a node that takes a little longer for a group than its leader does
/// between two commits falls behind without end.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn commits_that_wait_are_applied_together() {
    let node = Node::start().await;
    let held = node.hold().await;
    node.commit_one_by_one(0..200).await;
    drop(held);
    node.applied(199).await;

    let groups = node.stores.metrics().state.groups;
    assert!(groups <= 20, "200 entries took {groups} groups");
    node.raft.shutdown().await.expect("it stops");
}

/// Snapshots are taken and installed through the same queue.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_waits_between_two_commits_keeps_its_place() {
    let node = Node::start().await;
    let held = node.hold().await;
    node.commit_one_by_one(0..10).await;
    let (state, (tell, told)) = (node.stores.state.clone(), oneshot::channel());
    let asked = node.raft.external_state_machine_request(move |_| {
        let _ = tell.send(state.applied().map(|applied| applied.position.index));
        std::future::ready(()).boxed()
    });
    asked.await.expect("it runs");
    node.commit_one_by_one(10..20).await;
    drop(held);
    node.applied(19).await;

    assert_eq!(told.await.expect("it was not dropped"), Some(9));
    node.raft.shutdown().await.expect("it stops");
}

/// Nobody waits for the first entries of a leader, and they may still be queued when a caller's entry is committed.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_caller_behind_commits_that_wait_gets_its_answer() {
    let node = Node::start().await;
    let held = node.hold().await;
    let alone = BTreeMap::from([(2, Member::default())]);
    node.raft.initialize(alone.clone()).await.expect("it leads");
    node.committed(1).await;
    let change = ChangeMembers::SetNodes(alone);
    let (answer, ()) = tokio::join!(node.raft.change_membership(change, true), async {
        node.committed(2).await;
        drop(held);
    });

    assert_eq!(answer.expect("it is answered").log_id.index, 2);
    node.raft.shutdown().await.expect("it stops");
}
