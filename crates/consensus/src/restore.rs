//! Replays archived entries, and makes the result the first state of a cluster (ADR 0063).

use std::{collections::BTreeMap, io};

use banyan_domain::{NodeId, Position};
use banyan_storage::{LogRecord, StateStore, Stores};
use openraft::storage::RaftStateMachine as _;

use crate::loading::{LoadError, begin_at};
use crate::state::past_from_bytes;
use crate::{Member, StateMachine, TokioRuntime, log::payload};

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
        && matches!(entry.payload, openraft::EntryPayload::Normal(_))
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
/// node can be elected, and the others receive a snapshot.
///
/// # Errors
/// [`LoadError`].
pub async fn begin(
    stores: &Stores,
    node: NodeId,
    members: &BTreeMap<NodeId, Member>,
    incarnation: u64,
) -> Result<Position, LoadError> {
    let state = &stores.state;
    let mut past = past_from_bytes(&state.membership().unwrap_or_default())?;
    past.incarnation = incarnation;
    // The restored cluster may have other sites and another repository. Its leader records them.
    past.facts.repository = None;
    let is_reused = |id| members.contains_key(&NodeId(id));
    past.facts.members.retain(|it| !is_reused(it.node_id));
    past.retired
        .retain(|id| !members.contains_key(&NodeId(*id)));
    let last = state.applied().map(|it| it.position).unwrap_or_default();
    let position = Position {
        term: last.term + 1,
        index: last.index + 1,
    };
    begin_at(stores, state, node, members, position, &past).await
}
