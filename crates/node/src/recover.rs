//! `banyand recover`: the last resort when most voters are gone for good. `docs/runbooks/quorum-lost.md` leads through it.

use std::collections::BTreeSet;
use std::io::{self, Write as _};
use std::path::PathBuf;
use std::process::ExitCode;

use banyan_node::config::NodeConfig;
use banyan_node::node::{RecoveryOptions, Survivor};
use banyan_node::program::exit;
use banyan_wire::backup::RestoredState;
use banyan_wire::succession::describe;
use clap::Args;
use serde::Serialize;

/// Without `--confirm`, it only reports what would be kept and lost.
#[derive(Debug, Args)]
pub(crate) struct Recover {
    /// The node's configuration file; the node must be stopped
    #[arg(long, value_name = "FILE")]
    config: PathBuf,
    /// Permanently lost members; they can never rejoin
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    lost: Vec<String>,
    /// Also read this surviving data directory, or that of the node with this configuration file
    #[arg(long, value_name = "PATH", requires = "lost")]
    disk: Vec<PathBuf>,
    /// Continue from this node's own log, although the archive or another disk has later writes
    #[arg(long, requires = "lost")]
    discard_later: bool,
    /// Perform the recovery; takes the full cluster name
    #[arg(long, value_name = "CLUSTER", requires = "lost")]
    confirm: Option<String>,
    /// Print the result as one JSON object
    #[arg(long)]
    json: bool,
}

/// The shape of `--json`, documented in `docs/runbooks/quorum-lost.md`: it only grows.
#[derive(Serialize)]
struct Shape {
    cluster: String,
    node: String,
    /// The end of this node's log.
    last_log_term: u64,
    last_log_index: u64,
    /// Absent: nothing was applied.
    #[serde(skip_serializing_if = "Option::is_none")]
    applied_index: Option<u64>,
    voters: Vec<String>,
    lost: Vec<String>,
    /// The incarnation that this node is in now.
    incarnation: u64,
    /// The index at which it began, if it was begun by this command.
    #[serde(skip_serializing_if = "Option::is_none")]
    begun_at: Option<u64>,
    /// With `--lost`: what is kept and lost, as in a restore's report.
    #[serde(skip_serializing_if = "Option::is_none")]
    state: Option<RestoredState>,
}

pub(crate) fn run(arguments: &Recover) -> anyhow::Result<ExitCode> {
    let config = NodeConfig::load(&arguments.config)?.config;
    let cluster = config.topology().cluster().to_owned();
    if let Some(typed) = &arguments.confirm
        && *typed != cluster
    {
        writeln!(
            io::stderr(),
            "banyand: --confirm requires the full cluster name: {cluster}"
        )?;
        return Ok(ExitCode::from(exit::USAGE));
    }
    let survivor = Survivor::open(&config)?;
    let ended = recover(
        arguments,
        &survivor,
        cluster,
        config.node().name().to_owned(),
    );
    survivor.close();
    let shape = ended?;
    let mut out = io::stdout().lock();
    if arguments.json {
        writeln!(out, "{}", serde_json::to_string_pretty(&shape)?)?;
    } else {
        write!(out, "{}", words(&shape))?;
    }
    Ok(ExitCode::SUCCESS)
}

fn recover(
    arguments: &Recover,
    survivor: &Survivor,
    cluster: String,
    node: String,
) -> anyhow::Result<Shape> {
    let remains = &survivor.remains;
    let lost = survivor.ids(&arguments.lost)?;
    let (mut begun_at, mut state) = (None, None);
    if !lost.is_empty() {
        let options = RecoveryOptions {
            disks: arguments.disk.clone(),
            discard_later: arguments.discard_later,
            dry_run: arguments.confirm.is_none(),
        };
        let (begin, report) = survivor.recover(&lost, &options)?;
        (begun_at, state) = ((!options.dry_run).then_some(begin.index), Some(report));
    }
    let voters: BTreeSet<&String> = remains
        .voter_sets
        .iter()
        .flatten()
        .filter_map(|id| remains.members.get(id))
        .map(|member| &member.name)
        .collect();
    Ok(Shape {
        cluster,
        node,
        last_log_term: remains.last.term,
        last_log_index: remains.last.index,
        applied_index: remains.applied.map(|applied| applied.index),
        voters: voters.into_iter().cloned().collect(),
        lost: arguments.lost.clone(),
        incarnation: remains.incarnation + u64::from(begun_at.is_some()),
        begun_at,
        state,
    })
}

fn words(shape: &Shape) -> String {
    let Shape { node, cluster, .. } = shape;
    let holds = format!(
        "{node} holds the log of {cluster} to entry {} of term {}, in incarnation {}. Voters there: {}.\n",
        shape.last_log_index,
        shape.last_log_term,
        shape.incarnation,
        shape.voters.join(", ")
    );
    let lost = shape.lost.join(", ");
    let lines = shape.state.iter().flat_map(describe);
    let report = String::from_iter(lines.map(|line| line + "\n"));
    match shape.begun_at {
        Some(index) => format!(
            "{report}Report: recovery-report.json in the data directory.\n\
             Incarnation {} of {cluster} begins at entry {index}, with {node} as its only voter. Permanently removed: {lost}.\n\
             Start {node}, then promote the other surviving voters: banyan member promote NODE ...\n",
            shape.incarnation
        ),
        None if shape.lost.is_empty() => holds,
        None => format!(
            "{holds}It can be recovered without {lost}.\n{report}\
             Nothing was done: --confirm requires the full cluster name.\n"
        ),
    }
}
