//! A commit position from the other side of a fork does not apply to this node's log.

use banyan_consensus::Rollbacks;
use openraft::type_config::alias::VoteOf;

use crate::{
    bare_node::{C, Node, blanks, leader_of, log_id},
    cluster::PATIENCE,
};

#[tokio::test]
async fn a_rejected_append_announces_no_commit() {
    let (node, rollbacks) = (Node::start().await, Rollbacks::default());
    node.append(blanks(2, 0..3)).await;
    let waiting = node.raft.wait(Some(PATIENCE));
    waiting.vote(leader_of(2), "it follows").await.unwrap();
    let rival = VoteOf::<C>::new_committed(2, 3);
    for (vote, counts) in [(leader_of(1), false), (rival, false), (leader_of(2), true)] {
        let mut heartbeat = blanks(2, 0..0);
        heartbeat.vote = vote;
        heartbeat.leader_commit = Some(log_id(vote.leader_id.term, 2));
        rollbacks.check_append(&node.raft, &mut heartbeat).unwrap();
        assert_eq!(heartbeat.leader_commit.is_some(), counts, "{vote}");
    }
    node.raft.shutdown().await.unwrap();
}
