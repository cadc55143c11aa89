//! Snapshots: a checkpoint directory and what openraft wants to know of it. Never bytes in memory.

use std::{collections::BTreeSet, fmt, io, marker::PhantomData, sync::Arc};

use banyan_storage::StateStore;
use banyan_wire::internal_v1::ClusterFacts;
use openraft::{RaftSnapshotBuilder, Snapshot, type_config::alias::SnapshotOf};
use openraft_rt::AsyncRuntime;
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use tokio::sync::Semaphore;

use super::{StateDisk, incarnation};
use crate::{
    throttle::Throttle,
    types::{SnapshotMeta, StoredMembership, TypeConfig, log_id},
};

/// The data of a snapshot, as openraft passes it around.
pub enum SnapshotHandle<S: StateDisk = StateStore> {
    /// A checkpoint of this node, which stays on disk as long as the handle lives.
    Checkpoint(S::Checkpoint),
    /// What another node sent, complete, verified and synced, not yet installed.
    Received(S::Received),
    /// Nothing is applied yet: there is nothing to take a checkpoint of, and nothing to send. Or nothing was sent, since the receiver has come so far without.
    Nothing,
}

// By hand, because `derive` would demand it of the disk.
impl<S: StateDisk> fmt::Debug for SnapshotHandle<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Checkpoint(checkpoint) => f.debug_tuple("Checkpoint").field(checkpoint).finish(),
            Self::Received(received) => f.debug_tuple("Received").field(received).finish(),
            Self::Nothing => f.write_str("Nothing"),
        }
    }
}

/// Where snapshots from peers arrive: one at a time.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotInbox {
    pub(crate) state: StateStore,
    pub(crate) slot: Arc<Semaphore>,
    pub(crate) seldom: Throttle,
}

impl SnapshotInbox {
    pub(crate) fn new(state: StateStore) -> Self {
        Self {
            state,
            slot: Arc::new(Semaphore::new(1)),
            seldom: Throttle::default(),
        }
    }
}

/// openraft's `RaftSnapshotBuilder`: takes a checkpoint when a snapshot is asked for. Only what a checkpoint covers is ever purged from the
/// log, and a checkpoint covers only what is flushed: so the log always holds what a crash can take from the state (ADR 0003).
pub struct SnapshotBuilder<R, S = StateStore> {
    state: S,
    runtime: PhantomData<fn() -> R>,
}

impl<R, S> fmt::Debug for SnapshotBuilder<R, S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SnapshotBuilder")
    }
}

impl<R, S> SnapshotBuilder<R, S> {
    pub(super) fn new(state: S) -> Self {
        Self {
            state,
            runtime: PhantomData,
        }
    }
}

impl<R: AsyncRuntime, S: StateDisk> RaftSnapshotBuilder<TypeConfig<R>> for SnapshotBuilder<R, S> {
    type SnapshotData = SnapshotHandle<S>;

    async fn build_snapshot(
        &mut self,
    ) -> Result<SnapshotOf<TypeConfig<R>, SnapshotHandle<S>>, io::Error> {
        if self.state.applied().is_none() {
            return Ok(Snapshot {
                meta: SnapshotMeta::default(),
                snapshot: SnapshotHandle::Nothing,
            });
        }
        let checkpoint = self.state.checkpoint().await?;
        of_checkpoint::<R, S>(checkpoint)
    }
}

/// The snapshot that a checkpoint is.
///
/// # Errors
/// The membership that it holds cannot be read.
pub fn of_checkpoint<R: AsyncRuntime, S: StateDisk>(
    checkpoint: S::Checkpoint,
) -> Result<SnapshotOf<TypeConfig<R>, SnapshotHandle<S>>, io::Error> {
    let meta = SnapshotMeta {
        last_log_id: Some(log_id(S::position_of(&checkpoint))),
        last_membership: membership_from_bytes(&S::membership_of(&checkpoint))?,
    };
    Ok(Snapshot {
        meta,
        snapshot: SnapshotHandle::Checkpoint(checkpoint),
    })
}

