//! A whole cluster on one machine: its files, its processes, its state as its nodes tell it.
//!
//! ```text
//! <directory>/cluster.json    what runs: written at every start and end of a node
//!             topology.toml   as it runs, ports included
//!             contexts.toml   for `banyan --contexts`
//!             pki/            see banyan_pki
//!             nodes/<name>/   node.toml  data/  banyand.log
//!             abis/           abis.toml  data/  abis.log, if biometric matching was added
//! ```
//! Processes are known by id and start time, so that another program (`banyan cluster status|down`) finds them again and
//! nothing else is ever signalled.

mod abis;
mod absence;
pub mod access;
mod backups;
mod clients;
mod copying;
mod damaging;
mod disks;
mod error;
pub(crate) mod files;
mod in_place;
mod links;
pub mod lock;
mod ports;
mod process;
mod recovering;
mod remote;
mod restoring;
mod signals;
pub mod wait_for;
mod waiting;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_topology::{Node, NodeId, Topology};
use banyan_wire::v1;

use banyan_pki as pki;

pub use copying::Copy;
pub use error::ClusterError;
pub use files::{BinaryError, Layout, default_topology, find_banyand, new_key, topology_text};
pub use ports::{PortPolicy, PortsError, free_port};
pub use process::Lifetime;
pub use signals::Stopped;

use files::StateFile;
use process::{Launch, NodeProcess, Starter};

/// How to start a cluster.
#[derive(Debug, Clone)]
pub struct Options {
    /// A topology file.
    pub topology: PathBuf,
    /// Made if missing. One that holds a cluster already is started again as it is: its topology, keys and data stay.
    pub directory: PathBuf,
    /// The node's program; `None`: see [`find_banyand`].
    pub banyand: Option<PathBuf>,
    pub ports: PortPolicy,
    pub lifetime: Lifetime,
    /// Lines added to each node's configuration, for instance `[storage]` and its keys.
    pub extra_config: String,
    /// Whether a new cluster's nodes get `backup.declined`.
    pub declines_backups: bool,
    /// What is particular to some nodes, by name.
    pub particular: BTreeMap<String, Particular>,
    /// Where data directories stand; `None`: under `directory`.
    pub data_root: Option<PathBuf>,
    /// Nodes that something else plays, or that come later: they get ports, keys and a place in the membership, and no process.
    pub simulated: BTreeSet<String>,
    /// Time for the nodes to answer and for the cluster to have a leader.
    pub ready_within: Duration,
}

impl Options {
    /// Ports and places as the topology and the directory say; the nodes end with this program.
    pub fn new(topology: impl Into<PathBuf>, directory: impl Into<PathBuf>) -> Options {
        Options {
            topology: topology.into(),
            directory: directory.into(),
            banyand: None,
            ports: PortPolicy::Topology,
            lifetime: Lifetime::WithStarter,
            extra_config: String::new(),
            declines_backups: true,
            particular: BTreeMap::new(),
            data_root: None,
            simulated: BTreeSet::new(),
            ready_within: Duration::from_secs(60),
        }
    }
}

/// What is particular to one node of a cluster that is started.
#[derive(Debug, Clone, Default)]
pub struct Particular {
    /// Lines added to this node's configuration, behind those of all nodes.
    pub extra_config: String,
    /// A program with its arguments that becomes the node's, for instance `nsenter --net=… --`. It must not fork: signals go to its process id.
    pub wrapper: Vec<OsString>,
}

/// What is known of one node.
#[derive(Debug, Clone)]
pub struct NodeState {
    pub name: String,
    pub site: String,
    pub pid: Option<i32>,
    pub running: bool,
    /// What the node says of itself; `Err`: why it says nothing.
    pub status: Result<v1::StatusResponse, String>,
}

/// A local cluster, started here or found running.
#[derive(Debug)]
pub struct LocalCluster {
    layout: Layout,
    topology: Topology,
    banyand: PathBuf,
    lifetime: Lifetime,
    starter: Starter,
    processes: BTreeMap<String, NodeProcess>,
    /// Nodes that were made here and have not answered yet. Only they are started with the permission to form their data directories: a node
    /// that is started again on a directory without its data must be refused.
    unformed: BTreeSet<String>,
    /// Nodes that are being ended and have to come back: see [`LocalCluster::will_end`].
    leaving: BTreeSet<String>,
    simulated: BTreeSet<String>,
    /// Ids of the nodes that a recovery went on without. They are not started with the others: a majority of what the cluster was before could go on with that.
    lost: BTreeSet<u64>,
    /// Wrappers of nodes. A cluster that was found running has none: its nodes start as any.
    particular: BTreeMap<String, Particular>,
    ready_within: Duration,
    absence: Option<absence::Absence>,
}

