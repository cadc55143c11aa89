//! Detects a node that runs on an older copy of its data directory.
//!
//! A heartbeat names the last entry that its receiver acknowledged. A conflict there proves to both
//! sides that the receiver has lost entries. It may have lost votes and access records too, so it
//! must not catch up and carry on.

use std::collections::BTreeSet;

use banyan_domain::NodeId;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use tokio::sync::watch;
use tonic::Status;

use crate::{consensus::Consensus, types::TypeConfig};

pub(crate) const ROLLED_BACK: &str = "the receiver has lost log entries that it had acknowledged";

/// The rollbacks that this node has detected.
#[derive(Debug, Default)]
pub(crate) struct Rollbacks {
    own: watch::Sender<bool>,
    members: watch::Sender<BTreeSet<u64>>,
}

impl Rollbacks {
    pub(crate) fn set_own(&self) {
        self.own.send_replace(true);
    }

    /// Refuses a peer's request once this node is known to be rolled back.
    pub(crate) fn admit(&self) -> Result<(), Status> {
        if *self.own.borrow() {
            return Err(Status::data_loss(ROLLED_BACK));
        }
        Ok(())
    }

    pub(crate) fn has_member(&self, node: u64) -> bool {
        self.members.borrow().contains(&node)
    }

    pub(crate) fn set_member(&self, node: u64, rolled_back: bool) {
        self.members.send_if_modified(|nodes| {
            if rolled_back {
                nodes.insert(node)
            } else {
                nodes.remove(&node)
            }
        });
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Resolves when this node turns out to be rolled back. It must then stop permanently.
    pub async fn rolled_back(&self) {
        let Some(peers) = self.peers() else {
            return std::future::pending().await;
        };
        let mut own = peers.network().rollbacks().own.subscribe();
        // The sender lives as long as `self`.
        let _ = own.wait_for(|own| *own).await;
    }

    /// Whether this node knows that `node` is rolled back: itself, or a member that it has led.
    #[must_use]
    pub fn is_rolled_back(&self, node: NodeId) -> bool {
        self.peers().is_some_and(|peers| {
            let known = peers.network().rollbacks();
            let own = node.get() == *self.raft().node_id() && known.admit().is_err();
            own || known.has_member(node.get())
        })
    }
}
