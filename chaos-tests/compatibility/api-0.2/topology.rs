//! `banyan_topology` in release 0.2.0. Frozen: do not edit.

mod root {
    use banyan_topology::survival::Loss;
    use banyan_topology::{
        Fault, Node, NodeId, NodeRole, Parsed, Ports, Site, SiteCommand, SiteCommands, SiteRole,
        Survival, SurvivalGoal, Timing, Topology, TopologyError,
    };
    use std::collections::BTreeMap;
    use std::time::Duration;

    use crate::api_0_2::*;

    closed_structs! {
        Fault { key: String, value: String, problem: String }
        Parsed { topology: Topology, unknown_keys: Vec<String> }
        Ports { peer: u16, client: u16, http: u16, health: u16 }
        SiteCommands { start: SiteCommand, stop: SiteCommand, kill: SiteCommand, runs: SiteCommand }
        Survival { goal: SurvivalGoal, writes_available: bool, losses: Vec<Loss> }
        Timing { heartbeat: Duration, election_min: Duration, election_max: Duration }
    }

    closed_enums! {
        NodeRole { Voter, Learner }
        SiteRole { Central, Recovery, Quorum, Province }
        SurvivalGoal { None, Node, Site }
        TopologyError { Syntax { 0: String }, Faults { faults: Vec<Fault>,
            unknown_keys: Vec<String> } }
    }

    implements! {
        [Clone + Debug + Display + Eq] Fault, Survival;
        [Clone + Debug + Eq] Node, Parsed, Site, SiteCommand, SiteCommands, Topology;
        [Clone + Eq + Error] TopologyError;
        [Copy + Debug + Display + Hashable + Ord] NodeId;
        [Copy + Debug + Display + Ord] NodeRole, SiteRole, SurvivalGoal;
        [Copy + Debug + Eq] Ports, Timing;
    }

    items! {
        Node::id: fn(&Node) -> NodeId;
        Node::name: fn(&Node) -> &str;
        Node::site: fn(&Node) -> &str;
        Node::role: fn(&Node) -> NodeRole;
        Node::is_voter: fn(&Node) -> bool;
        Node::host: fn(&Node) -> &str;
        Node::ports: fn(&Node) -> Ports;
        Node::peer_endpoint: fn(&Node) -> String;
        Node::client_endpoint: fn(&Node) -> String;
        Node::http_endpoint: fn(&Node) -> String;
        Node::health_endpoint: fn(&Node) -> String;
        NodeId::new: fn(u64) -> Option<NodeId>;
        NodeId::get: fn(NodeId) -> u64;
        NodeRole::as_str: fn(NodeRole) -> &'static str;
        Site::name: fn(&Site) -> &str;
        Site::title: fn(&Site) -> &str;
        Site::role: fn(&Site) -> SiteRole;
        Site::province: fn(&Site) -> Option<&str>;
        Site::commands: fn(&Site) -> Option<&SiteCommands>;
        Site::address: fn(&Site) -> Option<&str>;
        SiteCommand::for_node: fn(&SiteCommand, &Node) -> (String, Vec<String>);
        SiteRole::as_str: fn(SiteRole) -> &'static str;
        Survival::held: fn(&Survival) -> bool;
        SurvivalGoal::as_str: fn(SurvivalGoal) -> &'static str;
        Topology::parse: fn(&str) -> Result<Parsed, TopologyError>;
        Topology::with_ports: fn(&Topology, &BTreeMap<NodeId, Ports>) -> Result<Topology,
            TopologyError>;
        Topology::without_commands: fn(Topology) -> Topology;
        Topology::with_hosts: fn(&Topology, &BTreeMap<NodeId, String>) -> Result<Topology,
            TopologyError>;
        Topology::with_id: fn(&Topology, NodeId, NodeId) -> Result<Topology, TopologyError>;
        Topology::to_toml: fn(&Topology) -> String;
        Topology::cluster: fn(&Topology) -> &str;
        Topology::survival_goal: fn(&Topology) -> SurvivalGoal;
        Topology::preferred_sites: fn(&Topology) -> &[String];
        Topology::timing: fn(&Topology) -> Timing;
        Topology::sites: fn(&Topology) -> &[Site];
        Topology::nodes: fn(&Topology) -> &[Node];
        Topology::site: for<'s> fn(&'s Topology, &str) -> Option<&'s Site>;
        Topology::node: for<'s> fn(&'s Topology, &str) -> Option<&'s Node>;
        Topology::node_by_id: fn(&Topology, NodeId) -> Option<&Node>;
        Topology::first_voter: fn(&Topology) -> Option<&Node>;
        Topology::site_of_province: for<'s> fn(&'s Topology, &str) -> Option<&'s Site>;
        Topology::planned_survival: fn(&Topology) -> Survival;
        Topology::survival_of_live: fn(&Topology, fn(&Node) -> bool) -> Survival;
    }

    iterators! {
        Survival::fatal_losses(&Survival) -> &Loss;
        Topology::nodes_at(&'static Topology, &'static str) -> &'static Node;
        Topology::voters(&Topology) -> &Node;
        Topology::learners(&Topology) -> &Node;
        Topology::sites_of_role(&Topology, SiteRole) -> &Site;
    }
}

mod name {
    use banyan_topology::name::{ENDPOINT_RULE, SLUG_RULE, is_endpoint, is_host, is_slug};

    use crate::api_0_2::*;

    items! {
        ENDPOINT_RULE: &str;
        SLUG_RULE: &str;
        is_endpoint: fn(&str) -> bool;
        is_host: fn(&str) -> bool;
        is_slug: fn(&str) -> bool;
    }
}

mod survival {
    use banyan_topology::survival::{
        ChangeOfVoters, Loss, Survival, SurvivalGoal, VoterState, assess, majority,
    };

    use crate::api_0_2::*;

    closed_structs! {
        ChangeOfVoters { before: Survival, during: Survival, after: Survival }
        Loss { lost: String, live_voters: usize, majority: usize }
        VoterState { node: String, site: String, live: bool }
    }

    implements! {
        [Clone + Debug + Eq] ChangeOfVoters, Loss, VoterState;
    }

    items! {
        ChangeOfVoters::judge: fn(SurvivalGoal, &[Vec<VoterState>], &[VoterState])
            -> ChangeOfVoters;
        ChangeOfVoters::impossible: fn(&ChangeOfVoters) -> Option<&'static str>;
        ChangeOfVoters::worse: fn(&ChangeOfVoters) -> Option<String>;
        Loss::survived: fn(&Loss) -> bool;
        identity: fn(Survival) -> banyan_topology::Survival;
        identity: fn(SurvivalGoal) -> banyan_topology::SurvivalGoal;
        assess: fn(SurvivalGoal, &[Vec<VoterState>]) -> Survival;
        majority: fn(usize) -> usize;
    }
}
