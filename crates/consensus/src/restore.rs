//! Replays archived entries, and makes the result the first state of a cluster (ADR 0063).

use std::collections::{BTreeMap, BTreeSet};
use std::io;

use banyan_domain::{NodeId, Position};
use banyan_storage::{LogRecord, StateStore, Stores};
use banyan_wire::internal_v1::ClusterFacts;
use openraft::EntryPayload;
use openraft::storage::RaftStateMachine as _;

use crate::cluster::facts;
use crate::loading::{LoadError, begin_at};
use crate::state::{membership_from_bytes, past_from_bytes};
use crate::types::Membership;
use crate::{Member, StateMachine, TokioRuntime, log::payload};

/// A cluster's members, followed through its log without building its state.
#[derive(Debug, Default)]
pub struct Roster {
    /// Here [`Member::voter`] says whether a member votes.
    pub members: BTreeMap<NodeId, Member>,
    /// The nodes that were removed.
    pub retired: BTreeSet<NodeId>,
    /// What the cluster has recorded about itself.
    pub facts: ClusterFacts,
}

impl Roster {
    /// Starts from a stored membership.
    ///
    /// # Errors
    /// The membership is unreadable.
    pub fn of(membership: &[u8]) -> io::Result<Self> {
        let past = past_from_bytes(membership)?;
        let mut roster = Self {
            members: BTreeMap::new(),
            retired: past.retired.into_iter().map(NodeId).collect(),
            facts: past.facts,
        };
        roster.set(membership_from_bytes(membership)?.membership());
        Ok(roster)
    }

    /// Applies the next entry of the log.
    ///
    /// # Errors
    /// The entry changes the members or the facts, and is unreadable.
    pub fn apply(&mut self, LogRecord { index, term, bytes }: LogRecord) -> io::Result<()> {
        let is_facts = payload::kind(&bytes) == "cluster facts";
        match payload::entry_from_bytes(term, index, bytes)?.payload {
            EntryPayload::Membership(membership) => self.set(&membership),
            EntryPayload::Normal(entry) if is_facts => {
                if let payload::Content::Facts(update) = payload::decode(index, &entry)? {
                    facts::merge(&mut self.facts, update);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn set(&mut self, membership: &Membership) {
        // Of a joint membership, the voters that it leads to.
        let voters = membership.get_joint_config().last();
        let members = membership.nodes().map(|(id, member)| {
            let voter = voters.is_some_and(|it| it.contains(id));
            (
                NodeId(*id),
                Member {
                    voter,
                    ..member.clone()
                },
            )
        });
        let before = std::mem::replace(&mut self.members, members.collect());
        let gone = before
            .into_keys()
            .filter(|it| !self.members.contains_key(it));
        self.retired.extend(gone);
    }
}

/// Applies committed entries as a running node does.
///
/// # Errors
/// An entry is out of order or unreadable, or the store fails.
pub async fn replay(state: &StateStore, records: Vec<LogRecord>) -> io::Result<()> {
    let mut machine = StateMachine::<TokioRuntime>::new(state.clone());
    machine.applied_state().await?;
    let entries = records.into_iter().map(|LogRecord { index, term, bytes }| {
        Ok((payload::entry_from_bytes(term, index, bytes)?, None))
    });
    machine.apply(futures::stream::iter(entries)).await
}

/// Identifies a log entry by its term and content, equally on every node and release.
#[must_use]
pub fn hash_of(LogRecord { index, term, bytes }: &LogRecord) -> [u8; 32] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&term.to_be_bytes());
    // Each node encodes memberships itself, so their bytes may differ.
    if let Ok(entry) = payload::entry_from_bytes(*term, *index, bytes.clone())
        && matches!(entry.payload, EntryPayload::Normal(_))
    {
        hasher.update(bytes);
    }
    hasher.finalize().into()
}

/// The incarnation in a stored membership.
///
/// # Errors
/// The membership is unreadable.
pub fn incarnation_of(membership: &[u8]) -> io::Result<u64> {
    Ok(past_from_bytes(membership)?.incarnation)
}

/// Replaces the membership and the incarnation, durably. As after an offline import, only this
/// node can be elected, and the others receive a snapshot. The members lose their recorded sites,
/// except for those in `known`.
///
/// # Errors
/// [`LoadError`].
pub async fn begin(
    stores: &Stores,
    node: NodeId,
    members: &BTreeMap<NodeId, Member>,
    known: ClusterFacts,
    incarnation: u64,
) -> Result<Position, LoadError> {
    let state = &stores.state;
    let mut past = past_from_bytes(&state.membership().unwrap_or_default())?;
    past.incarnation = incarnation;
    // The restored cluster may have other sites and another repository. Its leader records them.
    let is_reused = |id| members.contains_key(&NodeId(id));
    past.facts.members.retain(|it| !is_reused(it.node_id));
    facts::merge(&mut past.facts, known);
    past.facts.repository = None;
    // A drill that ran when the backup was taken does not run on the restored cluster.
    if let Some(drills) = &mut past.facts.drills {
        drills.lock = None;
    }
    past.retired
        .retain(|id| !members.contains_key(&NodeId(*id)));
    let last = state.applied().map(|it| it.position).unwrap_or_default();
    let position = Position {
        term: last.term + 1,
        index: last.index + 1,
    };
    begin_at(stores, state, node, members, position, &past).await
}