/// The membership with its log id as the state store keeps it, with what came before it.
pub(crate) fn membership_to_bytes(
    membership: &StoredMembership,
    past: &Past,
) -> Result<bytes::Bytes, io::Error> {
    #[derive(Serialize)]
    struct Stored<'a> {
        #[serde(flatten)]
        membership: &'a StoredMembership,
        #[serde(flatten)]
        past: &'a Past,
    }
    Ok(serde_json::to_vec(&Stored { membership, past })?.into())
}

/// The ids of the members, of a membership as the state store keeps it; none if it cannot be read.
#[must_use]
pub fn members_of(stored: &[u8]) -> Option<BTreeSet<u64>> {
    let stored = membership_from_bytes(stored).ok()?;
    Some(stored.membership().nodes().map(|(id, _)| *id).collect())
}

/// The sets of voters, of a membership as the state store keeps it: two while it is joint; none if it cannot be read.
#[must_use]
pub fn voter_sets_of(stored: &[u8]) -> Option<Vec<BTreeSet<u64>>> {
    let stored = membership_from_bytes(stored).ok()?;
    Some(stored.membership().get_joint_config().clone())
}

/// What a cluster has gone through, as fields beside those of [`StoredMembership`]. Each is missing where there is nothing to tell.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Past {
    /// The nodes that were taken out of this or an earlier membership.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) retired: BTreeSet<u64>,
    /// See [`Incarnation`](super::Incarnation).
    #[serde(skip_serializing_if = "is_first")]
    pub(crate) incarnation: u64,
    /// Empty below feature level 4.
    #[serde(skip_serializing_if = "is_empty")]
    pub(crate) facts: ClusterFacts,
}

fn is_empty(facts: &ClusterFacts) -> bool {
    *facts == ClusterFacts::default()
}

#[expect(
    clippy::trivially_copy_pass_by_ref,
    reason = "serde passes a reference"
)]
fn is_first(incarnation: &u64) -> bool {
    *incarnation == incarnation::FIRST
}

impl Default for Past {
    fn default() -> Self {
        Self {
            retired: BTreeSet::new(),
            incarnation: incarnation::FIRST,
            facts: ClusterFacts::default(),
        }
    }
}

/// What came before, of what [`membership_to_bytes`] wrote.
pub(crate) fn past_from_bytes(bytes: &[u8]) -> Result<Past, io::Error> {
    read(bytes)
}

/// Reads what [`membership_to_bytes`] wrote; no bytes are the membership of a cluster that has none yet.
pub(crate) fn membership_from_bytes(bytes: &[u8]) -> Result<StoredMembership, io::Error> {
    read(bytes)
}

fn read<T: Default + DeserializeOwned>(bytes: &[u8]) -> Result<T, io::Error> {
    if bytes.is_empty() {
        return Ok(T::default());
    }
    serde_json::from_slice(bytes).map_err(|error| {
        io::Error::new(
            io::ErrorKind::InvalidData,
            format!("the stored membership cannot be read: {error}"),
        )
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::{cluster::member::Member, types::Membership};

    #[test]
    fn what_came_before_is_stored_beside_the_membership() {
        let nodes: BTreeMap<u64, Member> = [1, 2].map(|id| (id, Member::default())).into();
        let membership = Membership::new(vec![[1].into()], nodes).unwrap();
        let at = log_id(banyan_domain::Position { term: 3, index: 7 });
        let stored = StoredMembership::new(Some(at), membership);
        let eventful = Past {
            retired: BTreeSet::from([3, 9]),
            incarnation: 2,
            facts: ClusterFacts {
                members: vec![Default::default()],
                repository: Some(Default::default()),
                revoked: Some(Default::default()),
                drills: Some(Default::default()),
                drill_step: None,
            },
        };
        for past in [Past::default(), eventful] {
            let bytes = membership_to_bytes(&stored, &past).unwrap();
            assert_eq!(membership_from_bytes(&bytes).unwrap(), stored);
            assert_eq!(past_from_bytes(&bytes).unwrap(), past);
        }
        assert_eq!(past_from_bytes(b"").unwrap(), Past::default());
        assert!(past_from_bytes(b"{").is_err());
        // As releases before this wrote it.
        let before = serde_json::to_vec(&stored).unwrap();
        assert_eq!(
            membership_to_bytes(&stored, &Past::default()).unwrap(),
            before
        );
    }
}
