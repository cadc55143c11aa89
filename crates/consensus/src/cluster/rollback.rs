//! Detects a node whose history no longer fits the cluster's.
//!
//! A heartbeat names the last entry that its receiver acknowledged. A conflict there proves to both
//! sides that the receiver was rolled back. It may have lost votes and access records too, so it
//! must not catch up and carry on.
//!
//! If no leader notices a rollback, a majority can forget a committed entry. The nodes that applied
//! the entry then diverge. Raft assumes that committed entries match and would accept the new
//! leader's log, so appends are checked before they reach it.

use std::collections::BTreeMap;

use banyan_domain::{NodeId, Position};
use banyan_seeded_bugs::{SeededBug, planted};
use openraft::{
    Raft, async_runtime::watch::WatchReceiver as _, raft::AppendEntriesRequest,
    storage::RaftStateMachine,
};
use openraft_rt::AsyncRuntime;
use tokio::sync::watch;
use tonic::Status;

use crate::{
    cluster::log_hashes::LogHashes,
    consensus::Consensus,
    network::final_refusal::FinalRefusal,
    types::{TypeConfig, position},
};

/// Why a node must stop permanently.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    RolledBack,
    Diverged,
}

impl Loss {
    /// What a `DATA_LOSS` refusal reports.
    pub(crate) fn of_refusal(refusal: &Status) -> Self {
        match FinalRefusal::of(refusal) {
            Some(FinalRefusal::Diverged) => Self::Diverged,
            _ => Self::RolledBack,
        }
    }
}

/// The losses that this node has detected.
#[derive(Debug, Default)]
pub struct Rollbacks {
    own: watch::Sender<Option<Loss>>,
    members: watch::Sender<BTreeMap<u64, Loss>>,
    /// The term and id of the latest [rival](is_rival) that sent an append.
    pub(crate) rival: watch::Sender<Option<(u64, u64)>>,
    /// What the log check compares.
    pub hashes: LogHashes,
}

impl Rollbacks {
    /// Checks an append before Raft sees it.
    ///
    /// # Errors
    /// This node must stop, for example because the append contradicts its committed entries.
    pub fn check_append<R, SM>(
        &self,
        raft: &Raft<TypeConfig<R>, SM>,
        request: &mut AppendEntriesRequest<TypeConfig<R>>,
    ) -> Result<(), Status>
    where
        R: AsyncRuntime,
        SM: RaftStateMachine<TypeConfig<R>>,
    {
        let (sender, from_rival) = (request.vote.leader_id, is_rival(raft, request));
        if from_rival {
            self.rival
                .send_replace(Some((sender.term, sender.voted_for)));
        } else if contradicts(raft, request) {
            self.set_own(Loss::Diverged);
        }
        // openraft takes the commit position even from an append that it rejects. After a
        // rollback, that position belongs to another log.
        let term = raft.server_metrics().borrow_watched().vote.leader_id.term;
        if from_rival || sender.term < term {
            request.leader_commit = None;
        }
        self.admit()
    }

    /// Whether this node must stop permanently.
    #[must_use]
    pub fn must_stop(&self) -> bool {
        self.own.borrow().is_some()
    }

    pub(crate) fn set_own(&self, loss: Loss) {
        if loss == Loss::Diverged && planted(SeededBug::DivergenceIgnored) {
            return;
        }
        self.own.send_modify(|own| *own = own.or(Some(loss)));
    }

    /// Refuses a peer's request once this node has a loss.
    pub(crate) fn admit(&self) -> Result<(), Status> {
        match *self.own.borrow() {
            None => Ok(()),
            Some(Loss::RolledBack) => Err(FinalRefusal::RolledBack.into()),
            Some(Loss::Diverged) => Err(FinalRefusal::Diverged.into()),
        }
    }

    pub(crate) fn has_member(&self, node: u64) -> bool {
        self.members.borrow().contains_key(&node)
    }

    pub(crate) fn set_member(&self, node: u64, loss: Option<Loss>) {
        self.members.send_if_modified(|nodes| {
            let before = match loss {
                Some(loss) => nodes.insert(node, loss),
                None => nodes.remove(&node),
            };
            before != loss
        });
    }
}

