//! `banyan cluster`: forms and inspects clusters, and runs one on this machine.

pub(crate) mod backup;
mod causes;
pub(super) mod check;
pub(crate) mod deploy;
pub(crate) mod digest;
pub(crate) mod drill;
mod findings;
pub(super) mod init;
pub(crate) mod job;
pub(crate) mod key;
pub(crate) mod leader;
pub(super) mod links;
pub(crate) mod member;
mod observe;
mod outlook;
pub(crate) mod pki;
pub(crate) mod recover;
pub(super) mod report;
pub(super) mod revoke;
pub(super) mod set_time;
pub(super) mod status;
pub(crate) mod upgrade;
pub(crate) mod verify;

use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_operator::cluster::{ClusterError, Lifetime, LocalCluster, Options, default_topology};
use banyan_pki::ABIS;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use crate::cluster::pki::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Generate keys and configuration files for a new local cluster without starting it
    Prepare(Prepare),
    /// Start a local cluster from a topology, or start the missing nodes of a running one
    Up(Up),
    /// Form a cluster from nodes that were started with `--first-start`; safe to repeat
    Init(init::Init),
    /// Set the registry's time to the voters' clocks, after a clock jump or a long shutdown
    SetTime(set_time::SetTime),
    /// Revoke certificates or document keys on every node, permanently
    Revoke(revoke::Revoke),
    /// Show the status reported by each node
    Status,
    /// Exit non-zero unless there is a leader, writes are accepted, the survival goal is held,
    /// replicas agree and backups are recent
    Check,
    /// Write one archive of every node's status, versions, configuration, metrics and recent logs
    Report(report::Report),
    /// Cut a site of a local cluster off from the others, for 15 minutes or until `cluster heal`
    Cut(links::Cut),
    /// Reconnect all sites of a local cluster
    Heal(links::Heal),
    /// Stop the nodes started by `cluster up`, keeping their data
    Down(Down),
}

