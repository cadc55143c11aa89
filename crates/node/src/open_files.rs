//! The system's limit on open files, raised to what this node may need.
//!
//! Every connection is an open file, and so is every table that a database reads. A node that runs out of them stops on the first table that
//! it cannot open: without enough of them, whoever may connect to a node could stop it.

use banyan_consensus::network;
use banyan_service::cards::SCREENING_CONCURRENCY;
use nix::sys::resource::{Resource, getrlimit, setrlimit};

use crate::config::NodeConfig;
use crate::edge::acceptor::{HANDSHAKES_MAX, PROBES_MAX};
use crate::node::store_options;

/// Edges that accept up to `connections_max` each.
const EDGES: usize = 2;
/// The plain health listener, files of a checkpoint that is sent or received, logs, wake-ups.
const OTHERS: usize = 512;

/// Why a node may not have as many open files as it may need.
#[derive(Debug, thiserror::Error)]
pub enum OpenFilesError {
    /// The system allows fewer, and only its administrator can change that.
    #[error(
        "the system allows this process {allowed} open files, and it may need {needed}: raise the limit (LimitNOFILE= in systemd, ulimit -Hn), or \
         lower limits.connections_max or storage.open_files_max"
    )]
    TooFew {
        /// The hard limit.
        allowed: u64,
        /// With all connections that the configuration permits.
        needed: u64,
    },
    /// The limit could not be read or set.
    #[error("cannot set the limit on open files")]
    System(#[from] nix::Error),
}

/// The open files that a node may need at most.
#[must_use]
pub fn needed(config: &NodeConfig) -> u64 {
    let clients = EDGES * (config.limits().connections_max() + HANDSHAKES_MAX) + PROBES_MAX;
    let peers = network::connections_max(config.topology().nodes().len());
    // `OTHERS` covers the matcher's connections at the default concurrency.
    let is_busy = (config.abis.iter()).any(|it| it.concurrency > SCREENING_CONCURRENCY);
    let matcher = usize::from(is_busy) * banyan_abis_client::CALLS_MAX;
    (store_options(config).files_open_max() + clients + peers + matcher + OTHERS) as u64
}

/// Raises the limit of this process as far as the system lets it.
///
/// # Errors
/// [`OpenFilesError::TooFew`] when that is less than `needed`; the node then must not start.
pub fn allow(needed: u64) -> Result<(), OpenFilesError> {
    let (current, allowed) = getrlimit(Resource::RLIMIT_NOFILE)?;
    if allowed < needed {
        return Err(OpenFilesError::TooFew { allowed, needed });
    }
    if current < allowed {
        setrlimit(Resource::RLIMIT_NOFILE, allowed, allowed)?;
    }
    Ok(())
}

/// How many more files than it needs this process may open.
pub(crate) fn spare(config: &NodeConfig) -> u64 {
    let limit = getrlimit(Resource::RLIMIT_NOFILE).map_or(0, |(current, _)| current);
    limit.saturating_sub(needed(config))
}
