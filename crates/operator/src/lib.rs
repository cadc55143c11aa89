//! What operator commands do, without their arguments and output. None of this runs in a node.
//!
//! [`cluster`] manages the processes and files of a local cluster, and [`deploy`] those on other
//! hosts. [`backup`], [`digest`], [`jobs`] and [`members`] work on any cluster. [`evidence`] signs
//! the records of drills and recoveries.

#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

pub mod backup;
pub mod cluster;
pub mod deploy;
pub mod digest;
pub mod evidence;
mod host;
pub mod jobs;
pub mod members;

pub use host::{HostError, Presence, ask_host};
