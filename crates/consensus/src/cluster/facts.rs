//! The cluster's replicated facts about itself: each member's site, and the backup repository.
//!
//! The state machine stores them with the membership, so snapshots, digests and backups cover them.
//! Their entries need feature level 4.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use banyan_wire::internal_v1::{ClusterFacts, relay_request::Kind};
use futures::future::BoxFuture;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;

use crate::state::past_from_bytes;
use crate::{Consensus, ProposeError, TypeConfig, log::payload};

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

impl Consensus {
    /// The facts that a running node has applied.
    #[must_use]
    pub fn facts(&self) -> Arc<ClusterFacts> {
        let peers = self.peers();
        peers.map(|it| it.facts.get()).unwrap_or_default()
    }

    /// Like [`Self::propose_facts`], from any voter.
    pub fn record_facts(
        &self,
        update: ClusterFacts,
        within: Duration,
    ) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            if self.leads() {
                let proposed = self.propose_facts(update, within).await;
                return proposed.map_err(|error| error.to_string());
            }
            let leader = self.leader().ok_or("no leader is known")?;
            let sent = self.relay(&leader, Kind::Facts(update), within).await;
            sent.map(drop).map_err(|error| error.reason)
        })
    }
}

/// The facts in a stored membership.
///
/// # Errors
/// The membership is unreadable.
pub fn stored_facts(membership: &[u8]) -> std::io::Result<ClusterFacts> {
    Ok(past_from_bytes(membership)?.facts)
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Proposes an update at the leader and waits until it is applied there. It is safe to repeat.
    ///
    /// # Errors
    /// [`ProposeError`].
    pub async fn propose_facts(
        &self,
        update: ClusterFacts,
        within: Duration,
    ) -> Result<(), ProposeError> {
        self.check_leads()?;
        let proposer = self.proposer();
        proposer.control(payload::facts(update), within).await
    }
}
