//! One registry node: configuration, start-up order, edges, authentication, services, orderly stop.
//!
//! Start-up: configuration → identity and data directory → stores → consensus → edges → ready. Raft and its peers
//! run on a runtime of their own, which neither clients nor storage can block. [`node::Node`] puts the parts together;
//! [`program`] adds signals and exit codes, and the binary `banyand` the command line.

pub mod certificates;
pub mod config;
pub mod edge;
pub mod hardening;
pub mod logging;
pub mod master_key;
pub mod node;
pub mod open_files;
pub mod program;
pub mod readiness;
mod webhooks;

/// Version of this program, as it shows in metrics, in the cluster's status and in `banyand --version`.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");
