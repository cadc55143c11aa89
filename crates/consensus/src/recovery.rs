//! A cluster that has lost the majority of its voters for good, begun anew by one that is left.
//!
//! Raft has no way out of that: nobody can be elected, and no membership can be changed. What is left is to break its rule once, by hand and with open
//! eyes, as etcd (`--force-new-cluster`), Consul (`peers.json`) and CockroachDB (`debug recover`) do: one voter takes all of its log for what
//! the cluster had decided, and goes on as the only voter. What the lost voters had acknowledged and this one never got is lost.
//!
//! The node does not run meanwhile. All that is written is one entry at the end of its log, a membership in which it votes alone, and a vote for
//! itself in the term of that entry. Everything after it is Raft again: the node elects itself, and the others follow a log that only goes on. That
//! the entry skips the joint membership is how every node knows, when it applies it, that a new incarnation of the cluster has begun
//! ([`Incarnation`](crate::Incarnation)), and that whoever is not in it was taken out for good ([`Retired`](crate::Retired)).
//!
//! No voter that is left has a shorter log than it should: the one to choose is that with the greatest last term, and of several the greatest
//! last index (Ongaro 2014, section 3.6.1: such a log holds every committed entry that any of them holds).

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
};

use banyan_domain::{NodeId, Position};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_storage::LogRecord;
use openraft::EntryPayload;
use prost::Message as _;

use crate::{
    cluster::member::Member,
    log::payload,
    log::{LogDisk, waiter},
    network::messages::{ballot_from_wire, ballot_to_wire, log_id_from_wire},
    state::{StateDisk, membership_from_bytes, past_from_bytes},
    types::{Body, Membership, Vote},
};

/// Bytes of log that are read at a time.
const READ_BYTES: usize = 1 << 20;

/// What a node that does not run holds of its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Remains {
    /// The end of its log.
    pub last: Position,
    /// The highest term that it knows of.
    pub term: u64,
    /// What it has applied.
    pub applied: Option<Position>,
    /// The newest membership in its log.
    pub members: BTreeMap<NodeId, Member>,
    /// The voters: one set, or two where the membership is joint.
    pub voter_sets: Vec<BTreeSet<NodeId>>,
    /// As far as it has applied.
    pub incarnation: u64,
}

/// Why a cluster is not begun anew. Nothing was changed, except after [`RecoveryError::Disk`].
#[derive(Debug, thiserror::Error)]
pub enum RecoveryError {
    /// The data directory was formed and never became part of a cluster.
    #[error("this node is not part of a formed cluster")]
    NotFormed,
    /// Only a voter's certificate lets a node lead.
    #[error("this node is not a voter and cannot become leader")]
    NotVoter,
    /// The node itself was named as lost.
    #[error("this node is listed as lost")]
    Itself,
    /// Somebody was named who is no member.
    #[error("no member has the id {0}")]
    NotAMember(NodeId),
    /// The voters that are not lost can elect a leader.
    #[error(
        "{left} of {voters} voters are not lost, which is a majority: start them, and the cluster resumes without recovery"
    )]
    MajorityLives {
        /// Voters that are not lost.
        left: usize,
        /// All voters.
        voters: usize,
    },
    /// The log could not be read or written.
    #[error("the log cannot be read or written")]
    Disk(#[from] io::Error),
}

impl Remains {
    /// Reads what is in the log and the state of a node. Blocks.
    ///
    /// # Errors
    /// [`RecoveryError::NotFormed`], [`RecoveryError::Disk`].
    pub fn of(log: &impl LogDisk, state: &impl StateDisk) -> Result<Self, RecoveryError> {
        let applied = state.applied().map(|applied| applied.position);
        let stored = state.membership().unwrap_or_default();
        let last = end_of(log)?.ok_or(RecoveryError::NotFormed)?;
        let vote = log.read_vote().map(vote_of).transpose()?;
        let mut membership = membership_from_bytes(&stored)?.membership().clone();
        let mut next = applied.map_or(0, |applied| applied.index + 1);
        while next <= last.index {
            let records = log.read(next..last.index + 1, READ_BYTES)?;
            let Some(end) = records.last().map(|record| record.index) else {
                break;
            };
            for record in records {
                let entry = payload::entry_from_bytes(record.term, record.index, record.bytes);
                if let EntryPayload::Membership(newer) = entry.map_err(io::Error::from)?.payload {
                    membership = newer;
                }
            }
            next = end + 1;
        }
        let members = membership.nodes();
        let members = members.map(|(id, member)| (NodeId(*id), member.clone()));
        let voters = membership.get_joint_config().iter();
        Ok(Self {
            last,
            term: last.term.max(vote.map_or(0, |vote| vote.leader_id.term)),
            applied,
            members: members.collect(),
            voter_sets: voters
                .map(|voters| voters.iter().copied().map(NodeId).collect())
                .collect(),
            incarnation: past_from_bytes(&stored)?.incarnation,
        })
    }

    /// Whether this node may begin anew without the lost ones.
    ///
    /// # Errors
    /// [`RecoveryError`].
    pub fn judge(&self, node: NodeId, lost: &BTreeSet<NodeId>) -> Result<(), RecoveryError> {
        if !self.voter_sets.iter().any(|voters| voters.contains(&node)) {
            return Err(RecoveryError::NotVoter);
        }
        if lost.contains(&node) {
            return Err(RecoveryError::Itself);
        }
        if let Some(unknown) = lost.iter().find(|id| !self.members.contains_key(id)) {
            return Err(RecoveryError::NotAMember(*unknown));
        }
        let living = |voters: &BTreeSet<NodeId>| {
            let left = voters.difference(lost).count();
            (left > voters.len() / 2).then_some((left, voters.len()))
        };
        let living: Option<Vec<_>> = self.voter_sets.iter().map(living).collect();
        match living.and_then(|halves| halves.into_iter().min()) {
            Some((left, voters)) => Err(RecoveryError::MajorityLives { left, voters }),
            None => Ok(()),
        }
    }
}

