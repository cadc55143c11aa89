//! `banyan drill`: rehearsed losses on a local cluster, planned, run, measured and filed.

pub(crate) mod all;
pub(crate) mod due;
pub(crate) mod filed;
mod forecast;
mod guard;
mod lease;
pub(crate) mod recover;
pub(crate) mod restore;
pub(crate) mod run;
pub(crate) mod status;

use std::path::{Path, PathBuf};

use banyan_drill::error::DrillError;
use banyan_drill::rehearsal::damage::{Damage, DamageError};
use banyan_drill::rehearsal::plan::PlanError;
use banyan_drill::rehearsal::scenario::{Kind, Scenario};
use banyan_operator::cluster::{ClusterError, LocalCluster};
use banyan_wire::errors::Code;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) use run::custody;

use super::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};

const SCRATCH: &str = "Start one with `banyan cluster up --dir scratch`, and pass `--dir scratch`.";

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// List the drill scenarios
    List,
    /// Show which nodes a drill would affect and whether the cluster would tolerate it
    Plan {
        #[command(subcommand)]
        drill: AnyDrill,
    },
    /// Run a drill, restore the cluster, verify its data and save a report
    Run {
        #[command(subcommand)]
        drill: AnyDrill,
    },
    /// Run the fault scenarios that damage no data in sequence and write a summary
    All(all::All),
    /// Run the scenarios that have never passed, have failed or will soon be overdue
    Due(due::Due),
    /// Show when each scenario is due and who is drilling, and verify the cluster's results
    Status(status::Status),
    /// Test recovery from quorum loss on a copy of one voter's data
    Recover(recover::Recover),
    /// Show a saved drill report
    Report(filed::Filed),
    /// Verify the signer and integrity of a drill report
    Verify(filed::Verify),
    #[command(hide = true)]
    Guard(guard::Watch),
}

#[derive(Debug, Subcommand)]
pub(crate) enum AnyDrill {
    #[command(flatten)]
    Fault(Drill),
    /// Restore the backup into a scratch cluster and compare its digest with the live cluster's
    Restore(restore::Restore),
}

#[derive(Debug, Subcommand)]
pub(crate) enum Drill {
    /// Kill nodes under load, keep writing, then restart them and verify the data
    NodeDown(NodeDown),
    /// Kill all nodes of a site under load, keep writing, then restart them and verify the data
    SiteDown(SiteDown),
    /// Freeze all nodes of a site under load, as in a power cut, then restart them and verify the data
    SiteSilent(SiteDown),
    /// Isolate a running site under load, then heal the partition
    Partition(Partition),
    /// Isolate a province under load while it keeps serving local reads
    ProvinceCutOff(ProvinceCutOff),
    /// Transfer leadership to another voter under load
    LeaderTransfer(LeaderTransfer),
    /// Restart every node in turn under load
    RollingRestart(RollingRestart),
    /// Slow down a node's disk under load
    SlowDisk(Disk),
    /// Stall a node's disk under load
    DiskStall(Disk),
    /// Simulate a full disk under load; the node pauses and resumes by itself
    DiskFull(Disk),
    /// Flip one bit in a node's state under load; the node finds it and repairs itself
    BitRot(Damaged),
    /// Start a node on an older copy of its data under load; the node must stop
    Rollback(Damaged),
}

