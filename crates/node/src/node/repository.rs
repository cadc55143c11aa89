//! `banyand backup`: the operations of `banyan backup` that need no running cluster.

use banyan_backup::{Destination, Repository};
use banyan_service::cluster::plan::planned_members;
use banyan_storage::Identity;
use banyan_wire::backup::{Action, BackupError, Source};
use serde_json::{Value, json};

use super::opening::{runtime, store_options};
use crate::config::NodeConfig;
use crate::{hardening, open_files};

/// Executes a JSON pair of [`Source`] and [`Action`]. Blocks.
///
/// # Errors
/// [`BackupError`].
pub fn run_backup_action(request: &str) -> Result<Value, BackupError> {
    let (source, action): (Source, Action) = serde_json::from_str(request).map_err(invalid)?;
    hardening::forbid_core_dumps().map_err(invalid)?;
    let mut configs = Vec::new();
    for file in &source.configs {
        configs.push(NodeConfig::load(file).map_err(invalid)?.config);
    }
    let configured = configs.iter().find_map(|config| config.backup.clone());
    let key_file = source
        .key_file
        .or_else(|| Some(configured.as_ref()?.key_file.clone()));
    let missing = "no backup key: pass --key-file, or a --config or --dir that has one";
    let key_file = key_file.ok_or_else(|| BackupError::Invalid(missing.into()))?;
    let target = configured.unwrap_or_default().complete(&source.target);
    if target.url.is_empty() {
        return Err(BackupError::Invalid(
            "name the repository with --from".into(),
        ));
    }
    let repository = Repository::open(target, &key_file)?;
    let runtime = runtime("backup", 2).map_err(invalid)?;
    Ok(match action {
        Action::List => json!(runtime.block_on(repository.list())?),
        Action::Verify(id) => json!(runtime.block_on(repository.verify(id.as_deref()))?),
        Action::Prune { keep, dry_run } => {
            json!(runtime.block_on(repository.prune(keep, dry_run))?)
        }
        Action::Restore(options) => {
            let nodes: Result<Vec<_>, _> = configs.iter().map(destination).collect();
            json!(runtime.block_on(repository.restore(&nodes?, &options))?)
        }
    })
}

fn destination(config: &NodeConfig) -> Result<Destination, BackupError> {
    open_files::allow(open_files::needed(config)).map_err(invalid)?;
    let (topology, node) = (config.topology(), config.node());
    let first = topology
        .first_voter()
        .filter(|first| first.id() == node.id());
    let images = first
        .and(config.images.as_ref())
        .map(|images| images.open());
    Ok(Destination {
        name: node.name().to_owned(),
        identity: Identity {
            cluster: topology.cluster().to_owned(),
            node: node.id().get(),
        },
        directory: config.data_dir().to_owned(),
        options: store_options(config),
        members: first.map(|_| planned_members(topology)),
        images: images.transpose().map_err(invalid)?,
    })
}

fn invalid(error: impl Into<anyhow::Error>) -> BackupError {
    BackupError::Invalid(format!("{:#}", error.into()))
}
