//! The cluster's replicated facts about itself: each member's site, the backup repository, what
//! is revoked, and the drill lock and results.
//!
//! The state machine stores them with the membership, so snapshots, digests and backups cover them.
//! Their entries need feature level 4, and level 5 for revocations and drills.

use std::sync::Arc;
use std::time::Duration;

use banyan_wire::internal_v1::{ClusterFacts, relay_request::Kind};
use futures::future::BoxFuture;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;

use crate::network::Reloadable;
use crate::state::past_from_bytes;
use crate::{Consensus, ProposeError, TypeConfig, log::payload};

/// The facts as far as this node has applied them. Clones share them.
pub(crate) type Facts = Reloadable<ClusterFacts>;

/// Applies a log entry to the stored facts.
pub(crate) fn merge(stored: &mut ClusterFacts, update: ClusterFacts) {
    for member in update.members {
        stored.members.retain(|it| it.node_id != member.node_id);
        stored.members.push(member);
    }
    stored.members.sort_by_key(|it| it.node_id);
    stored.repository = update.repository.or(stored.repository.take());
    if let Some(revoked) = &update.revoked {
        stored.revoked.get_or_insert_default().add(revoked);
    }
    if let Some(step) = update.drill_step {
        stored.drills.get_or_insert_default().apply(*step);
    }
}

impl Consensus {
    /// The facts that a running node has applied.
    #[must_use]
    pub fn facts(&self) -> Arc<ClusterFacts> {
        let peers = self.peers();
        peers.map(|it| it.facts.current()).unwrap_or_default()
    }

    /// Resolves when a running node has applied facts other than `seen`.
    pub fn facts_change(&self, seen: Arc<ClusterFacts>) -> BoxFuture<'static, ()> {
        let differ = move |facts: &ClusterFacts| !std::ptr::eq(facts, Arc::as_ptr(&seen));
        match self.peers() {
            Some(peers) => Box::pin(peers.facts.clone().until(differ)),
            None => Box::pin(std::future::pending()),
        }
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
            self.propose_at_leader(Kind::Facts(update), within).await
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn facts_without_revocations_are_stored_as_at_level_4() {
        let mut stored = ClusterFacts::default();
        merge(&mut stored, ClusterFacts::default());
        let json = serde_json::to_string(&stored).unwrap();
        assert_eq!(json, r#"{"members":[],"repository":null}"#);
    }
}
