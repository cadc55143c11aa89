//! Nodes on other machines, started and stopped by their site's commands or over SSH.
//!
//! ```text
//! <directory>/topology.toml   optionally with [sites.commands]
//!             deploy.json     if `banyan deploy` manages the hosts: sites without commands use SSH
//!             control         otherwise, the script for sites without commands
//!             pki/            the CAs' certificates, and the operator's and the centre's keys
//! ```
//! What a drill writes down goes beside them, as for a local cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::thread;
use std::time::Duration;

use banyan_topology::{Node, SiteCommand, SiteCommands, Topology};
use nix::sys::signal::Signal;
use tokio::runtime::{Handle, RuntimeFlavor};

use super::process::{NodeProcess, Starter};
use super::{ClusterError, Layout, LocalCluster};
use crate::host::{self, CONFIG_DIR, DEPLOY_RECORD, Presence, UNREACHED};

/// Enough for a node to hand over leadership and stop.
const COMMAND_LIMIT: Duration = Duration::from_secs(60);
/// Tells a site's command after how many seconds the host should start the node by itself.
const RESTART_AFTER: &str = "BANYAN_RESTART_AFTER";

#[derive(Debug, Clone, Copy)]
enum Verb {
    Start,
    Stop,
    Kill,
    Freeze,
    Runs,
}

/// A node's process on another machine.
#[derive(Debug, Clone)]
pub(super) struct RemoteProcess {
    node: Node,
    /// `None`: systemd over SSH.
    commands: Option<SiteCommands>,
    is_deployed: bool,
    /// How long a drill keeps the node stopped.
    pub(super) outage: Duration,
}

impl RemoteProcess {
    /// Whether it runs, as the command says that tells it. One that cannot be asked does not count as running.
    pub(super) fn runs(&self) -> bool {
        self.found().unwrap_or(false)
    }

