//! `banyan deploy`: makes Debian hosts match a topology file, over SSH.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_operator::deploy::{self, DeployError, Ending, TOPOLOGY};
use clap::{Args, Subcommand};
use schemars::JsonSchema;
use serde::Serialize;

use super::pki::read_topology;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::note;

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
        Command::Targets(place) => return targets(global, &place.dir),
    };
    let directory = scope.place.dir;
    let scope = deploy::Scope {
        remove: scope.remove,
        no_start: scope.no_start,
    };
    let progress = |text: &str| {
        if !global.json {
            note(text);
        }
    };
    let plan = deploy::run(&directory, &scope, apply.as_ref(), &progress).await?;
    global.output().answer(&plan, || plan.words());
    Ok(match plan.ending() {
        Ending::Complete => Exit::Done,
        Ending::Partial => Exit::Partial,
        Ending::Blocked => Exit::Unavailable,
        Ending::Failed => Exit::Fault,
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
            DeployError::NoPki { .. } => Self::usage(message)
                .with_advice("Use the directory that set the cluster up, or its backup."),
            DeployError::Outdated { .. } => Self::usage(message).with_advice(
                "Use the directory that was applied last, or see \"An outdated directory\" in docs/operate/deployment.md.",
            ),
            DeployError::MissingFile { possible_user, .. } => Self {
                advice: possible_user.map(|name| {
                    format!(
                        "{name} may use that key already, so no new one is made. Put your copy there."
                    )
                }),
                ..Self::new(Exit::NotFound, message)
            },
            DeployError::Busy => Self::new(Exit::Unavailable, message),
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
