//! `banyan deploy`: makes Debian hosts match a topology file, over SSH.

pub(crate) mod schedule;

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_operator::deploy::{self, DeployError, Ending, TOPOLOGY};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::{Instant, sleep};

use super::check::{self, EVIDENCE_WAIT};
use super::observe::observe;
use super::pki::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

/// For the probes and the first backup to catch up with a rollout.
const SETTLE: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_secs(1);

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    #[serde(flatten)]
    plan: deploy::Plan,
    /// The result of `cluster check` after `apply`.
    #[serde(skip_serializing_if = "Option::is_none")]
    check: Option<check::Shape>,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Check the hosts and show what `apply` would change
    Plan(Scope),
    /// Install, configure, start and restart nodes until they match the topology
    Apply(Apply),
    /// Bring a lost or outdated directory up to date from the hosts
    Recover(Recover),
    /// Run the drills that are due in a weekly window, from a systemd timer on this machine
    Schedule(schedule::Schedule),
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
    /// Change only these nodes; may be repeated, or list several with commas
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    only: Vec<String>,
    /// Leave these nodes and their hosts alone; may be repeated, or list several with commas
    #[arg(long, value_name = "NODE", value_delimiter = ',')]
    skip: Vec<String>,
    /// Try a package or configuration again although it has made a node unhealthy
    #[arg(long)]
    retry: bool,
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

#[derive(Debug, Args)]
pub(crate) struct Recover {
    /// The address of any voter's host
    #[arg(value_name = "ADDRESS")]
    address: String,
    #[command(flatten)]
    place: Place,
    /// Only show what would be replaced
    #[arg(long)]
    dry_run: bool,
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let (scope, apply) = match command {
        Command::Plan(scope) => (scope, None),
        Command::Apply(apply) => {
            let options = deploy::Apply {
                ignore_outbox: apply.ignore_outbox,
                override_majority: apply.override_majority,
                wait: Duration::from_secs(apply.wait),
            };
            (apply.scope, (!apply.dry_run).then_some(options))
        }
        Command::Recover(it) => return Box::pin(recover(global, &it)).await,
        Command::Schedule(it) => return schedule::run(global, &it),
        Command::Targets(place) => return targets(global, &place.dir),
    };
    let directory = scope.place.dir;
    let scope = deploy::Scope {
        only: scope.only,
        skip: scope.skip,
        retry: scope.retry,
        remove: scope.remove,
        no_start: scope.no_start,
    };
    let progress = |text: &str| {
        if !global.json {
            note(text);
        }
    };
    let plan = deploy::run(&directory, &scope, apply.as_ref(), &progress).await?;
    let ending = plan.ending();
    let mut shape = Shape { plan, check: None };
    let has_changed = shape.plan.is_recorded();
    if apply.is_some() && !scope.no_start && (has_changed || ending != Ending::Blocked) {
        progress("checking the cluster");
        let within = if has_changed { SETTLE } else { Duration::ZERO };
        shape.check = Some(Box::pin(check_cluster(&directory, within)).await?);
    }
    global.output().answer(&shape, || {
        let check = shape.check.iter().map(|it| {
            let result = if it.healthy { "passes" } else { "FAILS" };
            format!("\n\nThe cluster check {result}:\n{}", it.words())
        });
        shape.plan.words() + &String::from_iter(check)
    });
    Ok(match ending {
        Ending::Complete if shape.check.is_none_or(|it| it.healthy) => Exit::Done,
        Ending::Complete | Ending::Partial => Exit::Partial,
        Ending::Blocked => Exit::Unavailable,
        Ending::Failed => Exit::Fault,
    })
}

/// Repeats `cluster check` until it passes, for at most `within`.
async fn check_cluster(directory: &Path, within: Duration) -> Result<check::Shape, Failure> {
    let (client, nodes) = deploy::operator(directory)?;
    let deadline = Instant::now() + within;
    loop {
        let check = check::Shape::of(&observe(&client, &nodes, EVIDENCE_WAIT).await);
        if check.healthy || Instant::now() >= deadline {
            return Ok(check);
        }
        sleep(POLL).await;
    }
}

async fn recover(global: &Global, arguments: &Recover) -> Result<Exit, Failure> {
    let (directory, address) = (&arguments.place.dir, &arguments.address);
    let recovered = deploy::recover(directory, address, arguments.dry_run).await?;
    global.output().answer(&recovered, || recovered.words());
    Ok(match recovered.is_complete() {
        true => Exit::Done,
        false => Exit::Partial,
    })
}

impl From<DeployError> for Failure {
    fn from(error: DeployError) -> Self {
        let message = error.to_string();
        match error {
            DeployError::Unreadable { error, .. } if error.kind() == io::ErrorKind::NotFound => {
                Self::new(Exit::NotFound, message)
            }
            DeployError::Invalid(_) | DeployError::Unreadable { .. } => Self::usage(message),
            DeployError::SeveralPackages(_) => {
                Self::usage(message).with_advice("Keep one, or set deploy.package.")
            }
            DeployError::NoPki { .. } | DeployError::Outdated { .. } => {
                Self::usage(message).with_advice(
                    "Use the directory that was applied last, or see \"A lost or outdated directory\" in docs/operate/deployment.md.",
                )
            }
            DeployError::MissingFile { possible_user, .. } => Self {
                advice: possible_user.map(|name| {
                    format!(
                        "{name} may use that key already, so no new one is made. Put your copy there."
                    )
                }),
                ..Self::new(Exit::NotFound, message)
            },
            DeployError::Busy | DeployError::Unreachable(_) => Self::new(Exit::Unavailable, message),
            DeployError::Failed(_) => Self::new(Exit::Fault, message),
            DeployError::Pki(error) => error.into(),
        }
    }
}

/// A scrape target for Prometheus, printed with or without `--json`.
#[derive(Serialize, JsonSchema)]
pub(crate) struct Target<'a> {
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
    let topology = read_topology(&directory.join(TOPOLOGY))?;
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
