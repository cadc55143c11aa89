//! The cluster's replicated facts about itself: each member's site, and the backup repository.
//!
//! The state machine stores them with the membership, so snapshots, digests and backups cover them.
//! Their entries need feature level 4.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_domain::NodeId;
use banyan_wire::internal_v1::{ClusterFacts, relay_request::Kind};
use futures::future::BoxFuture;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;

use crate::network::relays::relay;
use crate::state::past_from_bytes;
use crate::{Consensus, Member, ProposeError, TypeConfig, log::payload};

/// The facts as far as this node has applied them. Clones share them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Facts(Arc<Mutex<Arc<ClusterFacts>>>);

impl Facts {
    fn get(&self) -> Arc<ClusterFacts> {
        Arc::clone(&self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }

    pub(crate) fn set(&self, facts: ClusterFacts) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(facts);
    }
}

/// Applies a log entry to the stored facts.
pub(crate) fn merge(stored: &mut ClusterFacts, update: ClusterFacts) {
    for member in update.members {
        stored.members.retain(|it| it.node_id != member.node_id);
        stored.members.push(member);
    }
    stored.members.sort_by_key(|it| it.node_id);
    stored.repository = update.repository.or(stored.repository.take());
}

/// The facts that a running node has applied.
#[must_use]
pub fn facts(consensus: &Consensus) -> Arc<ClusterFacts> {
    let peers = consensus.peers();
    peers.map(|it| it.facts.get()).unwrap_or_default()
}

/// One member, without copying the others.
#[must_use]
pub fn member(consensus: &Consensus, node: NodeId) -> Option<Member> {
    consensus.member(node)
}

/// The facts in a stored membership.
///
/// # Errors
/// The membership is unreadable.
pub fn stored_facts(membership: &[u8]) -> std::io::Result<ClusterFacts> {
    Ok(past_from_bytes(membership)?.facts)
}

/// Proposes an update at the leader and waits until it is applied there. It is safe to repeat.
///
/// # Errors
/// [`ProposeError`].
pub async fn propose_facts<R: AsyncRuntime, SM: RaftStateMachine<TypeConfig<R>>>(
    consensus: &Consensus<R, SM>,
    update: ClusterFacts,
    within: Duration,
) -> Result<(), ProposeError> {
    consensus.check_leads()?;
    let proposer = consensus.proposer();
    proposer.control(payload::facts(update), within).await
}

/// Like [`propose_facts`], from any voter.
pub fn record_facts(
    consensus: &Consensus,
    update: ClusterFacts,
    within: Duration,
) -> BoxFuture<'_, Result<(), String>> {
    Box::pin(async move {
        if consensus.leads() {
            let proposed = propose_facts(consensus, update, within).await;
            return proposed.map_err(|error| error.to_string());
        }
        let leader = consensus.leader().ok_or("no leader is known")?;
        let sent = relay(consensus, &leader, Kind::Facts(update), within).await;
        sent.map(drop).map_err(|error| error.reason)
    })
}
