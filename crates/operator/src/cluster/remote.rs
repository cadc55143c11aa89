//! Nodes on other machines: started and ended by the commands that the topology has for their sites.
//!
//! ```text
//! <directory>/topology.toml   with [sites.commands] at every site
//!             pki/            server-ca.pem, operator-ca.pem, and under clients/ the certificates and keys of the operator and the centre
//! ```
//! What a drill writes down goes beside them, as for a local cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

use banyan_topology::{Node, SiteCommand, SiteCommands, Topology};
use nix::sys::signal::Signal;
use tokio::runtime::{Handle, RuntimeFlavor};

use super::process::{NodeProcess, Starter};
use super::{ClusterError, Layout, LocalCluster};

/// No command to a machine takes longer: a node that is asked to stop has to hand over what it has.
const COMMAND_SECONDS: &str = "60";
/// Codes with which a command ends that did not get to the machine: that of `ssh`, those of a program that is not there or may not be run, and that of
/// `timeout`.
const UNREACHED: [i32; 5] = [124, 125, 126, 127, 255];

/// A node's process on another machine.
#[derive(Debug, Clone)]
pub(super) struct RemoteProcess {
    node: Node,
    commands: SiteCommands,
}

impl RemoteProcess {
    /// Whether it runs, as the command says that tells it. One that cannot be asked does not count as running.
    pub(super) fn runs(&self) -> bool {
        self.found().unwrap_or(false)
    }

    /// The same, or why it cannot be asked.
    fn found(&self) -> io::Result<bool> {
        let output = self.output(&self.commands.runs)?;
        match output.status.code() {
            Some(code) if !UNREACHED.contains(&code) => Ok(code == 0),
            _ => Err(io::Error::other(format!(
                "cannot determine whether {} is running: {}",
                self.node.name(),
                output.status
            ))),
        }
    }

    pub(super) fn start(&self) -> io::Result<()> {
        self.run(&self.commands.start)
    }

    /// Ends it; `false` where it did not run. There are commands for SIGTERM and SIGKILL alone.
    pub(super) fn signal(&self, signal: Signal) -> io::Result<bool> {
        let command = match signal {
            Signal::SIGTERM => &self.commands.stop,
            Signal::SIGKILL => &self.commands.kill,
            _ => return Err(io::Error::from(io::ErrorKind::Unsupported)),
        };
        match self.run(command) {
            Ok(()) => Ok(true),
            // What is gone already cannot be ended, and commands say so each in its own way.
            Err(error) if self.found()? => Err(error),
            Err(_) => Ok(false),
        }
    }

    fn run(&self, command: &SiteCommand) -> io::Result<()> {
        let output = self.output(command)?;
        if output.status.success() {
            return Ok(());
        }
        let (program, _) = command.for_node(&self.node);
        let said = String::from_utf8_lossy(&output.stderr);
        let text = format!("{program} ended with {}: {}", output.status, said.trim());
        Err(io::Error::other(text))
    }

    /// What the command brought forth. A line that hangs must not hold up the nodes behind others: `timeout` (coreutils) ends it.
    fn output(&self, command: &SiteCommand) -> io::Result<Output> {
        let (program, arguments) = command.for_node(&self.node);
        blocking(|| {
            Command::new("timeout")
                .args(["--signal=KILL", COMMAND_SECONDS, &program])
                .args(&arguments)
                .stdin(Stdio::null())
                .output()
        })
    }
}

/// Does what blocks. The tasks of a drill's load share these threads, and go on meanwhile.
pub(super) fn blocking<T>(work: impl FnOnce() -> T) -> T {
    let runtime = Handle::try_current().map(|runtime| runtime.runtime_flavor());
    match runtime {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        _ => work(),
    }
}

impl LocalCluster {
    /// The cluster to rehearse on: that of [`LocalCluster::remote`] where the directory has one, else one that was started here.
    ///
    /// # Errors
    /// As for both.
    pub fn for_drills(directory: &Path) -> Result<LocalCluster, ClusterError> {
        match LocalCluster::remote(directory) {
            Err(ClusterError::NoCluster { .. }) => LocalCluster::attach(directory),
            found => found,
        }
    }

    /// A cluster whose nodes run on other machines, for drills: the directory has its topology, with commands for every site, and the keys of
    /// its operator and its centre. Nothing in it is ever started or ended but by a drill.
    ///
    /// # Errors
    /// [`ClusterError::NoCluster`] where there is no topology, or a site of it has no commands.
    pub fn remote(directory: &Path) -> Result<LocalCluster, ClusterError> {
        let layout = Layout::new(directory)?;
        let no_cluster = || ClusterError::NoCluster {
            path: directory.to_owned(),
        };
        if !layout.topology().is_file() {
            return Err(no_cluster());
        }
        let topology = layout.read_topology()?;
        let processes = processes(&topology).ok_or_else(no_cluster)?;
        let leaving = layout
            .read_state()?
            .map_or_else(BTreeSet::new, |state| state.leaving);
        let nowhere = PathBuf::new();
        let mut cluster = LocalCluster::of(layout, topology, nowhere, Starter::new()?);
        cluster.processes = processes;
        cluster.leaving = leaving;
        Ok(cluster)
    }
}

/// The processes of all nodes; `None` where somebody's site has no commands.
fn processes(topology: &Topology) -> Option<BTreeMap<String, NodeProcess>> {
    let nodes = topology.nodes().iter();
    nodes
        .map(|node| {
            let commands = topology.site(node.site())?.commands()?.clone();
            let node = node.clone();
            let name = node.name().to_owned();
            let process = NodeProcess::Remote(RemoteProcess { node, commands });
            Some((name, process))
        })
        .collect()
}
