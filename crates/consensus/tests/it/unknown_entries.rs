//! A node stops at an entry that it cannot read, because skipping it would diverge.

use banyan_consensus::Payload;
use openraft::EntryPayload;

use crate::bare_node::{Node, blanks, log_id};
use crate::cluster::PATIENCE;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_stops_at_an_entry_of_an_unknown_kind() {
    let node = Node::start().await;
    node.commit_one_by_one(0..2).await;
    node.applied(1).await;
    let before = node.stores.state.applied();

    // An empty message in the reserved field 4 of `LogPayload`.
    let unknown = Payload::new(vec![0x22, 0].into());
    let mut request = blanks(1, 2..3);
    request.entries[0].payload = EntryPayload::Normal(unknown);
    request.leader_commit = Some(log_id(1, 2));
    // The node may stop before it answers.
    let _answer = node.raft.append_entries(request).await;

    let waiting = node.raft.wait(Some(PATIENCE));
    let stopped = waiting.metrics(|metrics| metrics.running_state.is_err(), "stopped");
    let state = stopped.await.expect("it stops").running_state;
    let told = state.expect_err("it has failed").to_string();
    assert!(told.contains("does not know"), "{told}");
    assert_eq!(node.stores.state.applied(), before);
}
