//! `banyand backup`: the operations of `banyan backup` that need no running cluster.

#![expect(
    clippy::disallowed_methods,
    reason = "runs only in a command, not while serving"
)]

use std::path::{Path, PathBuf};

use banyan_backup::{Destination, DiskSource, Repository, Settings, Surroundings};
use banyan_consensus::network::probe;
use banyan_domain::NodeId;
use banyan_service::cluster::plan::planned_members;
use banyan_storage::{Identity, KeyError, check_master_key};
use banyan_topology::Topology;
use banyan_wire::backup::{Action, BackupError, Source, absolute};
use banyan_wire::v1::BackupTarget;
use nix::unistd::geteuid;
use serde_json::{Value, json};
use tokio::signal::unix::{SignalKind, signal};

use super::opening::{runtime, store_options};
use crate::certificates::PemFiles;
use crate::config::NodeConfig;
use crate::{hardening, open_files};

/// Executes a JSON pair of [`Source`] and [`Action`]. A deployment's directory may take the place
/// of the configuration files. Blocks.
///
/// # Errors
/// [`BackupError`].
pub fn run_backup_action(request: &str) -> Result<Value, BackupError> {
    let (source, action): (Source, Action) = serde_json::from_str(request).map_err(invalid)?;
    hardening::forbid_core_dumps().map_err(invalid)?;
    let (mut configs, mut deployed) = (Vec::new(), None);
    let is_restore = matches!(action, Action::Restore(_));
    for path in &source.configs {
        if !is_restore && path.join("topology.toml").is_file() {
            deployed = Some(deployed_settings(path).map_err(invalid)?);
        } else {
            configs.push(NodeConfig::load(path).map_err(invalid)?.config);
        }
    }
    let configured = configs.iter().find_map(|config| config.backup.clone());
    // With another key, the repository may be another cluster's, whose retention is unknown.
    let retention = configs.iter().map(|it| it.backup_schedule.keep).max();
    let retention = retention.filter(|_| source.key_file.is_none());
    let key_file = source
        .key_file
        .or_else(|| Some(configured.as_ref()?.key_file.clone()));
    let missing = "no backup key: pass --key-file, or a --config or --dir that has one";
    let key_file = key_file.ok_or_else(|| BackupError::Invalid(missing.into()))?;
    let target = configured
        .or(deployed)
        .unwrap_or_default()
        .complete(&source.target);
    if target.url.is_empty() {
        return Err(BackupError::Invalid(
            "name the repository with --from".into(),
        ));
    }
    let url = target.url.clone();
    let mut repository = Repository::open(target, &key_file)?;
    // A restore checks the owner of the data directories instead.
    if geteuid().is_root() && !is_restore {
        repository.protect_from_root()?;
    }
    let runtime = runtime("backup", 2).map_err(invalid)?;
    Ok(match action {
        Action::List => json!(runtime.block_on(repository.list())?),
        Action::Verify(id) => json!(runtime.block_on(repository.verify(id.as_deref()))?),
        Action::Prune { keep, dry_run } => {
            let unknown =
                || BackupError::Invalid("say how many backups to keep with --keep".into());
            let keep = keep.or(retention).ok_or_else(unknown)?;
            json!(runtime.block_on(until_signal(&repository, repository.prune(keep, dry_run)))?)
        }
        Action::Rekey { retire, dry_run } => {
            json!(runtime.block_on(until_signal(
                &repository,
                repository.rekey(&retire, dry_run)
            ))?)
        }
        Action::Restore(options) => {
            let nodes: Result<Vec<_>, _> = configs.iter().map(destination).collect();
            let mut surroundings = surroundings(&configs, &url, &key_file);
            surroundings.disks = other_disks(&configs, &options.disks)?;
            json!(runtime.block_on(repository.restore(&surroundings, &nodes?, &options))?)
        }
    })
}

/// The first voter's repository in a deployment's directory. The closest setting applies.
fn deployed_settings(directory: &Path) -> anyhow::Result<Settings> {
    let text = std::fs::read_to_string(directory.join("topology.toml"))?;
    let topology = Topology::parse(&text)?.topology;
    let Some(voter) = topology.first_voter() else {
        return Ok(Settings::default());
    };
    let own = match std::fs::read_to_string(directory.join(format!("{}.toml", voter.name()))) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
        read => read?,
    };
    let (shared, own): (Value, Value) = (toml::from_str(&text)?, toml::from_str(&own)?);
    let layers = [
        &shared["deploy"]["nodes"][voter.name()],
        &shared["deploy"]["sites"][voter.site()],
        &shared["deploy"]["settings"],
        &own,
    ];
    let setting = |key: &str| {
        let found = layers.iter().find_map(|it| it["backup"][key].as_str());
        found.unwrap_or_default().to_owned()
    };
    let path = |key: &str| absolute(directory, &setting(key));
    let target = BackupTarget {
        url: path("url"),
        endpoint: setting("endpoint"),
        region: setting("region"),
        credentials_file: path("credentials_file"),
        ca_file: path("ca_file"),
    };
    Ok(Settings {
        target,
        ..Settings::default()
    })
}

