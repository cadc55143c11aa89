//! Keeps consensus from filling a disk. Voters learn each other's state from pings.

use std::collections::BTreeSet;

use banyan_domain::NodeId;
use openraft::storage::RaftStateMachine;
use openraft_rt::AsyncRuntime;
use tokio::sync::watch;
use tonic::Status;

use crate::{consensus::Consensus, types::TypeConfig, writes::error::ProposeError};

/// How much free space a node's data directory has.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskSpace {
    /// The node works normally.
    #[default]
    Enough,
    /// The node proposes no commands and transfers leadership. It still replicates.
    Low,
    /// The node also refuses log entries and snapshots.
    Full,
}

/// The disk space of this node and of the other voters.
#[derive(Debug, Default)]
pub(crate) struct Disks {
    own: watch::Sender<DiskSpace>,
    low_voters: watch::Sender<BTreeSet<u64>>,
}

impl Disks {
    pub(crate) fn own(&self) -> DiskSpace {
        *self.own.borrow()
    }

    pub(crate) fn set_voter(&self, node: u64, low: bool) {
        self.low_voters.send_if_modified(|nodes| {
            if low {
                nodes.insert(node)
            } else {
                nodes.remove(&node)
            }
        });
    }

    /// Refuses data from a peer while the disk is full. The leader retries with backoff.
    pub(crate) fn admit_data(&self) -> Result<(), Status> {
        if self.own() == DiskSpace::Full {
            return Err(Status::unavailable("the receiver's disk is nearly full"));
        }
        Ok(())
    }
}

impl<R, SM> Consensus<R, SM>
where
    R: AsyncRuntime,
    SM: RaftStateMachine<TypeConfig<R>>,
{
    /// Records a measurement of this node's disk. Ignored on a simulated network.
    pub fn set_disk_space(&self, space: DiskSpace) {
        if let Some(disks) = self.disks() {
            disks.own.send_replace(space);
        }
    }

    /// The last measurement of this node's disk.
    #[must_use]
    pub fn disk_space(&self) -> DiskSpace {
        self.disks().map(Disks::own).unwrap_or_default()
    }

    /// Checks that this node and a majority of each set of voters have space for new commands.
    ///
    /// # Errors
    /// [`ProposeError::DiskLow`].
    pub fn check_space(&self) -> Result<(), ProposeError> {
        let any_low = self
            .disks()
            .is_some_and(|disks| !disks.low_voters.borrow().is_empty());
        let blocked = |voters: &BTreeSet<NodeId>| {
            2 * voters.iter().filter(|node| self.disk_low(**node)).count() >= voters.len()
        };
        if self.disk_space() != DiskSpace::Enough
            || (any_low && self.status().voter_sets.iter().any(blocked))
        {
            return Err(ProposeError::DiskLow);
        }
        Ok(())
    }

    /// Whether another voter last reported that it is low on space.
    #[must_use]
    pub fn disk_low(&self, node: NodeId) -> bool {
        self.disks()
            .is_some_and(|disks| disks.low_voters.borrow().contains(&node.get()))
    }

    fn disks(&self) -> Option<&Disks> {
        Some(self.peers()?.network().disks())
    }
}
