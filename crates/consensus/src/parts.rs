//! What consensus is started with.

use std::{fmt, num::NonZeroU64, sync::Arc, time::Duration};

use banyan_domain::NodeId;
use banyan_storage::Stores;

use crate::{
    clock::Clock,
    cluster::member::Member,
    cluster::pings::PingWire,
    leader::auto_transfer::{DiskStallProbe, Preference},
    log::{LogFloor, LogSize},
    network::PeerTls,
    reads::barrier::{BarrierWire, FreshAsOf},
    settings::{LogPolicy, Timing},
    state::{Incarnation, Retired},
};

/// What a node's part in consensus is started with, in production.
pub struct StartOptions {
    /// The cluster's name, as in certificates and in the data directory.
    pub cluster: String,
    /// This node.
    pub node: Member,
    /// The opened data directory.
    pub stores: Stores,
    /// Certificate, key and authority for peers.
    pub tls: PeerTls,
    /// Heartbeat and election times.
    pub timing: Timing,
    /// When snapshots are taken and logs purged.
    pub log_policy: LogPolicy,
    /// Bytes per second for all snapshots that this node sends. If unset, each transfer to a
    /// province has a default limit, and transfers to voters have none.
    pub snapshot_rate: Option<NonZeroU64>,
    /// Where the leader should be.
    pub preference: Preference,
    /// Where a leader takes its time from.
    pub clock: Arc<dyn Clock>,
    /// So far may the clocks of two voters be apart: [`OFFSET_MAX`](crate::OFFSET_MAX) in a registry.
    pub clock_offset_max: Duration,
}

impl fmt::Debug for StartOptions {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("StartOptions")
            .field("cluster", &self.cluster)
            .field("node", &self.node)
            .field("timing", &self.timing)
            .finish_non_exhaustive()
    }
}

/// The parts that [`Consensus::start_with`](crate::Consensus::start_with) puts together. The simulator brings its own disk and wire.
pub struct Parts<LS, SM, NF> {
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: NodeId,
    /// Log, vote and markers.
    pub log: LS,
    /// How large the log is: counted by whoever appends to it.
    pub log_size: LogSize,
    /// What of the log is given up: the wire ends the streams to peers that lack it.
    pub log_floor: LogFloor,
    /// The state machine.
    pub state: SM,
    /// The wire.
    pub network: NF,
    /// Heartbeat and election times.
    pub timing: Timing,
    /// When snapshots are taken and logs purged.
    pub log_policy: LogPolicy,
    /// A caller's commands are proposed in parts of at most this weight.
    pub part_weight_max: usize,
    /// Where the leader should be.
    pub preference: Preference,
    /// How long the log's disk has been busy with one write.
    pub busy_for: DiskStallProbe,
    /// Where a leader takes its time from, and the node its boot time.
    pub clock: Arc<dyn Clock>,
    /// So far may the clocks of two voters be apart: [`OFFSET_MAX`](crate::OFFSET_MAX) in a registry.
    pub clock_offset_max: Duration,
    /// How this node asks another one for a read barrier.
    pub barriers: Arc<dyn BarrierWire>,
    /// How this node asks another voter for its clock.
    pub pings: Arc<dyn PingWire>,
    /// The state machine forgets it when a snapshot is installed.
    pub fresh: FreshAsOf,
    /// The state machine fills it with the nodes that were taken out of the membership.
    pub retired: Retired,
    /// The state machine counts it.
    pub incarnation: Incarnation,
}

impl<LS, SM, NF> fmt::Debug for Parts<LS, SM, NF> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Parts")
            .field("cluster", &self.cluster)
            .field("node", &self.node)
            .finish_non_exhaustive()
    }
}