/// Whether the sender is a second leader of this node's term, elected by a voter that forgot its
/// vote. Raft ignores it. Its append does not show which of the two has the majority now.
fn is_rival<R, SM>(
    raft: &Raft<TypeConfig<R>, SM>,
    request: &AppendEntriesRequest<TypeConfig<R>>,
) -> bool
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    let (own, theirs) = (
        raft.server_metrics().borrow_watched().vote,
        request.vote.leader_id,
    );
    own.committed
        && own.leader_id.term == theirs.term
        && own.leader_id.voted_for != theirs.voted_for
}

/// Whether a current leader's append shows that its log lacks this node's committed entry.
fn contradicts<R, SM>(
    raft: &Raft<TypeConfig<R>, SM>,
    request: &AppendEntriesRequest<TypeConfig<R>>,
) -> bool
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    // Read together: only a leader of this term or a later one must have the entry.
    let (term, committed) = {
        let metrics = raft.metrics();
        let metrics = metrics.borrow_watched();
        (metrics.current_term, metrics.local_committed)
    };
    let Some(committed) = committed.filter(|_| request.vote.leader_id.term >= term) else {
        return false;
    };
    let entries = request.entries.iter().map(|entry| &entry.log_id);
    let mut named = entries
        .chain(&request.prev_log_id)
        .chain(&request.leader_commit);
    named.any(|theirs| !in_one_log(position(&committed), position(theirs)))
        && !is_rival(raft, request)
}

/// Whether this node has heard of a committed entry that its log lacks. Only rolled-back voters
/// could elect it. It would then announce that commit for its own log, and stop sound followers.
pub fn lacks_committed_entry<R, SM>(raft: &Raft<TypeConfig<R>, SM>) -> bool
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    let metrics = raft.data_metrics();
    let metrics = metrics.borrow_watched();
    metrics.cluster_committed > metrics.last_log
}

/// Terms never decrease along a log.
fn in_one_log(one: Position, other: Position) -> bool {
    (one.index > other.index || one.term <= other.term)
        && (one.index < other.index || one.term >= other.term)
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Resolves when this node turns out to be rolled back. It must then stop permanently.
    pub async fn rolled_back(&self) {
        self.lost(Loss::RolledBack).await;
    }

    /// Resolves when this node turns out to have applied entries that the leader's log contradicts.
    /// It must then stop permanently.
    pub async fn diverged(&self) {
        self.lost(Loss::Diverged).await;
    }

    /// Whether this node knows that `node`, itself or a member that it has led, is rolled back or
    /// has diverged.
    #[must_use]
    pub fn is_rolled_back(&self, node: NodeId) -> bool {
        self.loss_of(node).is_some()
    }

    /// Whether this node knows that `node` has diverged.
    #[must_use]
    pub fn has_diverged(&self, node: NodeId) -> bool {
        self.loss_of(node) == Some(Loss::Diverged)
    }

    fn loss_of(&self, node: NodeId) -> Option<Loss> {
        let known = self.peers()?.network().rollbacks();
        if node.get() == *self.raft().node_id() {
            return *known.own.borrow();
        }
        known.members.borrow().get(&node.get()).copied()
    }

    async fn lost(&self, loss: Loss) {
        let Some(peers) = self.peers() else {
            return std::future::pending().await;
        };
        let mut own = peers.network().rollbacks().own.subscribe();
        // The sender lives as long as `self`.
        let _ = own.wait_for(|own| *own == Some(loss)).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_entries_share_a_log_only_if_their_terms_follow_their_indexes() {
        let at = |term, index| Position { term, index };
        for (other, expected) in [
            (at(3, 10), true),
            (at(2, 9), true),
            (at(4, 11), true),
            (at(4, 10), false),
            (at(2, 10), false),
            (at(4, 9), false),
            (at(2, 11), false),
        ] {
            assert_eq!(in_one_log(at(3, 10), other), expected, "{other}");
        }
    }
}
