//! Real processes under faults drawn from a seed: `banyan-chaos`, `make chaos`.
//!
//! A run ([`run`]) starts seven nodes, each in a `network` namespace of its own and with its data on a file system of the run's own (`disks`),
//! puts load on them, and goes from round to round: faults are drawn (`plan`), done and healed (`faults`). Between the rounds it judges what the
//! clients of registers saw (`windows`), at the end everything (`oracles`, `outcome`). All that a run makes bears its `name`, so
//! that the next run finds what a killed one left (`leftovers`).
//!
//! Beside the faults, nodes run scheduled `jobs` and make `repairs`, and `provinces` queue births.

pub mod arguments;
mod backups;
mod clocks;
mod corruption;
mod damage;
mod disks;
mod faults;
mod final_checks;
mod findings;
mod jobs;
mod leaders;
mod leftovers;
mod members;
mod name;
mod namespaces;
mod network;
mod node_exits;
mod oracles;
mod outcome;
mod plan;
mod preload;
mod provinces;
mod proxies;
mod relay;
mod repairs;
pub mod run;
mod start;
mod tools;
mod wall;
mod windows;

pub use clocks::SharedClock;

/// Tests of the runner's private parts.
pub mod scenarios {
    pub use super::clocks::scenarios::*;
    pub use super::corruption::scenarios::*;
    pub use super::damage::scenarios::*;
    pub use super::jobs::scenarios::*;
    pub use super::leftovers::scenarios::*;
    pub use super::name::scenarios::*;
    pub use super::namespaces::scenarios::*;
    pub use super::network::scenarios::*;
    pub use super::node_exits::scenarios::*;
    pub use super::oracles::scenarios::*;
    pub use super::outcome::scenarios::*;
    pub use super::plan::scenarios::*;
    pub use super::preload::scenarios::*;
    pub use super::relay::scenarios::*;
    pub use super::run::scenarios::*;
    pub use super::wall::scenarios::*;
}