/// Runs work that takes a lock in the repository, and releases the lock if a signal stops it.
async fn until_signal<T>(
    repository: &Repository,
    work: impl Future<Output = Result<T, BackupError>>,
) -> Result<T, BackupError> {
    let mut terminate = signal(SignalKind::terminate()).map_err(invalid)?;
    let mut interrupt = signal(SignalKind::interrupt()).map_err(invalid)?;
    tokio::select! {
        result = Box::pin(work) => return result,
        _ = terminate.recv() => {}
        _ = interrupt.recv() => {}
    }
    repository.release_locks().await;
    Err(BackupError::Unavailable(
        "stopped by a signal; it is safe to repeat".into(),
    ))
}

fn surroundings(configs: &[NodeConfig], url: &str, key_file: &Path) -> Surroundings {
    let mut surroundings = Surroundings::default();
    let mut settings = configs.iter().map(|config| config.backup.as_ref());
    surroundings.reads_repository = settings.all(|it| {
        it.is_some_and(|it| {
            let has_key = it.key_file.canonicalize().ok() == key_file.canonicalize().ok();
            has_key
                && ["", url.trim_end_matches('/')].contains(&it.target.url.trim_end_matches('/'))
        })
    });
    // Without certificates, only the archive shows whether the cluster is alive.
    let with_tls = |config| {
        Some((
            config,
            PemFiles::read(NodeConfig::tls(config)).peer_tls().ok()?,
        ))
    };
    if let Some((config, tls)) = configs.iter().find_map(with_tls) {
        let cluster = config.topology().cluster().to_owned();
        surroundings.probe = Some(Box::new(move |voters| {
            probe(cluster.clone(), tls.clone(), voters)
        }));
    }
    surroundings
}

/// The directories that `--disk` names: each is a node's configuration file, or a data directory
/// that the first voter's keys open.
fn other_disks(configs: &[NodeConfig], paths: &[PathBuf]) -> Result<Vec<DiskSource>, BackupError> {
    let is_first = |it: &&NodeConfig| {
        let first = it.topology().first_voter();
        first.is_some_and(|first| first.id() == it.node().id())
    };
    let own = configs.iter().find(is_first).or(configs.first());
    let unused = || BackupError::Invalid("name a node to restore".into());
    let source = |path: &PathBuf| disk_source(own.ok_or_else(unused)?, path);
    paths.iter().map(source).collect()
}

pub(super) fn disk_source(own: &NodeConfig, path: &Path) -> Result<DiskSource, BackupError> {
    let other = path.is_file().then(|| NodeConfig::load(path));
    let other = other.transpose().map_err(invalid)?.map(|it| it.config);
    let directory = other.as_ref().map_or(path, NodeConfig::data_dir);
    let identity = std::fs::read(directory.join("identity.json")).ok();
    let identity = identity.and_then(|json| serde_json::from_slice::<Identity>(&json).ok());
    let unknown = || format!("{} is not a data directory", directory.display());
    let id = identity
        .ok_or_else(|| BackupError::Invalid(unknown()))?
        .node;
    let node = own.topology().nodes().iter().find(|it| it.id().get() == id);
    Ok(DiskSource {
        name: node.map_or_else(
            || directory.display().to_string(),
            |it| format!("the disk of {}", it.name()),
        ),
        node: NodeId(id),
        directory: directory.to_owned(),
        options: store_options(other.as_ref().unwrap_or(own)),
    })
}

fn destination(config: &NodeConfig) -> Result<Destination, BackupError> {
    open_files::allow(open_files::needed(config)).map_err(invalid)?;
    config.check_new_directory().map_err(invalid)?;
    // A restore accepts a new master key, but does not replace encrypted data with plain data.
    let path = config.data_dir().to_owned();
    match config.master_key() {
        Some(key) => key
            .wrap(&[0; 32])
            .map(drop)
            .map_err(|cause| KeyError { path, cause }),
        None => check_master_key(&path, None),
    }
    .map_err(invalid)?;
    let (topology, node) = (config.topology(), config.node());
    let images = config.images.as_ref().map(|images| images.open());
    Ok(Destination {
        name: node.name().to_owned(),
        identity: Identity {
            cluster: topology.cluster().to_owned(),
            node: node.id().get(),
        },
        directory: config.data_dir().to_owned(),
        options: store_options(config),
        topology: planned_members(topology),
        images: images.transpose().map_err(invalid)?,
    })
}

fn invalid(error: impl Into<anyhow::Error>) -> BackupError {
    BackupError::Invalid(format!("{:#}", error.into()))
}