#[derive(Debug, Args)]
pub(crate) struct Damaged {
    /// Node whose data is affected [default: a voter that follows]
    #[arg(value_name = "NODE")]
    whose: Option<String>,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct NodeDown {
    /// Nodes to kill simultaneously
    #[arg(required = true, value_name = "NODE")]
    nodes: Vec<String>,
    #[command(flatten)]
    away: Away,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct SiteDown {
    /// Site to take down
    #[arg(long, value_name = "NAME", default_value = "central")]
    site: String,
    #[command(flatten)]
    away: Away,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Partition {
    /// Site to isolate
    #[arg(long, value_name = "NAME", default_value = "central")]
    site: String,
    #[command(flatten)]
    away: Away,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct ProvinceCutOff {
    /// Provincial site to isolate [default: the first site with only learners]
    #[arg(long, value_name = "NAME")]
    site: Option<String>,
    #[command(flatten)]
    away: Away,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct LeaderTransfer {
    /// Voter to transfer leadership to [default: one at another site]
    #[arg(long, value_name = "NODE")]
    to: Option<String>,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct RollingRestart {
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Args)]
pub(crate) struct Disk {
    /// Node whose disk is affected [default: the leader; for `disk-stall`, a provincial node]
    #[arg(value_name = "NODE")]
    whose: Option<String>,
    #[command(flatten)]
    away: Away,
    #[command(flatten)]
    how: How,
}

#[derive(Debug, Clone, Copy, Args)]
struct Away {
    /// Duration of the outage or disk slowdown, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 8, value_parser = clap::value_parser!(u64).range(1..=600))]
    down: u64,
}

#[derive(Debug, Args)]
struct How {
    #[command(flatten)]
    load: Load,
    /// Proceed even if writes will stop during the outage; takes the full cluster name
    #[arg(long = "override", value_name = "CLUSTER", default_value = "")]
    override_loss: String,
    /// Only show what would be done, like `drill plan`
    #[arg(long)]
    dry_run: bool,
}

/// On which cluster, and what clients do there.
#[derive(Debug, Args)]
struct Load {
    /// Directory of `deploy` or `cluster up`
    #[arg(long, value_name = "DIRECTORY", default_value = crate::shell::session::usual_directory())]
    dir: PathBuf,
    /// Number of clients that read and write during the drill
    #[arg(long, value_name = "COUNT", default_value_t = 8, value_parser = clap::value_parser!(u16).range(1..=64))]
    clients: u16,
    /// Random seed for the workload
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    seed: u64,
}

/// What a drill injects.
enum Fault {
    Scenario(Scenario),
    Damage(Damage, Option<String>),
}

impl Drill {
    /// What to rehearse, for how many seconds nodes stay away, and the rest.
    fn split(self) -> (Fault, Option<u64>, How) {
        let (scenario, down, how) = match self {
            Self::NodeDown(NodeDown { nodes, away, how }) => {
                (Scenario::NodeDown { nodes }, Some(away.down), how)
            }
            Self::SiteDown(SiteDown { site, away, how }) => {
                (Scenario::SiteDown { site }, Some(away.down), how)
            }
            Self::SiteSilent(SiteDown { site, away, how }) => {
                (Scenario::SiteSilent { site }, Some(away.down), how)
            }
            Self::Partition(Partition { site, away, how }) => {
                (Scenario::Partition { site }, Some(away.down), how)
            }
            Self::ProvinceCutOff(ProvinceCutOff { site, away, how }) => {
                (Scenario::ProvinceCutOff { site }, Some(away.down), how)
            }
            Self::LeaderTransfer(LeaderTransfer { to, how }) => {
                (Scenario::LeaderTransfer { to }, None, how)
            }
            Self::RollingRestart(RollingRestart { how }) => (Scenario::RollingRestart, None, how),
            Self::SlowDisk(Disk { whose, away, how }) => {
                (Scenario::SlowDisk { node: whose }, Some(away.down), how)
            }
            Self::DiskStall(Disk { whose, away, how }) => {
                (Scenario::DiskStall { node: whose }, Some(away.down), how)
            }
            Self::DiskFull(Disk { whose, away, how }) => {
                (Scenario::DiskFull { node: whose }, Some(away.down), how)
            }
            Self::BitRot(Damaged { whose, how }) => {
                return (Fault::Damage(Damage::Rot, whose), None, how);
            }
            Self::Rollback(Damaged { whose, how }) => {
                return (Fault::Damage(Damage::RollBack, whose), None, how);
            }
        };
        (Fault::Scenario(scenario), down, how)
    }
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Listed {
    scenario: &'static str,
    rehearses: &'static str,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::List => Ok(list(global, Some(restore::LISTED))),
        Command::Plan { drill } => rehearse(global, drill, true).await,
        Command::Run { drill } => rehearse(global, drill, false).await,
        Command::All(arguments) => Box::pin(all::every(global, &arguments)).await,
        Command::Due(arguments) => Box::pin(due::rehearse(global, &arguments)).await,
        Command::Status(arguments) => Box::pin(status::show(global, &arguments)).await,
        Command::Recover(arguments) => Box::pin(recover::rehearse(global, &arguments)).await,
        Command::Report(arguments) => filed::show(global, &arguments),
        Command::Verify(arguments) => filed::verify(global, &arguments),
        Command::Guard(arguments) => Box::pin(guard::watch(&arguments)).await,
    }
}

async fn rehearse(global: &Global, drill: AnyDrill, only_plan: bool) -> Result<Exit, Failure> {
    match drill {
        AnyDrill::Fault(drill) => Box::pin(run::rehearse(global, drill, only_plan)).await,
        AnyDrill::Restore(drill) => Box::pin(restore::rehearse(global, &drill, only_plan)).await,
    }
}

fn list(global: &Global, extra: Option<Listed>) -> Exit {
    let listed = |kind: Kind| Listed {
        scenario: kind.name(),
        rehearses: kind.rehearses(),
    };
    let all = Kind::ALL.map(listed).into_iter().chain(extra);
    let damaging = Damage::ALL.iter().map(|it| Listed {
        scenario: it.name(),
        rehearses: it.rehearses(),
    });
    let all = Vec::from_iter(all.chain(damaging));
    global.output().answer(&all, || {
        let mut rows = table(["scenario", "rehearses"]);
        for kind in &all {
            rows.add_row([kind.scenario, kind.rehearses]);
        }
        text_of(&rows)
    });
    Exit::Done
}

fn attach(directory: &Path) -> Result<LocalCluster, Failure> {
    if !directory.is_dir() {
        let message = format!("{} is not a directory", directory.display());
        return Err(Failure::new(Exit::NotFound, message).with_next("banyan cluster up"));
    }
    let cluster = LocalCluster::for_drills(directory).map_err(|error| match error {
        ClusterError::NoCluster { .. } if directory.join("topology.toml").exists() => {
            let message = "this directory has a topology, but no way to start and stop its nodes";
            let advice = "Run `banyan deploy apply` there, or give every site commands.";
            Failure::new(Exit::NotFound, message).with_advice(advice)
        }
        error => cluster_failure(&error),
    })?;
    // The file was read a moment ago, which reported any fault in it.
    let text = std::fs::read_to_string(cluster.layout().topology()).unwrap_or_default();
    refuse_unknown_objectives(&text)?;
    Ok(cluster)
}

/// A misspelt objective would leave a drill to pass under the default.
fn refuse_unknown_objectives(topology: &str) -> Result<(), Failure> {
    let mut unknown =
        banyan_topology::Topology::parse(topology).map_or_default(|it| it.unknown_keys);
    unknown.retain(|key| key.starts_with("objective"));
    match unknown.is_empty() {
        true => Ok(()),
        false => Err(Failure::usage(format!(
            "the topology has unknown objectives: {}",
            unknown.join(", ")
        ))),
    }
}

/// A drill's error with its exit code.
pub(crate) fn drill_failure(error: DrillError) -> Failure {
    match error {
        DrillError::Cluster(error) => {
            let (failure, code) = match &error {
                ClusterError::Links { source, .. } | ClusterError::Disk { source, .. } => {
                    (cluster_failure(&error), source.code())
                }
                _ => return cluster_failure(&error),
            };
            let setting = match code {
                Some(Code::LinksNotCut) => "cut_links",
                Some(Code::DiskNotDisturbed) => "disturb_disk",
                _ => return failure,
            };
            failure.with_advice(format!("Set drills.{setting} = true on every node, or use a scratch cluster from `banyan cluster up`."))
        }
        DrillError::Plan(error) => plan_failure(&error),
        DrillError::Call { what, source } => {
            let mut failure = Failure::from(source);
            failure.message = format!("{what}: {}", failure.message);
            failure
        }
        error @ DrillError::Elapsed(_) => Failure::because(Exit::Unavailable, &error),
        error @ DrillError::Load(_) => Failure::because(Exit::Fault, &error),
    }
}

fn damage_failure(error: &DamageError) -> Failure {
    match error {
        DamageError::Plan(error) => plan_failure(error),
        _ => Failure::because(Exit::Usage, error).with_advice(SCRATCH),
    }
}

fn plan_failure(error: &PlanError) -> Failure {
    let status = "banyan cluster status";
    match error {
        PlanError::Cluster(error) => cluster_failure(error),
        PlanError::NotWhole { .. } | PlanError::Recovered { .. } | PlanError::NoLeader => {
            Failure::because(Exit::Unavailable, error).with_next(status)
        }
        PlanError::CannotFreeze { .. } => Failure::because(Exit::Usage, error),
        PlanError::NotVoter { .. }
        | PlanError::Leads { .. }
        | PlanError::NobodyElse
        | PlanError::NoProvince => Failure::because(Exit::Usage, error).with_next(status),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_misspelt_objective_is_refused() {
        let topology = include_str!("../../../../cluster/local.toml");
        for (section, is_known) in [
            ("[objectives]\nsite-silent.write_pause_ms = 9", true),
            ("[objectives]\nsite-silnt.write_pause_ms = 9", false),
            ("[objectives]\nwrite_pause = 9", false),
            ("[objective]\nwrite_pause_ms = 9", false),
        ] {
            let checked = refuse_unknown_objectives(&format!("{topology}\n{section}"));
            assert_eq!(checked.is_ok(), is_known, "{section}");
        }
    }
}
