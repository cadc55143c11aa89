//! Which nodes run a job.

use banyan_domain::NodeId;

use crate::Service;

/// Each node evaluates a placement by itself. During an election or a partition, two nodes may
/// briefly both be selected, so jobs must be safe to run twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Placement {
    /// Voters and learners.
    EveryNode,
    /// Every voter.
    Voters,
    /// The leader.
    Leader,
    /// The healthy follower with the highest id that can use the backup repository, or else the
    /// leader.
    OneFollower,
}

impl Placement {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::EveryNode => "every-node",
            Self::Voters => "voters",
            Self::Leader => "leader",
            Self::OneFollower => "one-follower",
        }
    }

    pub(super) fn selects(self, service: &Service) -> bool {
        let (consensus, own) = (&service.consensus, service.facts.id);
        match self {
            Self::EveryNode => true,
            Self::Leader => consensus.leads(),
            Self::Voters | Self::OneFollower if consensus.is_province() => false,
            Self::Voters => {
                let members = consensus.status().members;
                members
                    .get(&own)
                    .is_some_and(|it| it.votes || it.member.voter)
            }
            Self::OneFollower => {
                let (status, heard) = (consensus.status(), consensus.clock_offsets());
                let is_healthy = |node: &NodeId| match *node == own {
                    true => consensus.disk_space() == banyan_consensus::DiskSpace::Enough,
                    false => heard.contains_key(node) && !consensus.disk_low(*node),
                };
                let voters = status.voter_sets.iter().flatten().copied();
                let followers = voters.filter(|node| Some(*node) != status.leader);
                let followers = followers.filter(|node| service.may_back_up(*node));
                status.leader.is_some()
                    && followers.filter(is_healthy).max().or(status.leader) == Some(own)
            }
        }
    }
}