#[derive(Debug, Args)]
pub(crate) struct Prepare {
    /// Do not encrypt the data directories
    #[arg(long)]
    no_encryption: bool,
    /// Topology file
    #[arg(long, value_name = "FILE", default_value = default_topology())]
    topology: PathBuf,
    /// Directory for keys, data and logs; must not already contain a cluster
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Up {
    /// Topology file
    #[arg(long, value_name = "FILE", default_value = default_topology())]
    topology: PathBuf,
    /// Directory for keys, data and logs; an existing cluster in it is restarted
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
    /// Path to the server binary [default: the running cluster's, or banyand next to this binary]
    #[arg(long, value_name = "FILE")]
    banyand: Option<PathBuf>,
    /// Add the biometric matching service, banyan-abis; it then starts and stops with the cluster
    #[arg(long)]
    abis: bool,
    /// Do not encrypt the data directories of a new cluster
    #[arg(long)]
    no_encryption: bool,
    /// Seconds to wait for all nodes to become ready
    #[arg(long, value_name = "SECONDS", default_value_t = 60, value_parser = clap::value_parser!(u64).range(1..=600))]
    wait: u64,
    /// Only show what would be started
    #[arg(long)]
    dry_run: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Down {
    /// Directory passed to `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = "target/demo")]
    dir: PathBuf,
    /// Seconds to wait for a node to transfer leadership and stop before killing it
    #[arg(long, value_name = "SECONDS", default_value_t = 20, value_parser = clap::value_parser!(u64).range(1..=300))]
    grace: u64,
    /// Only show what would be stopped
    #[arg(long)]
    dry_run: bool,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Prepare(arguments) => prepare(global, arguments),
        Command::Up(up) => start(global, up).await,
        Command::Init(arguments) => init::run(global, &arguments).await,
        Command::SetTime(arguments) => set_time::run(global, arguments).await,
        Command::Revoke(arguments) => Box::pin(arguments.run(global)).await,
        Command::Status => status::run(global).await,
        Command::Check => check::run(global).await,
        Command::Report(arguments) => Box::pin(report::run(global, &arguments)).await,
        Command::Cut(cut) => Box::pin(cut.run(global)).await,
        Command::Heal(heal) => Box::pin(heal.run(global)).await,
        Command::Down(down) => stop(global, &down).await,
    }
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Prepared {
    directory: String,
    contexts: String,
    nodes: Vec<String>,
    /// The node at which the cluster begins, and its configuration: what `banyan import --offline` takes.
    first_voter: String,
    first_voter_config: String,
}

fn prepare(global: &Global, arguments: Prepare) -> Result<Exit, Failure> {
    // These files are there to be edited, and to take real data.
    let options = Options {
        declines_backups: false,
        ..Options::new(arguments.topology, arguments.dir)
    };
    let cluster = LocalCluster::prepare_with(&options, !arguments.no_encryption)
        .map_err(|error| cluster_failure(&error))?;
    let topology = cluster.topology();
    let first = topology.first_voter();
    let first = first.map_or("", |node| node.name()).to_owned();
    let directory = options.directory.display().to_string();
    let config = options
        .directory
        .join("nodes")
        .join(&first)
        .join("node.toml");
    let shape = Prepared {
        contexts: options
            .directory
            .join("contexts.toml")
            .display()
            .to_string(),
        nodes: cluster.node_names(),
        first_voter_config: config.display().to_string(),
        first_voter: first,
        directory,
    };
    global.output().answer(&shape, || {
        format!(
            "{} nodes are prepared in {}, and none is running.\n  banyan import FILE --offline {} --confirm {}   # fill the cluster before its first start\n  banyan cluster up --dir {}",
            shape.nodes.len(),
            shape.directory,
            shape.first_voter_config,
            topology.cluster(),
            shape.directory
        )
    });
    Ok(Exit::Done)
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Started {
    dry_run: bool,
    directory: String,
    contexts: String,
    nodes: Vec<String>,
}

async fn start(global: &Global, up: Up) -> Result<Exit, Failure> {
    let mut options = Options::new(&up.topology, &up.dir);
    options.banyand = up.banyand.clone();
    options.lifetime = Lifetime::Detached;
    options.ready_within = Duration::from_secs(up.wait);
    if up.no_encryption {
        match find(&up.dir) {
            Some(it)
                if it
                    .node_names()
                    .iter()
                    .any(|node| it.layout().master_key(node).exists()) =>
            {
                return Err(Failure::usage(
                    "--no-encryption applies to a new cluster, and this one is encrypted",
                ));
            }
            None if !up.dry_run => {
                LocalCluster::prepare_with(&options, false)
                    .map_err(|error| cluster_failure(&error))?;
            }
            _ => {}
        }
    }
    if let Some(path) = up.banyand.as_deref().filter(|_| !up.dry_run)
        && let Some(mut cluster) = find(&up.dir)
    {
        cluster
            .set_banyand(path)
            .map_err(|error| cluster_failure(&error))?;
    }
    if up.abis && !up.dry_run {
        let cluster = find(&up.dir).map_or_else(|| LocalCluster::prepare(&options), Ok);
        cluster
            .and_then(|mut it| it.add_abis())
            .map_err(|error| cluster_failure(&error))?;
    }
    let mut here = find(&up.dir);
    if let Some(cluster) = &mut here
        && lacks_some(cluster)
    {
        return complete(global, &up, cluster).await;
    }
    let nodes = match &here {
        Some(cluster) => cluster.nodes_left(),
        None => {
            let topology = read_topology(&up.topology)?;
            let nodes = topology.nodes().iter();
            nodes.map(|node| node.name().to_owned()).collect()
        }
    };
    let shape = Started {
        dry_run: up.dry_run,
        directory: up.dir.display().to_string(),
        contexts: up.dir.join("contexts.toml").display().to_string(),
        nodes,
    };
    if up.dry_run {
        global.output().answer(&shape, || {
            format!(
                "Would start {} in {}.",
                shape.nodes.join(", "),
                shape.directory
            )
        });
        return Ok(Exit::Done);
    }
    if !global.json {
        note(&format!(
            "starting {} nodes in {} ...",
            shape.nodes.len(),
            shape.directory
        ));
    }
    // A detached cluster outlives this value and this program.
    let cluster = LocalCluster::start(options)
        .await
        .map_err(|error| cluster_failure(&error))?;
    start_abis(global, &up, &cluster).await?;
    global.output().answer(&shape, || {
        let usual = shape.directory == "target/demo";
        let contexts = if usual {
            String::new()
        } else {
            format!(" --contexts {}", shape.contexts)
        };
        format!(
            "All {} nodes are running and agree on the leader.\n  banyan{contexts} cluster status\n  banyan{contexts} --as centre@central import FILE\n  banyan cluster down --dir {}",
            shape.nodes.len(),
            shape.directory
        )
    });
    Ok(Exit::Done)
}

async fn start_abis(global: &Global, up: &Up, cluster: &LocalCluster) -> Result<(), Failure> {
    if cluster.abis_runs() == Some(false) && !global.json {
        note("starting banyan-abis ...");
    }
    let started = cluster.start_abis(Duration::from_secs(up.wait)).await;
    started.map_err(|error| cluster_failure(&error))
}

/// The cluster that a directory has already.
fn find(directory: &Path) -> Option<LocalCluster> {
    // Attaching would make the directory.
    LocalCluster::attach(directory.is_dir().then_some(directory)?).ok()
}

/// Whether some of its nodes run and others do not.
fn lacks_some(cluster: &mut LocalCluster) -> bool {
    let running = cluster.running();
    let runs = |name: &String| running.contains(name);
    !running.is_empty()
        && (!cluster.nodes_left().iter().all(runs) || cluster.abis_runs() == Some(false))
}

/// Starts the nodes that a running cluster lacks.
async fn complete(global: &Global, up: &Up, cluster: &mut LocalCluster) -> Result<Exit, Failure> {
    let running = cluster.running();
    let mut nodes = cluster.nodes_left();
    nodes.retain(|node| !running.contains(node));
    let abis = (cluster.abis_runs() == Some(false)).then(|| ABIS.to_owned());
    if !up.dry_run {
        // A drill that has taken them away brings them back itself.
        let _custody = drill::custody(cluster)?;
        let restored = cluster.restore(Duration::from_secs(up.wait)).await;
        nodes = restored.map_err(|error| cluster_failure(&error))?;
        start_abis(global, up, cluster).await?;
    }
    nodes.extend(abis);
    let shape = Started {
        dry_run: up.dry_run,
        directory: up.dir.display().to_string(),
        contexts: up.dir.join("contexts.toml").display().to_string(),
        nodes,
    };
    global.output().answer(&shape, || {
        let names = shape.nodes.join(", ");
        if shape.dry_run {
            format!("Would start {names}; the others are running.")
        } else {
            format!("Started {names}: all nodes are running and have caught up.")
        }
    });
    Ok(Exit::Done)
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Stopped {
    dry_run: bool,
    directory: String,
    stopped: Vec<String>,
    killed: Vec<String>,
}

/// The cluster that `cluster up` has started in a directory.
fn attach(directory: &Path) -> Result<LocalCluster, Failure> {
    // Attaching would make the directory; a mistyped one must not come into being.
    if !directory.is_dir() {
        return Err(Failure::new(
            Exit::NotFound,
            format!("{} is not a directory", directory.display()),
        ));
    }
    LocalCluster::attach(directory).map_err(|error| cluster_failure(&error))
}

async fn stop(global: &Global, down: &Down) -> Result<Exit, Failure> {
    let mut cluster = attach(&down.dir)?;
    // A drill would start the nodes again.
    let _custody = match down.dry_run {
        true => None,
        false => Some(drill::custody(&cluster)?),
    };
    let mut running = cluster.running();
    running.extend((cluster.abis_runs() == Some(true)).then(|| ABIS.to_owned()));
    let mut killed = if down.dry_run {
        Vec::new()
    } else {
        cluster
            .stop(Duration::from_secs(down.grace))
            .await
            .map_err(|error| cluster_failure(&error))?
            .late
    };
    if !down.dry_run && cluster.stop_abis(Duration::from_secs(down.grace)).await {
        killed.push(ABIS.into());
    }
    let shape = Stopped {
        dry_run: down.dry_run,
        directory: down.dir.display().to_string(),
        stopped: running,
        killed,
    };
    global.output().answer(&shape, || {
        let names = if shape.stopped.is_empty() {
            "nothing".to_owned()
        } else {
            shape.stopped.join(", ")
        };
        let verb = if shape.dry_run {
            "Would stop"
        } else {
            "Stopped"
        };
        let late = if shape.killed.is_empty() {
            String::new()
        } else {
            format!(
                " These did not stop in time and were killed: {}.",
                shape.killed.join(", ")
            )
        };
        format!(
            "{verb} {names}. The data stays in {}.{late}",
            shape.directory
        )
    });
    Ok(Exit::Done)
}

/// A cluster's error with its exit code.
pub(crate) fn cluster_failure(error: &ClusterError) -> Failure {
    let exit = match error {
        ClusterError::NoCluster { .. }
        | ClusterError::NoNode { .. }
        | ClusterError::NoSite { .. } => Exit::NotFound,
        ClusterError::Running { .. }
        | ClusterError::Exists { .. }
        | ClusterError::Topology { .. }
        | ClusterError::Binary(_) => Exit::Usage,
        ClusterError::Elapsed(_) | ClusterError::CatchingUp(_) | ClusterError::Bootstrap(_) => {
            Exit::Unavailable
        }
        ClusterError::File { path, .. } if path.ends_with("master.key") => {
            return Failure::of_banyand(Exit::Fault, error);
        }
        // Earlier lines of the log may be from another run.
        ClusterError::Ended { tail, .. }
            if tail.lines().last().is_some_and(|it| {
                it.contains(banyan_wire::errors::Code::EncryptionKey.label())
            }) =>
        {
            return Failure::of_banyand(Exit::Fault, error);
        }
        _ => Exit::Fault,
    };
    Failure::because(exit, error)
}
