//! Leader transfer.
//!
//! The leader checks the target, holds new proposals, waits until the target has the whole log, and
//! asks it to start an election. If the target has not taken over after twice the longest election
//! timeout, the leader releases the proposals and keeps its term (Ongaro's thesis, section 3.10).
//!
//! openraft's own transfer is not used, because it cannot be cancelled: it stops heartbeats, and a
//! failed one ends in an election. The leader may keep sending heartbeats during a transfer only
//! because no read relies on a lease.

use std::time::Duration;

use banyan_domain::NodeId;
use openraft::{
    async_runtime::watch::WatchReceiver as _, raft::TransferLeaderRequest,
    storage::RaftStateMachine,
};
use openraft_rt::{AsyncRuntime, Instant as _, Select2};

use crate::{
    cluster::member::Member,
    cluster::status::{Role, Status},
    consensus::Consensus,
    settings::Timing,
    types::TypeConfig,
    writes::proposer::ENTRIES_IN_FLIGHT_MAX,
};

/// A target that lacks more entries than twice what can be under way is behind for another reason than the network's.
pub(crate) const LAG_MAX: u64 = 2 * ENTRIES_IN_FLIGHT_MAX as u64;

/// Why leadership was not transferred.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TransferError {
    /// Another node leads; ask it.
    #[error("this node is not the leader")]
    NotLeader {
        /// The leader, as far as it is known.
        leader: Option<Member>,
    },
    /// The target does not vote.
    #[error("node {0} is not a voter")]
    NotAVoter(NodeId),
    /// The target does not answer heartbeats as they are sent. Nothing was begun.
    #[error("node {0} does not answer heartbeats")]
    Silent(NodeId),
    /// The target's log is too far behind. Nothing was begun.
    #[error("node {node} is {entries} log entries behind, maximum {LAG_MAX}")]
    Behind {
        /// The target.
        node: NodeId,
        /// How many entries it lacks.
        entries: u64,
    },
    /// The set of voters is being changed. Nothing was begun.
    #[error("the membership is being changed")]
    Joint,
    /// A transfer is under way already.
    #[error("another leader transfer is in progress")]
    UnderWay,
    /// The target did not take over in time, so the transfer was undone: this node leads on.
    #[error("node {0} did not take over in time; the transfer was undone")]
    Undone(NodeId),
    /// Another node than the target was elected.
    #[error("node {elected} was elected instead of node {wanted}")]
    Elsewhere {
        /// The target.
        wanted: NodeId,
        /// Who leads.
        elected: NodeId,
    },
    /// This node has stopped.
    #[error("this node has stopped")]
    Stopped,
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Hands leadership to another voter and waits until it leads, at most `within` and at most twice the longest election wait. Proposals that
    /// arrive meanwhile wait, and are then refused with a hint to the new leader, or go on here if the transfer is undone (Ongaro 2014, section 3.10;
    /// `docs/internals/consensus.md#leader-transfer`).
    ///
    /// # Errors
    /// See [`TransferError`].
    pub async fn transfer_leader(&self, to: NodeId, within: Duration) -> Result<(), TransferError> {
        let deadline = R::Instant::now() + within.min(self.timing().election_max * 2);
        self.fit(to).await?;
        if to == self.status().node {
            return Ok(());
        }
        // Proposals must stay held if the caller goes away, or the target would lose its election.
        let leader = self.clone();
        let moving = R::spawn(async move { leader.move_to(to, deadline).await });
        moving.await.unwrap_or(Err(TransferError::Stopped))
    }

    async fn move_to(&self, to: NodeId, deadline: R::Instant) -> Result<(), TransferError> {
        let _held = self.proposer().hold().ok_or(TransferError::UnderWay)?;
        let timing = self.timing();
        // An entry that has passed the hold may not be in the log yet. If it were appended after the
        // check below, the target would lose its election.
        let _ = R::timeout(timing.election_min, self.proposer().drained()).await;
        // The target must have the whole log. Its response may be late on a busy machine.
        let caught_up = |status: &Status| {
            let silent = check_target(status, to, timing) == Err(TransferError::Silent(to));
            status.role != Role::Leader || lag(status, to) == 0 && !silent
        };
        let status = match self.wait_for(timing.election_min, caught_up).await {
            Ok(status) => status,
            Err(status) if lag(&status, to) == 0 => *status,
            Err(status) => {
                let entries = lag(&status, to);
                return Err(TransferError::Behind { node: to, entries });
            }
        };
        check_target(&status, to, timing)?;
        let target = status.members[&to].member.clone();
        self.hand_over(to, target, deadline).await
    }

    /// Waits a moment for a target that answers and is hardly behind: one heartbeat or entry may be under way.
    async fn fit(&self, to: NodeId) -> Result<(), TransferError> {
        let timing = self.timing();
        let decided = |status: &Status| {
            !matches!(
                check_target(status, to, timing),
                Err(TransferError::Silent(_) | TransferError::Behind { .. })
            )
        };
        match self.wait_for(timing.election_min, decided).await {
            Ok(status) => check_target(&status, to, timing),
            Err(status) => check_target(&status, to, timing),
        }
    }

    async fn hand_over(
        &self,
        to: NodeId,
        target: Member,
        mut deadline: R::Instant,
    ) -> Result<(), TransferError> {
        let request = {
            let metrics = self.raft().metrics();
            let metrics = metrics.borrow_watched();
            // Only a leader has replication metrics, so the vote is this node's own.
            let matched = metrics
                .replication
                .as_ref()
                .and_then(|it| it.get(&to.get()));
            matched.map(|last| TransferLeaderRequest::new(metrics.vote, to.get(), *last))
        };
        if let Some(request) = request {
            let within = deadline.saturating_duration_since(R::Instant::now());
            let sent = self.transfers().send(target, request, within);
            let ended = Box::pin(self.taken_over(to, deadline));
            match R::select2(ended, sent).await {
                Select2::First(Some(result)) => return result,
                Select2::Second(Ok(Err(refusal))) => {
                    tracing::info!(target = to.get(), %refusal, "leader transfer was refused");
                    deadline = R::Instant::now();
                }
                // A request that got no reply may still have arrived.
                Select2::First(None) | Select2::Second(_) => {}
            }
        }
        let undone = Err(TransferError::Undone(to));
        self.taken_over(to, deadline).await.unwrap_or(undone)
    }

    /// How the transfer ended; none if it has not when the time is over.
    async fn taken_over(
        &self,
        to: NodeId,
        deadline: R::Instant,
    ) -> Option<Result<(), TransferError>> {
        let own = *self.raft().node_id();
        let mut metrics = self.raft().metrics();
        loop {
            {
                let metrics = metrics.borrow_watched();
                if metrics.running_state.is_err() {
                    return Some(Err(TransferError::Stopped));
                }
                match metrics.current_leader {
                    Some(leader) if leader == to.get() => return Some(Ok(())),
                    Some(leader) if leader != own => {
                        return Some(Err(TransferError::Elsewhere {
                            wanted: to,
                            elected: NodeId(leader),
                        }));
                    }
                    _ => {}
                }
            }
            match R::timeout_at(deadline, Box::pin(metrics.changed())).await {
                Ok(Ok(())) => {}
                Ok(Err(_closed)) => return Some(Err(TransferError::Stopped)),
                Err(_elapsed) => return None,
            }
        }
    }
}

