//! The drill scenarios.

/// A loss, or a piece of work on the machines, as an operator names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Scenario {
    /// These nodes lose their power at one moment.
    NodeDown { nodes: Vec<String> },
    /// All nodes of a site do.
    SiteDown { site: String },
    /// A site runs on, and its nodes and all others hear nothing of each other.
    Partition { site: String },
    /// The same of a province. `None`: the first one whose nodes only learn.
    ProvinceCutOff { site: Option<String> },
    /// Leadership goes to this voter. `None`: to one at another site than the leader's.
    LeaderTransfer { to: Option<String> },
    /// Every node is stopped in order and started again, one after the other.
    RollingRestart,
    /// A node's disk takes longer for each sync. `None`: the leader's.
    SlowDisk { node: Option<String> },
    /// A node's disk hardly finishes anything. `None`: that of a province's node, or of a voter that follows.
    DiskStall { node: Option<String> },
    /// A node's disk is full for a while. `None`: the leader's.
    DiskFull { node: Option<String> },
    /// One bit of a node's state is flipped. `None`: a voter that follows.
    BitRot { node: Option<String> },
    /// A node starts on an older copy of its data. `None`: a voter that follows.
    Rollback { node: Option<String> },
}

impl Scenario {
    /// What kind of scenario it is.
    pub fn kind(&self) -> Kind {
        match self {
            Scenario::NodeDown { .. } => Kind::NodeDown,
            Scenario::SiteDown { .. } => Kind::SiteDown,
            Scenario::Partition { .. } => Kind::Partition,
            Scenario::ProvinceCutOff { .. } => Kind::ProvinceCutOff,
            Scenario::LeaderTransfer { .. } => Kind::LeaderTransfer,
            Scenario::RollingRestart => Kind::RollingRestart,
            Scenario::SlowDisk { .. } => Kind::SlowDisk,
            Scenario::DiskStall { .. } => Kind::DiskStall,
            Scenario::DiskFull { .. } => Kind::DiskFull,
            Scenario::BitRot { .. } => Kind::BitRot,
            Scenario::Rollback { .. } => Kind::Rollback,
        }
    }
}

/// The kinds of scenarios, under the names that commands and reports use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    NodeDown,
    SiteDown,
    Partition,
    ProvinceCutOff,
    LeaderTransfer,
    RollingRestart,
    SlowDisk,
    DiskStall,
    DiskFull,
    BitRot,
    Rollback,
}

impl Kind {
    /// Those that leave stored data alone, from planned work to the worst.
    pub const ALL: [Kind; 9] = [
        Kind::LeaderTransfer,
        Kind::RollingRestart,
        Kind::SlowDisk,
        Kind::DiskStall,
        Kind::DiskFull,
        Kind::NodeDown,
        Kind::SiteDown,
        Kind::ProvinceCutOff,
        Kind::Partition,
    ];

    /// Those that damage a node's data directory, which must be on this machine.
    pub const DAMAGING: [Kind; 2] = [Kind::BitRot, Kind::Rollback];

    /// For instance `site-down`.
    pub fn name(self) -> &'static str {
        match self {
            Kind::NodeDown => "node-down",
            Kind::SiteDown => "site-down",
            Kind::Partition => "partition",
            Kind::ProvinceCutOff => "province-cut-off",
            Kind::LeaderTransfer => "leader-transfer",
            Kind::RollingRestart => "rolling-restart",
            Kind::SlowDisk => "slow-disk",
            Kind::DiskStall => "disk-stall",
            Kind::DiskFull => "disk-full",
            Kind::BitRot => "bit-rot",
            Kind::Rollback => "rollback",
        }
    }

    /// The rules in `cluster/monitoring/alerts.yml` that tell an operator of it.
    pub fn alerts(self) -> &'static [&'static str] {
        match self {
            Kind::NodeDown | Kind::DiskFull => &["BanyanNodeDown"],
            // The node is away too briefly for an alert.
            Kind::BitRot | Kind::Rollback => &[],
            Kind::SlowDisk => &["BanyanDiskSlow"],
            Kind::DiskStall => &["BanyanApplyBehind", "BanyanStateNotFlushed"],
            Kind::SiteDown => &["BanyanSiteDown"],
            Kind::Partition => &["BanyanCutOff", "BanyanLeaderAlone"],
            Kind::ProvinceCutOff => &["BanyanCutOff"],
            Kind::LeaderTransfer => &["BanyanLeadershipMoved"],
            Kind::RollingRestart => &["BanyanNodesRestarted"],
        }
    }

    /// What is rehearsed, in one line.
    pub fn rehearses(self) -> &'static str {
        match self {
            Kind::NodeDown => "power loss on one or more nodes",
            Kind::SiteDown => "outage of a whole site, including the leader",
            Kind::Partition => "network partition that isolates the leader's site",
            Kind::ProvinceCutOff => "network partition that isolates a province",
            Kind::LeaderTransfer => "leader transfer to another voter",
            Kind::RollingRestart => "every node restarted in turn, as for an upgrade",
            Kind::SlowDisk => "slow disk on the leader",
            Kind::DiskStall => "stalled disk on a provincial node",
            Kind::DiskFull => "full disk on the leader",
            Kind::BitRot => "a flipped bit in a voter's state, which it repairs",
            Kind::Rollback => "a voter that starts on an older copy of its data",
        }
    }
}