impl LocalCluster {
    /// Starts all nodes, waits until they answer, forms the cluster, waits until it has a leader that all know.
    ///
    /// # Errors
    /// [`ClusterError`]; what was started is ended again, but after [`ClusterError::CatchingUp`].
    pub async fn start(options: Options) -> Result<LocalCluster, ClusterError> {
        let banyand = find_banyand(options.banyand.as_deref())?;
        let layout = Layout::new(&options.directory)?;
        let (topology, unformed, lost) = match layout.read_state()? {
            Some(state) => {
                let running = state.nodes.values().filter(|mark| mark.runs()).count();
                if running > 0 {
                    return Err(ClusterError::Running {
                        path: layout.directory,
                        running,
                    });
                }
                (layout.read_topology()?, state.unformed, state.lost)
            }
            None => {
                let topology = prepare(&layout, &options, true)?;
                let all = topology.nodes().iter().map(|node| node.name().to_owned());
                let unformed = all.collect();
                (topology, unformed, BTreeSet::new())
            }
        };
        let mut cluster = LocalCluster::of(layout, topology, banyand, Starter::new()?);
        cluster.lifetime = options.lifetime;
        cluster.unformed = unformed;
        cluster.lost = lost;
        cluster.simulated = options.simulated;
        cluster.particular = options.particular;
        cluster.ready_within = options.ready_within;
        if options.ports != PortPolicy::Given {
            // A second process of a node would end, and the first one answer in its place.
            let left = cluster.topology.nodes().iter();
            let mut left = left.filter(|node| !cluster.was_lost(node.name()));
            left.try_for_each(ports::must_be_free)?;
        }
        cluster.drop_copy()?;
        let started = cluster.start_all().await;
        if let Err(error) = started {
            // One that began with millions of persons may need longer than anybody waits: it goes on.
            let goes_on = matches!(error, ClusterError::CatchingUp(_));
            if !goes_on || cluster.lifetime == Lifetime::WithStarter {
                cluster.end_all();
            }
            return Err(error);
        }
        Ok(cluster)
    }

    /// Makes topology, keys and configurations of a new cluster, and starts nothing: a population may be loaded first.
    ///
    /// # Errors
    /// [`ClusterError::Exists`] where there is one already; [`ClusterError`] as for a start.
    pub fn prepare(options: &Options) -> Result<LocalCluster, ClusterError> {
        Self::prepare_with(options, true)
    }

    /// As [`LocalCluster::prepare`], but the nodes get master keys only if `encrypted`.
    ///
    /// # Errors
    /// The same.
    pub fn prepare_with(options: &Options, encrypted: bool) -> Result<LocalCluster, ClusterError> {
        let banyand = find_banyand(options.banyand.as_deref())?;
        let layout = Layout::new(&options.directory)?;
        if layout.read_state()?.is_some() {
            let path = layout.directory;
            return Err(ClusterError::Exists { path });
        }
        let topology = prepare(&layout, options, encrypted)?;
        let mut cluster = LocalCluster::of(layout, topology, banyand, Starter::new()?);
        cluster.lifetime = options.lifetime;
        cluster.unformed = cluster.node_names().into_iter().collect();
        cluster.write_state()?;
        Ok(cluster)
    }

    /// Finds a cluster that another program started.
    ///
    /// # Errors
    /// [`ClusterError::NoCluster`] when the directory holds none.
    pub fn attach(directory: &Path) -> Result<LocalCluster, ClusterError> {
        let layout = Layout::new(directory)?;
        let state = layout
            .read_state()?
            .ok_or_else(|| ClusterError::NoCluster {
                path: directory.to_owned(),
            })?;
        let topology = layout.read_topology()?;
        let mut cluster = LocalCluster::of(layout, topology, state.banyand, Starter::new()?);
        let found = state.nodes.into_iter();
        cluster.processes = found
            .map(|(name, mark)| (name, NodeProcess::Found(mark)))
            .collect();
        cluster.unformed = state.unformed;
        cluster.leaving = state.leaving;
        cluster.lost = state.lost;
        Ok(cluster)
    }

    /// Changes the server binary for the nodes that start from now on.
    ///
    /// # Errors
    /// The binary is missing, or the cluster's state cannot be written.
    pub fn set_banyand(&mut self, path: &Path) -> Result<(), ClusterError> {
        self.banyand = find_banyand(Some(path))?;
        self.write_state()
    }

