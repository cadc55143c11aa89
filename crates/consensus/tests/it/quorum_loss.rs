//! A leader that has lost its quorum must let its lease expire on the voters it still reaches.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use banyan_consensus::{Member, Timing};
use openraft::{EntryPayload, Membership};

use crate::{
    bare_node::{Node, blanks, config},
    script::{Peer, Script, until},
};

/// Of five voters the leader reaches only one, the bridge, which has a long backlog. The others
/// may need its vote, and it refuses to vote while appends keep renewing the lease.
///
/// The runtime has one thread, so a busy machine cannot delay the leader while the link runs on.
#[tokio::test]
async fn replication_pauses_long_enough_for_a_lagging_voter_to_vote() {
    const BACKLOG: u64 = 150;
    let mut config = config(Timing::PROMPT);
    // Stands in for entries so large that each fills a request.
    config.max_payload_entries = 1;
    let lease = Duration::from_millis(config.election_timeout_max);

    // Catching up takes at least ten leases.
    let bridge = Arc::new(Peer::lagging(lease / 15));
    let mut peers = BTreeMap::from([(1, Arc::clone(&bridge))]);
    for id in 3..=5 {
        // These grant their votes and then answer nothing.
        let peer = Peer::new();
        peer.hold();
        peers.insert(id, Arc::new(peer));
    }
    let node = Node::start_with(2, config, Script(peers)).await;
    let members: BTreeMap<u64, _> = (1..=5).map(|id| (id, Member::default())).collect();
    let membership = Membership::new(vec![(1..=5).collect()], members).expect("five voters");
    let mut log = blanks(1, 0..BACKLOG);
    log.entries[0].payload = EntryPayload::Membership(membership);
    node.append(log).await;

    // The node elects itself. The whole backlog arrives only if replication resumes after a pause.
    until("the bridge has caught up", || bridge.log_len() >= BACKLOG).await;
    let silence = bridge.longest_silence();
    assert!(
        silence > lease,
        "the lease of {lease:?} never expired: the longest silence was {silence:?}"
    );
    node.raft.shutdown().await.expect("it stops");
}
