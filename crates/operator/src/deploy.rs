//! Makes Debian hosts match a topology file, over SSH.
//!
//! [`run`] reads the `settings`, inspects the `hosts` and the running `cluster`, prepares the
//! workstation's `directory`, and makes a `plan`. A `rollout` carries it out, judges each node's
//! `health`, and notes itself in the hosts' `history` and its `failures` in the directory.

mod cluster;
mod directory;
mod error;
mod failures;
mod health;
mod history;
mod hosts;
mod plan;
mod recover;
mod rollout;
mod selection;
mod settings;
mod source;
mod timer;
mod window;

use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_client::Client;

use self::cluster::Cluster;
use self::directory::{Directory, Record};
pub use self::error::DeployError;
use self::failures::Offer;
use self::history::Entry;
pub use self::hosts::in_parallel;
pub use self::plan::Plan;
use self::plan::{Outcome, Survey};
pub use self::recover::{Recovered, recover};
use self::rollout::Rollout;
use self::settings::Settings;
pub use self::settings::TOPOLOGY;
use self::source::Source;
pub use self::timer::Timer;
pub use self::window::Window;
use crate::cluster::lock::{Custody, CustodyError};
use crate::cluster::{Layout, access};

/// What a plan covers besides the topology.
#[derive(Debug, Default, Clone)]
pub struct Scope {
    /// The only nodes to change; all if empty.
    pub only: Vec<String>,
    /// Nodes to leave alone.
    pub skip: Vec<String>,
    /// Try a change again although it has made a node unhealthy.
    pub retry: bool,
    /// Members to remove permanently, whose IDs the topology no longer lists.
    pub remove: Vec<String>,
    /// Install and configure, but start and restart nothing.
    pub no_start: bool,
}

/// How to carry a plan out.
#[derive(Debug)]
pub struct Apply {
    /// Remove members although their outboxes may have open items.
    pub ignore_outbox: bool,
    /// The cluster's full name, to restart voters even if no majority remains.
    pub override_majority: Option<String>,
    /// How long to wait for each node to become healthy.
    pub wait: Duration,
}

/// How far a plan or its rollout got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Complete,
    /// Some nodes have problems.
    Partial,
    /// It could not safely begin or continue.
    Blocked,
    /// It stopped, and a node was unhealthy after its change.
    Failed,
}

impl Plan {
    /// Whether a rollout began, so that the cluster may still be settling.
    pub fn is_recorded(&self) -> bool {
        self.generation.is_some()
    }

    /// How far it got.
    pub fn ending(&self) -> Ending {
        let has_failed = self
            .nodes
            .iter()
            .any(|step| step.outcome == Outcome::Failed);
        match self.blocked {
            Some(_) if has_failed => Ending::Failed,
            Some(_) => Ending::Blocked,
            None if self.has_problems() => Ending::Partial,
            None => Ending::Complete,
        }
    }
}

/// The workstation's copy of the voters' backup key.
pub fn backup_key(directory: &Path) -> Option<PathBuf> {
    let settings = Settings::load(directory).ok()?;
    let config = settings.config(settings.topology.first_voter()?);
    Some(directory.join(config.text("backup.key_file")?))
}

/// A client for the operator of the directory at `path`, and the names of the nodes.
///
/// # Errors
/// [`DeployError`].
pub fn operator(path: &Path) -> Result<(Client, Vec<String>), DeployError> {
    let settings = Settings::load(path)?;
    let nodes = settings.topology.nodes().iter();
    let nodes = nodes.map(|it| it.name().to_owned()).collect();
    Ok((Directory::at(path, &settings).operator()?, nodes))
}

/// Plans the deployment of the directory at `path`, and with `apply` carries it out.
///
/// # Errors
/// [`DeployError`].
pub async fn run(
    path: &Path,
    scope: &Scope,
    apply: Option<&Apply>,
    progress: &dyn Fn(&str),
) -> Result<Plan, DeployError> {
    let settings = Settings::load(path)?;
    let cluster = settings.topology.cluster();
    if apply
        .and_then(|it| it.override_majority.as_ref())
        .is_some_and(|it| it != cluster)
    {
        let message = format!("--override requires the full cluster name: {cluster}");
        return Err(DeployError::Invalid(message));
    }
    scope.check(&settings.topology)?;
    let _lock = lock(path)?;
    let (package, mut record) = (settings.package(path)?, Record::read(path)?);
    let nodes = settings.topology.nodes().iter();
    let count = nodes.filter(|it| scope.contacts(it)).count();
    progress(&format!("checking the hosts of {count} nodes"));
    let hosts = hosts::inspect(&settings, scope).await;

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
        let files = directory.files()?;
        let offer = Offer {
            settings: &settings,
            package: package.as_ref(),
            files: &files,
        };
        record.failures.retain(|it| it.is_kept(offer, scope.retry));
        let entry = Entry::of(&plan, record);
        if let Some(entry) = &entry {
            record.generation = entry.generation;
            record.rollouts.insert(entry.id.clone());
        }
        // The directory learns of a rollout first, so that an interruption cannot lock it out.
        record.write(path)?;
        let source = serde_json::to_string(&Source::read(path, &settings, record)?);
        let source = source.map_err(|error| DeployError::Failed(error.to_string()))?;
        if let Some(entry) = &entry {
            let claimed = entry.claim(settings.topology.voters(), &hosts, &source);
            plan.warnings.extend(claimed.await?);
            plan.generation = Some(entry.generation);
        }
        let cluster = Cluster::new(directory.operator()?, &settings.topology, &hosts);
        let rollout = Rollout {
            settings: &settings,
            package: package.as_ref(),
            files: &files,
            hosts: &hosts,
            entry: entry.unwrap_or_default(),
            source,
            cluster: &cluster,
            before: &members,
            record: std::mem::take(record).into(),
            path,
            wait: apply.wait,
            needs_majority: apply.override_majority.is_none(),
            ignore_outbox: apply.ignore_outbox,
            may_close_http: scope.retry,
            progress,
        };
        Box::pin(rollout.run(&mut plan)).await;
        directory.refresh_contexts(&Box::pin(cluster.members()).await)?;
    }
    plan.dry_run = apply.is_none();
    Ok(plan)
}

/// Drills take the same lock, so neither stops a voter while the other has one stopped.
fn lock(directory: &Path) -> Result<Custody, DeployError> {
    let directory = directory.to_owned();
    Custody::take(&Layout { directory }).map_err(|error| match error {
        CustodyError::Taken => DeployError::Busy,
        CustodyError::File { .. } => DeployError::Failed(access::reason(&error)),
    })
}
