//! Writes a planned recovery to the survivor's stores (ADR 0038).
//!
//! The plan is made on a copy of the survivor's state: the entries of longer sources, a membership
//! in which the survivor votes alone, and the entries that start the new history.

use std::collections::BTreeSet;
use std::io;

use banyan_domain::NodeId;
use banyan_storage::{LogRecord, StateStore, Stores, VerifiedCheckpoint};

use crate::log::{LogDisk as _, waiter};
use crate::recovery::{RecoveryError, Remains, sole_voter_entry, vote_for_itself};
use crate::state::{StateDisk as _, membership_from_bytes};

/// The entry after `state` that makes `node` the only voter. `own` describes that node's disk.
///
/// # Errors
/// As [`Remains::judge`], for the membership in `state`.
pub fn first_entry(
    state: &StateStore,
    own: &Remains,
    node: NodeId,
    lost: &BTreeSet<NodeId>,
) -> Result<LogRecord, RecoveryError> {
    let last = state.applied().ok_or(RecoveryError::NotFormed)?.position;
    let stored = membership_from_bytes(&state.membership().unwrap_or_default())?;
    let (nodes, voters) = (
        stored.nodes(),
        stored.membership().get_joint_config().iter(),
    );
    let remains = Remains {
        last,
        term: own.term.max(last.term),
        members: nodes.map(|(id, it)| (NodeId(*id), it.clone())).collect(),
        voter_sets: Vec::from_iter(voters.map(|it| it.iter().copied().map(NodeId).collect())),
        ..own.clone()
    };
    // A longer source may have removed a lost member already.
    let members = lost.iter().filter(|it| remains.members.contains_key(it));
    let lost = members.copied().collect();
    remains.judge(node, &lost)?;
    Ok(sole_voter_entry(&remains, node, &lost)?)
}

/// Makes the log end in `records`, which follow its committed entries. The other survivors then
/// receive them as ordinary entries.
///
/// # Errors
/// The disk's. The recovery can then be repeated.
pub async fn append_recovery(
    stores: &Stores,
    node: NodeId,
    mut records: Vec<LogRecord>,
) -> io::Result<()> {
    let term = records.last().map_or(0, |it| it.term);
    // The entries that the log has stay in place, because they may exist nowhere else.
    let mut held = 0;
    for it in &records {
        let own = stores.log.read(it.index..it.index + 1, 1)?.pop();
        if own.is_none_or(|own| (own.index, own.term) != (it.index, it.term)) {
            break;
        }
        held += 1;
    }
    let records = records.split_off(held);
    let first = records.first().map_or(u64::MAX, |it| it.index);
    vote_for_itself(stores, node, term).await?;
    if stores.log.bounds().last >= Some(first) {
        let (done, truncated) = waiter();
        stores.truncate_after(first.checked_sub(1), done)?;
        truncated.await?;
    }
    // One write, so that no node starts the new history without its reservations.
    let (done, appended) = waiter();
    stores.append(records, done)?;
    appended.await
}

/// Replaces the state with `planned`. The other survivors then receive a snapshot. Blocks.
///
/// # Errors
/// The disk's.
pub async fn install_recovery(
    stores: &Stores,
    node: NodeId,
    planned: &StateStore,
) -> io::Result<()> {
    let checkpoint = copy_state(planned, &stores.state).await?;
    vote_for_itself(stores, node, checkpoint.manifest().term).await?;
    let installed = crate::refill::install(stores, node, checkpoint).await;
    installed.map(drop)
}

/// Copies a state into another store, ready to be installed there. Blocks.
///
/// # Errors
/// It is damaged, or does not fit.
pub async fn copy_state(from: &StateStore, to: &StateStore) -> io::Result<VerifiedCheckpoint> {
    to.receive(from.checkpoint().await?)
}
