//! Why a node did not start, and why it ended by itself.

use std::fmt;
use std::io;
use std::path::PathBuf;

use banyan_consensus::StartError as ConsensusError;
use banyan_consensus::loading::LoadError;
use banyan_domain::Position;
use banyan_storage::OpenError;

use crate::edge::tls::TlsError;

/// Why a node did not start. Each kind has its own exit code.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Certificates or keys are not usable.
    #[error("certificates cannot be used")]
    Certificates(#[from] TlsError),
    /// The cluster's revocations could not be put in force.
    #[error("cannot enforce the revoked certificates: {0}")]
    Revocations(String),
    /// The image key or an image site's settings are not usable.
    #[error("cannot open the image store")]
    Images(#[from] banyan_objects::OpenError),
    /// An identity provider's CA file or client secret is not usable.
    #[error("cannot set up OpenID Connect")]
    Oidc(#[from] banyan_oidc::ProviderError),
    /// An address cannot be listened on.
    #[error("cannot listen for {edge} on {address}")]
    Listen {
        /// `peer`, `client`, `http` or `health`.
        edge: &'static str,
        /// As configured.
        address: String,
        /// What the system said.
        #[source]
        source: io::Error,
    },
    /// The data directory is not usable.
    #[error("the data directory cannot be used")]
    DataDirectory(#[from] OpenError),
    /// The data directory has no identity, and the start was not said to be the node's first.
    #[error(
        "the data directory is not initialised. For a new node, run `banyand --config {} --first-start` once. If this node has run before, its data is lost and it must not rejoin under its old id",
        config.display()
    )]
    NotFormed {
        /// The node's configuration file.
        config: PathBuf,
        /// What was found in the directory.
        #[source]
        source: OpenError,
    },
    /// Threads cannot be started.
    #[error("cannot start the threads of {runtime}")]
    Threads {
        /// `raft` or `edge`.
        runtime: &'static str,
        /// What the system said.
        #[source]
        source: io::Error,
    },
    /// What was loaded before the first start is not usable.
    #[error("cannot bootstrap the cluster from the imported data")]
    Loaded(#[from] LoadError),
    /// Consensus did not start.
    #[error("consensus cannot start")]
    Consensus(#[from] ConsensusError),
    /// The credentials for the biometric matcher cannot be used.
    #[error("cannot use the [abis] section")]
    Matcher(#[from] banyan_abis_client::SetupError),
}

/// Why a running node must stop: a fault, with the position that it had applied.
#[derive(Debug, Clone)]
pub struct Ended {
    /// What failed.
    pub cause: String,
    /// What was applied by then.
    pub applied: Option<Position>,
}

impl fmt::Display for Ended {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.applied {
            Some(position) => write!(f, "{}; applied through {position}", self.cause),
            None => write!(f, "{}; nothing was applied", self.cause),
        }
    }
}
