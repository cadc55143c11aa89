//! `banyan_topology` as released. Generated and frozen: do not edit.

use super::*;

implements! {
    [Clone + Copy + Debug + Display + Eq + Ord + PartialEq + Send + Sync] topology::NodeId,
    topology::NodeRole, topology::SiteRole, topology::SurvivalGoal; [Clone + Copy + Debug + Eq +
    PartialEq + Send + Sync] topology::Ports, topology::Timing; [Clone + Debug + Display + Eq +
    Error + PartialEq + Send + Sync] topology::TopologyError; [Clone + Debug + Display + Eq +
    PartialEq + Send + Sync] topology::Fault, topology::Survival; [Clone + Debug + Eq + PartialEq +
    Send + Sync] topology::SiteCommand, topology::SiteCommands, topology::Node, topology::Parsed,
    topology::Site, topology::Topology, topology::survival::VoterState, topology::survival::Loss,
    topology::survival::ChangeOfVoters;
}

paths! {
    topology { Fault, Node, NodeId, NodeRole, Parsed, Ports, Site, SiteCommand, SiteCommands,
    SiteRole, Survival, SurvivalGoal, Timing, Topology, TopologyError } topology::name {
    ENDPOINT_RULE, SLUG_RULE, is_endpoint, is_host, is_slug } topology::survival { ChangeOfVoters,
    Loss, Survival, SurvivalGoal, VoterState, assess, majority }
}
