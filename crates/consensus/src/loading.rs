//! A cluster that begins with a population: one voter is given the state before anything runs, and
//! the others get a snapshot of it (`docs/internals/consensus.md#offline-import`).
//!
//! Nothing of it goes through a log. What is loaded stands at positions of a term in which nobody was elected, and to Raft the node then is one that has
//! installed a snapshot and purged its log up to it: it holds more than any other voter, so that it alone can be elected, and it sends the
//! others what it has.
//!
//! That holds only where nobody else has anything. So a node that ever ran is refused here, and a cluster is formed at one voter alone, the first of its
//! topology, which is the one to load.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    time::Duration,
};

use banyan_domain::{NodeId, Position, Timestamp};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_storage::{EntryKind, StateEntry};
use prost::Message as _;

use crate::{
    cluster::member::Member,
    leader::voter_clocks::OFFSET_MAX,
    log::{LogDisk, waiter},
    network::messages::ballot_to_wire,
    recovery::vote_of,
    state::{Past, StateDisk, membership_to_bytes},
    types::{Membership, StoredMembership, Vote, log_id},
};

/// The term of everything that is loaded. Index 0 would be that of a first membership, and stays free.
const TERM: u64 = 1;

/// Why a population is not loaded.
#[derive(Debug, thiserror::Error)]
pub enum LoadError {
    /// The node has a log or has voted.
    #[error("this node has run before or was restored: offline import needs a new data directory")]
    Ran,
    /// Nobody could elect it.
    #[error("this node is not a voter: run the offline import on a voter")]
    NotVoter,
    /// Replicated time never goes back: every key of a client would be as old as the clock was wrong.
    #[error(
        "the imported data has a timestamp {} s ahead of this machine's clock. If the clock is behind, correct it; if it was ahead during the import, remove the data directory and import again",
        ahead.as_secs()
    )]
    FromTheFuture {
        /// By so much.
        ahead: Duration,
    },
    /// Something could not be read or written.
    #[error("cannot write the imported data")]
    Disk(#[from] io::Error),
}

/// Refuses a node that ever ran. One that was loaded before and not started since is none.
///
/// # Errors
/// [`LoadError::Ran`], [`LoadError::Disk`].
pub fn never_ran(log: &impl LogDisk, node: NodeId) -> Result<(), LoadError> {
    let bounds = log.bounds();
    let vote = log.read_vote().map(vote_of).transpose()?;
    let own = Vote::new(TERM, node.get());
    if bounds.last.is_some() || bounds.purged.is_some() || vote.is_some_and(|vote| vote != own) {
        return Err(LoadError::Ran);
    }
    Ok(())
}

/// Refuses what was loaded while the clock was ahead, as long as no cluster has begun with it.
///
/// # Errors
/// [`LoadError::FromTheFuture`], [`LoadError::Disk`].
pub fn not_from_the_future(
    log: &impl LogDisk,
    state: &impl StateDisk,
    node: NodeId,
    now: Timestamp,
) -> Result<(), LoadError> {
    let time = state.applied().map_or(0, |applied| applied.time.get());
    let ahead = u64::try_from(time - now.get()).unwrap_or(0);
    let ahead = Duration::from_millis(ahead);
    match never_ran(log, node) {
        Ok(()) if ahead > OFFSET_MAX => Err(LoadError::FromTheFuture { ahead }),
        Ok(()) | Err(LoadError::Ran) => Ok(()),
        Err(error) => Err(error),
    }
}

/// Where the next entry stands that is loaded.
pub fn next_position(state: &impl StateDisk) -> Position {
    let applied = state.applied().map_or(0, |applied| applied.position.index);
    Position {
        term: TERM,
        index: applied + 1,
    }
}

/// Makes what is loaded the state that a cluster of these members begins with. Returns where it ends; all is durable then. Broken off, it can be
/// done again.
///
/// # Errors
/// [`LoadError`].
pub async fn begin_with(
    log: &impl LogDisk,
    state: &impl StateDisk,
    node: NodeId,
    members: &BTreeMap<NodeId, Member>,
) -> Result<Position, LoadError> {
    never_ran(log, node)?;
    begin_at(
        log,
        state,
        node,
        members,
        next_position(state),
        &Past::default(),
    )
    .await
}

/// Sets the first membership of a loaded or restored state.
pub(crate) async fn begin_at(
    log: &impl LogDisk,
    state: &impl StateDisk,
    node: NodeId,
    members: &BTreeMap<NodeId, Member>,
    position: Position,
    past: &Past,
) -> Result<Position, LoadError> {
    let voters = members.iter().filter(|(_, member)| member.voter);
    let voters: BTreeSet<u64> = voters.map(|(id, _)| id.get()).collect();
    if !voters.contains(&node.get()) {
        return Err(LoadError::NotVoter);
    }
    let nodes = members.iter();
    let nodes: BTreeMap<u64, Member> = nodes
        .map(|(id, member)| (id.get(), member.clone()))
        .collect();
    let membership = Membership::new(vec![voters], nodes).map_err(io::Error::other)?;
    let membership = StoredMembership::new(Some(log_id(position)), membership);
    let membership = membership_to_bytes(&membership, past)?;
    let entry = StateEntry {
        position,
        kind: EntryKind::Membership(membership),
    };
    state.apply(vec![entry]).await?;
    // Also what the others get.
    if !planted(SeededBug::LoadNotFlushed) {
        state.checkpoint().await?;
    }
    // A state of a later term than the vote would be refused at the start.
    let vote = Vote::new(position.term, node.get());
    let (done, saved) = waiter();
    log.save_vote(ballot_to_wire(&vote).encode_to_vec().into(), done)?;
    saved.await?;
    Ok(position)
}
