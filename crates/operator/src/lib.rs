//! What operator commands do, without their arguments and output. None of this runs in a node.
//!
//! [`cluster`] manages the processes and files of a local cluster, and [`deploy`] those on other
//! hosts. [`backup`], [`digest`], [`jobs`] and [`members`] work on any cluster. [`evidence`] signs
//! the records of drills and recoveries.

pub mod backup;
pub mod cluster;
pub mod deploy;
pub mod digest;
pub mod evidence;
mod host;
pub mod jobs;
pub mod members;

pub use host::{HostError, ask_host, on_host};