    /// A cluster of which nothing runs, and whose nodes go on without this program.
    fn of(layout: Layout, topology: Topology, banyand: PathBuf, starter: Starter) -> LocalCluster {
        LocalCluster {
            layout,
            topology,
            banyand,
            lifetime: Lifetime::Detached,
            starter,
            processes: BTreeMap::new(),
            unformed: BTreeSet::new(),
            leaving: BTreeSet::new(),
            simulated: BTreeSet::new(),
            lost: BTreeSet::new(),
            particular: BTreeMap::new(),
            ready_within: Duration::from_secs(60),
            absence: None,
        }
    }

    /// The topology as it runs.
    pub fn topology(&self) -> &Topology {
        &self.topology
    }

    /// Where its files are.
    pub fn layout(&self) -> &Layout {
        &self.layout
    }

    /// Asks all nodes at once what they know.
    ///
    /// # Errors
    /// Only when there is no way in at all; a node that does not answer says so in its state.
    pub async fn status(&mut self) -> Result<Vec<NodeState>, ClusterError> {
        let operator = self.operator()?;
        let mut answers = access::status_of_all(&operator, &self.node_names()).await;
        let (mut states, running) = (Vec::new(), self.running());
        for node in self.topology.nodes() {
            let mark = self.processes.get(node.name()).and_then(NodeProcess::mark);
            states.push(NodeState {
                name: node.name().to_owned(),
                site: node.site().to_owned(),
                pid: mark.map(|mark| mark.pid),
                running: running.iter().any(|it| it == node.name()),
                status: answers
                    .remove(node.name())
                    .unwrap_or_else(|| Err("was not asked".to_owned())),
            });
        }
        Ok(states)
    }

    /// The names of all nodes, in the order of the topology.
    pub fn node_names(&self) -> Vec<String> {
        self.topology
            .nodes()
            .iter()
            .map(|node| node.name().to_owned())
            .collect()
    }

    /// The same without those that a recovery went on without.
    pub fn nodes_left(&self) -> Vec<String> {
        let mut nodes = self.node_names();
        nodes.retain(|name| !self.was_lost(name));
        nodes
    }

    fn was_lost(&self, name: &str) -> bool {
        let id = self.node_id(name);
        id.is_some_and(|id| self.lost.contains(&id.get()))
    }

    /// The names of the nodes that run.
    pub fn running(&mut self) -> Vec<String> {
        if self.is_remote() {
            let states = self.remote_states(&self.node_names()).into_iter();
            return Vec::from_iter(states.filter(|it| it.1 == Some(true)).map(|it| it.0));
        }
        self.processes
            .iter_mut()
            .filter_map(|(name, process)| process.runs().then(|| name.clone()))
            .collect()
    }

    /// The process ids of the nodes that run, by name.
    pub fn process_ids(&mut self) -> BTreeMap<String, i32> {
        self.processes
            .iter_mut()
            .filter_map(|(name, process)| {
                let mark = process.runs().then(|| process.mark())??;
                Some((name.clone(), mark.pid))
            })
            .collect()
    }

    /// How a node ended that was started here and has ended by itself, for instance `exit status: 1`. `None`: it runs, or was ended by
    /// [`LocalCluster::kill`].
    pub fn ended_with(&mut self, name: &str) -> Option<String> {
        let status = self.processes.get_mut(name)?.exit_status()?;
        Some(status.to_string())
    }

    /// The names of a site's nodes.
    ///
    /// # Errors
    /// [`ClusterError::NoSite`].
    pub fn nodes_at(&self, site: &str) -> Result<Vec<String>, ClusterError> {
        let nodes: Vec<String> = self
            .topology
            .nodes_at(site)
            .map(|node| node.name().to_owned())
            .collect();
        if nodes.is_empty() {
            return Err(ClusterError::NoSite {
                name: site.to_owned(),
            });
        }
        Ok(nodes)
    }

    /// Starts one node that does not run, on its old data. Returns when the process runs; see [`LocalCluster::wait_answering`].
    ///
    /// # Errors
    /// [`ClusterError::NoNode`], [`ClusterError::Start`].
    pub fn start_node(&mut self, name: &str) -> Result<(), ClusterError> {
        if self.topology.node(name).is_none() {
            return Err(ClusterError::NoNode {
                name: name.to_owned(),
            });
        }
        if self.processes.get_mut(name).is_some_and(NodeProcess::runs) {
            // Somebody else brought it back.
            return match self.leaving.remove(name) {
                true => self.write_state(),
                false => Ok(()),
            };
        }
        if let Some(process) = self.remote_process(name) {
            process.start().map_err(|source| ClusterError::Start {
                node: name.to_owned(),
                source,
            })?;
            self.leaving.remove(name);
            return self.write_state();
        }
        let process = self
            .starter
            .start(Launch {
                wrapper: self.wrapper(name),
                banyand: self.banyand.clone(),
                config: self.layout.node_config(name),
                log: self.layout.node_log(name),
                lifetime: self.lifetime,
                first_start: self.unformed.contains(name),
            })
            .map_err(|source| ClusterError::Start {
                node: name.to_owned(),
                source,
            })?;
        self.processes.insert(name.to_owned(), process);
        self.leaving.remove(name);
        self.write_state()
    }

