//! Why something could not be done to a local cluster.

use std::io;
use std::path::PathBuf;

use banyan_client::CallError;
use banyan_topology::TopologyError;

use super::files::BinaryError;
use super::ports::PortsError;
use crate::cluster::access;
use crate::cluster::wait_for::Elapsed;
use banyan_pki::PkiError;

/// Why something could not be done to a cluster.
#[derive(Debug, thiserror::Error)]
pub enum ClusterError {
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
    #[error("{path} is not a valid topology")]
    Topology {
        path: PathBuf,
        #[source]
        source: TopologyError,
    },
    #[error("{path} holds no cluster: start one with `banyan cluster up`")]
    NoCluster { path: PathBuf },
    #[error("{path} holds a cluster already: `banyan cluster up` starts it")]
    Exists { path: PathBuf },
    #[error("{path} is not a cluster's state file: {reason}")]
    StateFile { path: PathBuf, reason: String },
    #[error(
        "the cluster in {path} is already running ({running} of its nodes): see `banyan cluster status`, or stop it with `banyan cluster down`"
    )]
    Running { path: PathBuf, running: usize },
    #[error(transparent)]
    Binary(#[from] BinaryError),
    #[error(transparent)]
    Ports(#[from] PortsError),
    #[error(transparent)]
    Pki(#[from] PkiError),
    #[error("no node is called {name}")]
    NoNode { name: String },
    #[error("{node} is not running")]
    NotRunning { node: String },
    #[error("{node} is still running")]
    StillRuns { node: String },
    #[error("no site with nodes is called {name}")]
    NoSite { name: String },
    #[error("cannot start {node}")]
    Start {
        node: String,
        #[source]
        source: io::Error,
    },
    #[error("cannot signal {node}")]
    Signal {
        node: String,
        #[source]
        source: io::Error,
    },
    #[error("{node} exited unexpectedly ({how}); the end of its log {log}:\n{tail}")]
    Ended {
        node: String,
        how: String,
        log: PathBuf,
        tail: String,
    },
    #[error(transparent)]
    Elapsed(#[from] Elapsed),
    #[error(
        "the nodes were started, but not all are ready: see `banyan cluster status` and their logs"
    )]
    CatchingUp(#[source] Elapsed),
    #[error("no access to the cluster")]
    Access(#[from] access::AccessError),
    #[error("the links of {node} could not be cut or healed")]
    Links {
        node: String,
        #[source]
        source: CallError,
    },
    #[error("cannot inject or clear a disk fault on {node}")]
    Disk {
        node: String,
        #[source]
        source: CallError,
    },
    #[error("{node} cannot recover the cluster: {said}")]
    Recover { node: String, said: String },
    #[error("the cluster could not be formed")]
    Bootstrap(#[source] CallError),
}