/// Makes this node the only voter of a new incarnation, without the lost nodes; all others stay as learners. Returns where the incarnation begins. The
/// node must not run, and no other one of the cluster may do the same. All is durable when this resolves.
///
/// Broken off, it can be done again.
///
/// # Errors
/// As [`Remains::judge`]; [`RecoveryError::Disk`].
pub async fn begin_anew(
    log: &impl LogDisk,
    state: &impl StateDisk,
    node: NodeId,
    lost: &BTreeSet<NodeId>,
) -> Result<Position, RecoveryError> {
    let mut remains = Remains::of(log, state)?;
    remains.judge(node, lost)?;
    if planted(SeededBug::BegunFromState) {
        remains.last.index = remains.applied.map_or(0, |applied| applied.index);
        let (done, truncated) = waiter();
        log.truncate_after(Some(remains.last.index), done)?;
        truncated.await?;
    }
    let record = sole_voter_entry(&remains, node, lost)?;
    let begin = Position {
        term: record.term,
        index: record.index,
    };
    vote_for_itself(log, node, begin.term).await?;
    let (done, appended) = waiter();
    log.append(vec![record], done)?;
    appended.await?;
    Ok(begin)
}

/// The entry after the end of `remains`: a membership in which `node` votes alone.
pub(crate) fn sole_voter_entry(
    remains: &Remains,
    node: NodeId,
    lost: &BTreeSet<NodeId>,
) -> io::Result<LogRecord> {
    let stay = remains.members.iter().filter(|(id, _)| !lost.contains(id));
    let stay: BTreeMap<u64, Member> = stay
        .map(|(id, member)| (id.get(), member.clone()))
        .collect();
    let membership = Membership::new(vec![BTreeSet::from([node.get()])], stay);
    let membership = membership.map_err(io::Error::other)?;
    Ok(LogRecord {
        index: remains.last.index + 1,
        term: remains.term + 1,
        bytes: payload::body_to_bytes(Body::Membership(membership)),
    })
}

/// Call it first: a log whose end is of a later term than the vote is refused at the next start.
pub(crate) async fn vote_for_itself(log: &impl LogDisk, node: NodeId, term: u64) -> io::Result<()> {
    let vote = Vote::new_committed(term, node.get());
    let (done, saved) = waiter();
    log.save_vote(ballot_to_wire(&vote).encode_to_vec().into(), done)?;
    saved.await
}

/// Where the log ends, or where it was purged through if nothing is left of it.
///
/// # Errors
/// The disk's.
pub fn end_of(log: &impl LogDisk) -> io::Result<Option<Position>> {
    let bounds = log.bounds();
    if let Some(last) = bounds.last {
        let records = log.read(last..last + 1, 1)?;
        return Ok(records.first().map(|record| Position {
            term: record.term,
            index: record.index,
        }));
    }
    let Some(marker) = bounds.purged_marker else {
        return Ok(None);
    };
    let position =
        banyan_wire::internal_v1::LogPosition::decode(marker).map_err(io::Error::other)?;
    Ok(Some(crate::types::position(&log_id_from_wire(position))))
}

pub(crate) fn vote_of(bytes: bytes::Bytes) -> io::Result<Vote> {
    let ballot = banyan_wire::internal_v1::Ballot::decode(bytes).map_err(io::Error::other)?;
    ballot_from_wire(Some(ballot)).map_err(io::Error::other)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn remains(voter_sets: &[&[u64]]) -> Remains {
        let members = (1..=6).map(|id| (NodeId(id), Member::default()));
        let ids = |ids: &&[u64]| ids.iter().copied().map(NodeId).collect();
        Remains {
            last: Position { term: 3, index: 9 },
            term: 3,
            applied: None,
            members: members.collect(),
            voter_sets: voter_sets.iter().map(ids).collect(),
            incarnation: 1,
        }
    }

    #[test]
    fn only_a_voter_that_is_left_without_a_majority_begins_anew() {
        let said = |sets: &[&[u64]], node, lost: &[u64]| {
            let lost = lost.iter().copied().map(NodeId).collect();
            let judged = remains(sets).judge(NodeId(node), &lost);
            judged.err().map(|error| error.to_string())
        };
        let five: &[&[u64]] = &[&[1, 2, 3, 4, 5]];
        assert_eq!(said(five, 1, &[3, 4, 5]), None);
        let lives = said(five, 1, &[4, 5]).unwrap();
        assert!(lives.starts_with("3 of 5 voters are not lost"), "{lives}");
        assert!(
            said(five, 6, &[3, 4, 5])
                .unwrap()
                .contains("is not a voter")
        );
        assert!(
            said(five, 1, &[1, 4, 5])
                .unwrap()
                .contains("listed as lost")
        );
        assert!(said(five, 1, &[3, 4, 7]).unwrap().ends_with("id 7"));
        // Both halves of a joint membership have to agree, so that the loss of one of them is enough.
        let joint: &[&[u64]] = &[&[1, 2, 3], &[1, 4, 5]];
        assert_eq!(said(joint, 1, &[4, 5]), None);
        assert!(said(joint, 1, &[3, 5]).is_some());
    }
}