/// Entries of this leader's log that a node is not known to hold.
pub(crate) fn lag(status: &Status, to: NodeId) -> u64 {
    let matched = status.members.get(&to).and_then(|target| target.matched);
    status
        .last_log_index
        .unwrap_or(0)
        .saturating_sub(matched.unwrap_or(0))
}

pub(crate) fn check_target(
    status: &Status,
    to: NodeId,
    timing: Timing,
) -> Result<(), TransferError> {
    if status.role == Role::Stopped {
        return Err(TransferError::Stopped);
    }
    if status.role != Role::Leader {
        return Err(TransferError::NotLeader {
            leader: status.leader_member().cloned(),
        });
    }
    if status.joint() {
        return Err(TransferError::Joint);
    }
    let Some(target) = status.members.get(&to).filter(|target| target.votes) else {
        return Err(TransferError::NotAVoter(to));
    };
    if to == status.node {
        return Ok(());
    }
    // Answers are counted from when the request left, and the next one may be under way.
    if target
        .acked
        .is_none_or(|acked| acked > timing.heartbeat * 2)
    {
        return Err(TransferError::Silent(to));
    }
    let entries = lag(status, to);
    if entries > LAG_MAX {
        return Err(TransferError::Behind { node: to, entries });
    }
    Ok(())
}
