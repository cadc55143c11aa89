//! The drill scenarios that leave stored data alone. [`super::damage`] has the others.

/// A loss, or a piece of work on the machines, as an operator names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Scenario {
    /// These nodes lose their power at one moment.
    NodeDown { nodes: Vec<String> },
    /// All nodes of a site do.
    SiteDown { site: String },
    /// All nodes of a site stop answering, and none of their connections is closed.
    SiteSilent { site: String },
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
}

impl Scenario {
    /// What kind of scenario it is.
    pub fn kind(&self) -> Kind {
        match self {
            Scenario::NodeDown { .. } => Kind::NodeDown,
            Scenario::SiteDown { .. } => Kind::SiteDown,
            Scenario::SiteSilent { .. } => Kind::SiteSilent,
            Scenario::Partition { .. } => Kind::Partition,
            Scenario::ProvinceCutOff { .. } => Kind::ProvinceCutOff,
            Scenario::LeaderTransfer { .. } => Kind::LeaderTransfer,
            Scenario::RollingRestart => Kind::RollingRestart,
            Scenario::SlowDisk { .. } => Kind::SlowDisk,
            Scenario::DiskStall { .. } => Kind::DiskStall,
            Scenario::DiskFull { .. } => Kind::DiskFull,
        }
    }
}

/// The kinds of scenarios, under the names that commands and reports use.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    NodeDown,
    SiteDown,
    SiteSilent,
    Partition,
    ProvinceCutOff,
    LeaderTransfer,
    RollingRestart,
    SlowDisk,
    DiskStall,
    DiskFull,
}

impl Kind {
    /// All of them, from planned work to the worst.
    pub const ALL: [Kind; 10] = [
        Kind::LeaderTransfer,
        Kind::RollingRestart,
        Kind::SlowDisk,
        Kind::DiskStall,
        Kind::DiskFull,
        Kind::NodeDown,
        Kind::SiteDown,
        Kind::SiteSilent,
        Kind::ProvinceCutOff,
        Kind::Partition,
    ];

    /// For instance `site-down`.
    pub fn name(self) -> &'static str {
        match self {
            Kind::NodeDown => "node-down",
            Kind::SiteDown => "site-down",
            Kind::SiteSilent => "site-silent",
            Kind::Partition => "partition",
            Kind::ProvinceCutOff => "province-cut-off",
            Kind::LeaderTransfer => "leader-transfer",
            Kind::RollingRestart => "rolling-restart",
            Kind::SlowDisk => "slow-disk",
            Kind::DiskStall => "disk-stall",
            Kind::DiskFull => "disk-full",
        }
    }

    /// The rules in `cluster/monitoring/alerts.yml` that tell an operator of it.
    pub fn alerts(self) -> &'static [&'static str] {
        match self {
            Kind::NodeDown | Kind::DiskFull => &["BanyanNodeDown"],
            Kind::SlowDisk => &["BanyanDiskSlow"],
            Kind::DiskStall => &["BanyanApplyBehind", "BanyanStateNotFlushed"],
            Kind::SiteDown | Kind::SiteSilent => &["BanyanSiteDown"],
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
            Kind::SiteSilent => "power cut that silences the leader's site",
            Kind::Partition => "network partition that isolates the leader's site",
            Kind::ProvinceCutOff => "network partition that isolates a province",
            Kind::LeaderTransfer => "leader transfer to another voter",
            Kind::RollingRestart => "every node restarted in turn, as for an upgrade",
            Kind::SlowDisk => "slow disk on the leader",
            Kind::DiskStall => "stalled disk on a provincial node",
            Kind::DiskFull => "full disk on the leader",
        }
    }
}
