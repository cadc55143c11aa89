//! `banyan deploy`: makes Debian hosts match a topology file, over SSH.

mod cluster;
mod directory;
mod hosts;
pub(super) mod plan;
mod rollout;
mod settings;

use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_drill::rehearsal::lock::{Custody, CustodyError};
use banyan_operator::cluster::Layout;
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use self::cluster::Cluster;
use self::directory::{Directory, Record};
pub(crate) use self::hosts::in_parallel;
use self::plan::{Outcome, Plan, Survey};
use self::rollout::Rollout;
use self::settings::Settings;
use super::pki::read_topology;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::global::Global;
use crate::output::note;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Check the hosts and show what `apply` would change
    Plan(Scope),
    /// Install, configure, start and restart nodes until they match the topology
    Apply(Apply),
    /// Print the nodes as targets for Prometheus's file-based service discovery
    Targets(Place),
}

#[derive(Debug, Args)]
pub(crate) struct Place {
    /// Directory with topology.toml; certificates and keys are kept there too
    #[arg(long, value_name = "DIRECTORY", default_value = ".")]
    dir: PathBuf,
}

#[derive(Debug, Args)]
pub(crate) struct Scope {
    #[command(flatten)]
    place: Place,
    /// Permanently remove this member, whose ID the topology no longer lists; may be repeated
    #[arg(long, value_name = "NODE")]
    remove: Vec<String>,
    /// Install and configure, but start and restart nothing, as before an offline import
    #[arg(long, conflicts_with = "remove")]
    no_start: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Apply {
    #[command(flatten)]
    scope: Scope,
    /// Remove members although their outboxes have, or may have, open items
    #[arg(long, requires = "remove")]
    ignore_outbox: bool,
    /// Restart voters even if no majority remains; takes the full cluster name
    #[arg(long = "override", value_name = "CLUSTER")]
    override_majority: Option<String>,
    /// How long to wait for each node to become healthy
    #[arg(long, value_name = "SECONDS", default_value_t = 300, value_parser = clap::value_parser!(u64).range(5..=86_400))]
    wait: u64,
    /// Only show what would change, like `deploy plan`
    #[arg(long)]
    dry_run: bool,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    match command {
        Command::Plan(scope) => deploy(global, &scope, None).await,
        Command::Apply(apply) => {
            deploy(global, &apply.scope, Some(&apply).filter(|it| !it.dry_run)).await
        }
        Command::Targets(place) => targets(global, &place.dir),
    }
}

/// The workstation's copy of the voters' backup key.
pub(crate) fn backup_key(directory: &Path) -> Option<PathBuf> {
    let settings = Settings::load(directory).ok()?;
    let config = settings.config(settings.topology.first_voter()?);
    Some(directory.join(config.text("backup.key_file")?))
}

async fn deploy(global: &Global, scope: &Scope, apply: Option<&Apply>) -> Result<Exit, Failure> {
    let path = &scope.place.dir;
    let settings = Settings::load(path)?;
    let cluster = settings.topology.cluster();
    if apply
        .and_then(|it| it.override_majority.as_ref())
        .is_some_and(|it| it != cluster)
    {
        let message = format!("--override requires the full cluster name: {cluster}");
        return Err(Failure::usage(message));
    }
    let _lock = lock(path)?;
    let (package, mut record) = (settings.package(path)?, Record::read(path)?);
    let progress = |text: &str| {
        if !global.json {
            note(text);
        }
    };
    progress(&format!(
        "checking the hosts of {} nodes",
        settings.topology.nodes().len()
    ));
    let hosts = hosts::inspect(&settings).await;

    // Everything is first prepared and checked in a copy, so a refusal changes nothing.
    let trial = Directory::copy_of(path, &settings)?;
    let created = trial.prepare(&hosts)?;
    let warnings = trial.check()?;
    let cluster = Cluster::new(trial.operator()?, &settings.topology, &hosts);
    let members = Box::pin(cluster.members()).await;
    let directory = Directory::at(path, &settings);
    let survey = Survey {
        settings: &settings,
        package: package.as_ref(),
        record: record.as_ref(),
        has_master_keys: directory.has_master_keys(),
        hosts: &hosts,
        members: &members,
    };
    let mut plan = Plan::new(&survey, &trial.files()?, scope)?;
    plan.created = created;
    plan.warnings.extend(warnings);
    drop(trial);

    if let Some(apply) = apply.filter(|_| plan.blocked.is_none()) {
        let record = record.get_or_insert_default();
        record.learn(&plan, &hosts, &settings.topology);
        record.write(path)?;
        directory.prepare(&hosts)?;
        let cluster = Cluster::new(directory.operator()?, &settings.topology, &hosts);
        let rollout = Rollout {
            settings: &settings,
            package: package.as_ref(),
            files: directory.files()?,
            cluster: &cluster,
            before: &members,
            record: std::mem::take(record).into(),
            path,
            wait: Duration::from_secs(apply.wait),
            needs_majority: apply.override_majority.is_none(),
            ignore_outbox: apply.ignore_outbox,
            progress: &progress,
        };
        Box::pin(rollout.run(&mut plan)).await;
        directory.refresh_contexts(&Box::pin(cluster.members()).await)?;
    }
    plan.dry_run = apply.is_none();
    global.output().answer(&plan, || plan.words());
    let has_failed = plan.nodes.iter().any(|it| it.outcome == Outcome::Failed);
    Ok(match (&plan.blocked, plan.has_problems()) {
        (Some(_), _) if has_failed => Exit::Fault,
        (Some(_), _) => Exit::Unavailable,
        (None, true) => Exit::Partial,
        (None, false) => Exit::Done,
    })
}

/// Drills take the same lock, so neither stops a voter while the other has one stopped.
fn lock(directory: &Path) -> Result<Custody, Failure> {
    let directory = directory.to_owned();
    Custody::take(&Layout { directory }).map_err(|error| match error {
        CustodyError::Taken => Failure::new(
            Exit::Unavailable,
            "a deployment or a drill is running in this directory",
        ),
        CustodyError::File { .. } => Failure::because(Exit::Fault, &error),
    })
}

/// A scrape target for Prometheus, printed with or without `--json`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Target<'a> {
    targets: Vec<String>,
    labels: Labels<'a>,
}

#[derive(Serialize, JsonSchema)]
struct Labels<'a> {
    node: &'a str,
    site: &'a str,
    site_role: Option<&'a str>,
}

fn targets(global: &Global, directory: &Path) -> Result<Exit, Failure> {
    let topology = read_topology(&directory.join(settings::TOPOLOGY))?;
    let targets = topology.nodes().iter().map(|node| {
        let role = topology.site(node.site()).map(|it| it.role().as_str());
        let labels = Labels {
            node: node.name(),
            site: node.site(),
            site_role: role,
        };
        Target {
            targets: vec![node.http_endpoint()],
            labels,
        }
    });
    global.output().json(&Vec::from_iter(targets));
    Ok(Exit::Done)
}