    /// The same, or why it cannot be asked.
    pub(super) fn found(&self) -> io::Result<bool> {
        let output = self.output(Verb::Runs)?;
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
        self.run(Verb::Start)?;
        if self.is_deployed && self.commands.is_some() {
            #[expect(
                clippy::let_underscore_must_use,
                reason = "this only cancels a timer, which otherwise finds the node running"
            )]
            let _ = self.on_host(&["start_node", self.node.name()]);
        }
        Ok(())
    }

    /// Has the host start the node after the outage, even if this machine is gone by then.
    pub(super) fn schedule_start(&self) -> io::Result<()> {
        match self.is_deployed {
            true => self.on_host(&["revive", self.node.name(), &self.restart_after()]),
            false => Ok(()),
        }
    }

    fn restart_after(&self) -> String {
        (self.outage + COMMAND_LIMIT).as_secs().to_string()
    }

    fn on_host(&self, call: &[&str]) -> io::Result<()> {
        let done = blocking(|| {
            host::on_host(
                self.node.host(),
                Presence::Unknown,
                call,
                None,
                COMMAND_LIMIT,
            )
        });
        done.map(drop).map_err(io::Error::other)
    }

    /// Whether there is a command that freezes it. A script from before 0.5 has none.
    fn can_freeze(&self) -> bool {
        let Some(commands) = &self.commands else {
            return true;
        };
        if commands.freeze != Some(SiteCommand::of_control_script("freeze")) {
            return commands.freeze.is_some();
        }
        let asked = self.execute(&SiteCommand::of_control_script("can-freeze"));
        asked.is_ok_and(|it| it.status.success())
    }

    /// Ends or freezes it; `false` where it did not run. Other signals have no command.
    pub(super) fn signal(&self, signal: Signal) -> io::Result<bool> {
        let verb = match signal {
            Signal::SIGTERM => Verb::Stop,
            Signal::SIGKILL => Verb::Kill,
            Signal::SIGSTOP => Verb::Freeze,
            _ => return Err(io::Error::from(io::ErrorKind::Unsupported)),
        };
        match self.run(verb) {
            Ok(()) => Ok(true),
            // What is gone already cannot be ended, and commands say so each in its own way.
            Err(error) if self.found()? => Err(error),
            Err(_) => Ok(false),
        }
    }

    fn run(&self, verb: Verb) -> io::Result<()> {
        let output = self.output(verb)?;
        if output.status.success() {
            return Ok(());
        }
        let command = self.command(verb);
        let program = command.map_or("ssh".into(), |it| it.for_node(&self.node).0);
        let said = String::from_utf8_lossy(&output.stderr);
        let text = format!("{program} ended with {}: {}", output.status, said.trim());
        Err(io::Error::other(text))
    }

    fn command(&self, verb: Verb) -> Option<&SiteCommand> {
        let commands = self.commands.as_ref()?;
        match verb {
            Verb::Start => Some(&commands.start),
            Verb::Stop => Some(&commands.stop),
            Verb::Kill => Some(&commands.kill),
            Verb::Freeze => commands.freeze.as_ref(),
            Verb::Runs => Some(&commands.runs),
        }
    }

    /// The command line that an operator can use to start the node.
    pub(super) fn start_command(&self) -> String {
        let (host, name) = (self.node.host(), self.node.name());
        match self.command(Verb::Start).map(|it| it.for_node(&self.node)) {
            Some((program, arguments)) => format!("{program} {}", arguments.join(" ")),
            None => format!("ssh {host} sudo systemctl start banyand@{name}"),
        }
    }

    fn output(&self, verb: Verb) -> io::Result<Output> {
        if self.commands.is_none() {
            let function = match verb {
                Verb::Start => "start_node",
                Verb::Stop => "stop_node",
                Verb::Kill => "kill_node",
                Verb::Freeze => "freeze_node",
                Verb::Runs => "runs",
            };
            let call = [function, self.node.name()];
            return blocking(|| {
                host::output(
                    self.node.host(),
                    Presence::Unknown,
                    &call,
                    None,
                    COMMAND_LIMIT,
                )
            });
        }
        self.execute(self.command(verb).ok_or(io::ErrorKind::Unsupported)?)
    }

    /// Runs a site's command under `timeout` (coreutils), so that a hung line delays no other node.
    fn execute(&self, command: &SiteCommand) -> io::Result<Output> {
        let (program, arguments) = command.for_node(&self.node);
        blocking(|| {
            Command::new("timeout")
                .args([
                    "--signal=KILL",
                    &COMMAND_LIMIT.as_secs().to_string(),
                    &program,
                ])
                .args(&arguments)
                .env(RESTART_AFTER, self.restart_after())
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

    /// A cluster whose nodes run on other machines, for drills: the directory has its topology and the keys of
    /// its operator and its centre. Nothing in it is ever started or ended but by a drill.
    ///
    /// # Errors
    /// [`ClusterError::NoCluster`] where there is no topology, or no way to control one of its sites.
    pub fn remote(directory: &Path) -> Result<LocalCluster, ClusterError> {
        let layout = Layout::new(directory)?;
        let no_cluster = || ClusterError::NoCluster {
            path: directory.to_owned(),
        };
        if !layout.topology().is_file() {
            return Err(no_cluster());
        }
        let topology = layout.read_topology()?;
        let processes = processes(&topology, &layout.directory).ok_or_else(no_cluster)?;
        let leaving = layout
            .read_state()?
            .map_or_else(BTreeSet::new, |state| state.leaving);
        let nowhere = PathBuf::new();
        let mut cluster = LocalCluster::of(layout, topology, nowhere, Starter::new()?);
        cluster.processes = processes;
        cluster.leaving = leaving;
        Ok(cluster)
    }

    /// Whether the nodes run on other machines.
    pub fn is_remote(&self) -> bool {
        self.banyand.as_os_str().is_empty()
    }

    /// Whether [`LocalCluster::send_freeze`] has a way to freeze all of these nodes.
    pub fn can_freeze(&self, nodes: &[String]) -> bool {
        let mut remote = nodes.iter().filter_map(|it| self.remote_process(it));
        remote.all(RemoteProcess::can_freeze)
    }

    /// This directory's copy of a file that the nodes have at `path`.
    pub fn own_copy(&self, path: &str) -> String {
        match Path::new(path).strip_prefix(CONFIG_DIR) {
            Ok(file) if self.is_remote() => self.layout.directory.join(file).display().to_string(),
            _ => path.to_owned(),
        }
    }

    pub(super) fn remote_process(&self, name: &str) -> Option<&RemoteProcess> {
        match self.processes.get(name)? {
            NodeProcess::Remote(process) => Some(process),
            _ => None,
        }
    }

    /// Asks all hosts at once whether these nodes run. `None`: the host cannot be asked.
    pub(super) fn remote_states(&self, nodes: &[String]) -> BTreeMap<String, Option<bool>> {
        let processes = nodes
            .iter()
            .filter_map(|it| Some((it, self.remote_process(it)?)));
        blocking(|| {
            thread::scope(|scope| {
                let asked = processes.map(|(name, it)| (name, scope.spawn(|| it.found().ok())));
                let asked = Vec::from_iter(asked).into_iter();
                asked
                    .map(|(name, it)| (name.clone(), it.join().ok().flatten()))
                    .collect()
            })
        })
    }
}

/// The processes of all nodes; `None` if a site cannot be controlled.
fn processes(topology: &Topology, directory: &Path) -> Option<BTreeMap<String, NodeProcess>> {
    let is_deployed = directory.join(DEPLOY_RECORD).exists();
    let has_script = directory.join("control").is_file();
    let nodes = topology.nodes().iter();
    nodes
        .map(|node| {
            let commands = match topology.site(node.site())?.commands() {
                None if is_deployed => None,
                None if has_script => Some(SiteCommands::of_control_script()),
                commands => Some(commands?.clone()),
            };
            let process = RemoteProcess {
                node: node.clone(),
                commands,
                is_deployed,
                outage: Duration::ZERO,
            };
            Some((node.name().to_owned(), NodeProcess::Remote(process)))
        })
        .collect()
}