    fn wrapper(&self, name: &str) -> Vec<OsString> {
        let particular = self.particular.get(name);
        particular.map_or_else(Vec::new, |particular| particular.wrapper.clone())
    }

    async fn start_all(&mut self) -> Result<(), ClusterError> {
        let mut nodes = self.nodes_left();
        nodes.retain(|name| !self.simulated.contains(name));
        for name in &nodes {
            self.layout.check_master_key(name)?;
        }
        for name in &nodes {
            self.start_node(name)?;
        }
        self.wait_answering(&nodes, self.ready_within).await?;
        self.form().await?;
        let level = self.wait_caught_up(&nodes, self.ready_within).await;
        level.map(drop).map_err(|error| match error {
            ClusterError::Elapsed(elapsed) => ClusterError::CatchingUp(elapsed),
            error => error,
        })
    }

    /// Forms the cluster; a no-op for one that is formed. Tried again while the first node is still electing itself.
    async fn form(&mut self) -> Result<(), ClusterError> {
        let operator = self.operator()?;
        let left = self.topology.voters();
        let left = left.filter(|node| !self.was_lost(node.name()));
        let Some(first) = left.min_by_key(|node| node.id()).map(Node::name) else {
            return Ok(());
        };
        let mut last = None;
        let formed = wait_for::condition("forming the cluster", self.ready_within, async || {
            let error = match operator.init_cluster(first).await {
                Ok(_) => return Ok(()),
                Err(error) => error,
            };
            let reason = access::reason(&error);
            last = Some(error);
            Err(reason)
        })
        .await;
        match (formed, last) {
            (Ok(()), _) => Ok(()),
            (Err(_), Some(error)) => Err(ClusterError::Bootstrap(error)),
            (Err(elapsed), None) => Err(elapsed.into()),
        }
    }

    fn write_state(&self) -> Result<(), ClusterError> {
        self.layout.write_state(&StateFile {
            cluster: self.topology.cluster().to_owned(),
            banyand: self.banyand.clone(),
            nodes: self
                .processes
                .iter()
                .filter_map(|(name, process)| Some((name.clone(), process.mark()?)))
                .collect(),
            unformed: self.unformed.clone(),
            leaving: self.leaving.clone(),
            lost: self.lost.clone(),
        })
    }

    /// Ends the nodes that another program, such as a drill, has restarted.
    fn end_restarted(&self) {
        if let Ok(Some(state)) = self.layout.read_state() {
            for mark in state.nodes.into_values() {
                NodeProcess::Found(mark).end_now();
            }
        }
    }

    fn end_all(&mut self) {
        for process in self.processes.values_mut() {
            process.end_now();
        }
        self.processes.clear();
        #[expect(
            clippy::let_underscore_must_use,
            reason = "readers of the state file check whether its processes still run"
        )]
        let _ = self.write_state();
    }

    /// The node id of a name, for calls that take one.
    pub fn node_id(&self, name: &str) -> Option<NodeId> {
        self.topology.node(name).map(Node::id)
    }
}

impl Drop for LocalCluster {
    fn drop(&mut self) {
        if self.lifetime == Lifetime::WithStarter && !self.processes.is_empty() {
            self.end_restarted();
            self.end_all();
        }
    }
}

/// Settles the ports and writes topology, keys, contexts and configurations of a new cluster.
fn prepare(layout: &Layout, options: &Options, encrypted: bool) -> Result<Topology, ClusterError> {
    let topology = ports::settle(&files::read_topology(&options.topology)?, options.ports)?;
    // They are those of the real sites, which nobody means who starts a cluster here.
    let topology = topology.without_commands();
    layout.write_topology(&topology)?;
    pki::create_local(&pki::Options {
        directory: &layout.pki(),
        topology: &topology,
        valid_days: pki::VALID_DAYS,
    })?;
    layout.write_contexts(&topology)?;
    layout.add_citizen(&topology, 1)?;
    layout.write_node_configs(&topology, options, encrypted)?;
    Ok(topology)
}
