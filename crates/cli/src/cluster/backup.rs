//! `banyan backup`: creates, lists, verifies, restores and prunes backups.

pub(crate) mod create;
mod restore;

use std::path::{Path, PathBuf};

use banyan_operator::backup::execute;
use banyan_operator::cluster::LocalCluster;
use banyan_operator::deploy::backup_key;
use banyan_wire::backup::{Action, BackupError, Catalogue, Pruned, Rekeyed, Source, absolute};
use banyan_wire::v1::BackupTarget;
use clap::{Args, Subcommand};
use indicatif::HumanBytes;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::output::{table, text_of};
use crate::shell::session::usual_directory;

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Back up a running cluster; the first backup also starts archiving to its repository
    Create(create::Create),
    /// List the backups in a repository
    List(Access),
    /// Read and authenticate every object that a restore would need
    Verify {
        #[command(flatten)]
        access: Access,
        /// Backup to verify [default: all]
        #[arg(long, value_name = "ID")]
        backup: Option<String>,
    },
    /// Restore a stopped node or local cluster
    Restore(restore::Restore),
    /// Delete old backups and the log that only they need
    Prune {
        #[command(flatten)]
        access: Access,
        /// Number of newest backups to keep [default: backup.keep; required with --key-file]
        #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
        keep: Option<u16>,
        /// Only show what would be deleted
        #[arg(long)]
        dry_run: bool,
    },
    /// Encrypt again with the current key what old keys encrypt, so that they can be removed
    Rekey {
        #[command(flatten)]
        access: Access,
        /// File with the old keys; they must also still be in the key file
        #[arg(long, value_name = "FILE")]
        retire: PathBuf,
        /// Only count the objects that have an old key
        #[arg(long)]
        dry_run: bool,
    },
}

#[derive(Debug, Args)]
struct S3 {
    /// S3 endpoint [default: backup.endpoint]
    #[arg(long, value_name = "URL")]
    endpoint: Option<String>,
    /// S3 region [default: backup.region, or us-east-1]
    #[arg(long, value_name = "NAME")]
    region: Option<String>,
    /// File with S3 credentials [default: backup.credentials_file]
    #[arg(long, value_name = "FILE")]
    credentials_file: Option<String>,
    /// File with the CAs of the S3 endpoint [default: backup.ca_file, or the system's]
    #[arg(long, value_name = "FILE")]
    ca_file: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct Repository {
    /// Repository: a path or s3://BUCKET/PREFIX [default: backup.url]
    #[arg(long, value_name = "URL")]
    from: Option<String>,
    /// Backup keys [default: backup.key_file, which is backup.key in a local cluster]
    #[arg(long, value_name = "FILE")]
    key_file: Option<PathBuf>,
    #[command(flatten)]
    s3: S3,
}

#[derive(Debug, Args)]
pub(crate) struct Access {
    #[command(flatten)]
    repository: Repository,
    /// A node's configuration file
    #[arg(long, value_name = "FILE", conflicts_with = "dir")]
    config: Vec<PathBuf>,
    /// Directory of `cluster up` or, except for a restore, of `deploy` [default: that of
    /// --contexts, the current one, or target/demo]
    #[arg(long, value_name = "DIRECTORY")]
    dir: Option<PathBuf>,
}

impl S3 {
    fn target(&self, url: Option<&str>) -> BackupTarget {
        let resolve = |text: Option<&str>| absolute(Path::new(""), text.unwrap_or_default());
        BackupTarget {
            url: resolve(url),
            endpoint: self.endpoint.clone().unwrap_or_default(),
            region: self.region.clone().unwrap_or_default(),
            credentials_file: resolve(self.credentials_file.as_deref()),
            ca_file: resolve(self.ca_file.as_deref()),
        }
    }
}

impl Repository {
    pub(crate) fn source(&self, configs: Vec<PathBuf>) -> Source {
        Source {
            target: self.s3.target(self.from.as_deref()),
            key_file: self.key_file.clone(),
            configs,
        }
    }
}

impl Access {
    /// The local cluster that is meant, unless `--config` is given.
    fn cluster(&self, global: &Global) -> Option<LocalCluster> {
        let beside = global.contexts.as_deref().and_then(Path::parent);
        let directory = self
            .dir
            .as_deref()
            .or(beside)
            .unwrap_or(Path::new("target/demo"))
            .join(".");
        let applies = self.config.is_empty() && directory.is_dir();
        applies.then(|| LocalCluster::attach(&directory).ok())?
    }

    fn source(&self, global: &Global) -> Source {
        let local = self.cluster(global).and_then(|cluster| {
            Some(
                cluster
                    .layout()
                    .node_config(cluster.topology().first_voter()?.name()),
            )
        });
        self.repository
            .source(self.config.iter().cloned().chain(local).collect())
    }

    /// As [`Self::source`], or else the repository and key of a deployment's directory.
    fn source_or_deployed(&self, global: &Global) -> Source {
        let mut source = self.source(global);
        let directory = match (&self.dir, &global.contexts) {
            (Some(directory), _) => directory.clone(),
            // A deployment has its contexts in `pki/`.
            (None, Some(contexts)) => contexts.with_file_name(".."),
            (None, None) => usual_directory().into(),
        };
        if source.configs.is_empty()
            && let Some(key_file) = backup_key(&directory)
        {
            source.key_file.get_or_insert(key_file);
            source.configs.push(directory);
        }
        source
    }
}

impl From<BackupError> for Failure {
    fn from(error: BackupError) -> Self {
        let exit = match error {
            BackupError::Invalid(_) => Exit::Usage,
            BackupError::NotFound(_) => Exit::NotFound,
            BackupError::Unavailable(_) => Exit::Unavailable,
            BackupError::Damaged(_) | BackupError::Local(_) => Exit::Fault,
        };
        Self::of_banyand(exit, &error)
    }
}

pub(crate) async fn run(global: &Global, command: Command) -> Result<Exit, Failure> {
    let output = global.output();
    match command {
        Command::Create(arguments) => return create::run(global, &arguments).await,
        Command::Restore(arguments) => return restore::run(global, arguments).await,
        Command::List(access) => {
            let found = execute(&access.source_or_deployed(global), Action::List).await?;
            output.answer(&found, || describe(&found));
        }
        Command::Verify { access, backup } => {
            let source = access.source_or_deployed(global);
            let found: Catalogue = execute(&source, Action::Verify(backup)).await?;
            output.answer(&found, || describe(&found) + &verdict(&found));
            if !found.unmarked.is_empty() {
                return Ok(Exit::Partial);
            }
        }
        Command::Prune {
            access,
            keep,
            dry_run,
        } => {
            let action = Action::Prune {
                keep: keep.map(usize::from),
                dry_run,
            };
            let pruned: Pruned = execute(&access.source_or_deployed(global), action).await?;
            let verb = if dry_run { "Would delete" } else { "Deleted" };
            let (removed, objects, kept) =
                (pruned.removed.len(), pruned.objects, pruned.kept.join(", "));
            output.answer(&pruned, || {
                format!("{verb} {removed} backup(s), {objects} object(s) in all. Kept: {kept}.")
            });
        }
        Command::Rekey {
            access,
            retire,
            dry_run,
        } => {
            let done: Rekeyed = execute(
                &access.source_or_deployed(global),
                Action::Rekey { retire, dry_run },
            )
            .await?;
            let verb = if dry_run { "Would rewrite" } else { "Rewrote" };
            output.answer(&done, || {
                format!("{verb} {} of {} objects.", done.rewritten, done.objects)
            });
        }
    }
    Ok(Exit::Done)
}

fn verdict(verified: &Catalogue) -> String {
    if verified.warnings.is_empty() {
        return "\nEverything is intact.".into();
    }
    let unmarked = verified.unmarked.iter();
    let unmarked =
        String::from_iter(unmarked.map(|it| format!("\nNot marked for replacement: {it}")));
    let option = if unmarked.is_empty() { "" } else { " --full" };
    format!(
        "{unmarked}\nEverything that a restore needs is intact. `banyan backup create{option}` renews the newest spare copies."
    )
}

fn describe(catalogue: &Catalogue) -> String {
    let warnings = String::from_iter(
        catalogue
            .warnings
            .iter()
            .map(|it| format!("\nWarning: {it}")),
    );
    let Some(until) = &catalogue.archived_until else {
        return format!("The repository has no complete backup.{warnings}");
    };
    let mut rows = table([
        "backup", "node", "position", "persons", "images", "state", "uploaded",
    ]);
    for backup in &catalogue.backups {
        let lacking = Some(backup.images_missing).filter(|it| *it > 0);
        let lacking = lacking.map_or(String::new(), |it| format!(", lacks {it}"));
        rows.add_row([
            backup.id.clone(),
            backup.node.clone(),
            backup.position.to_string(),
            backup.persons.to_string(),
            format!("{}{lacking}", backup.image_count),
            HumanBytes(backup.bytes).to_string(),
            HumanBytes(backup.uploaded_bytes).to_string(),
        ]);
    }
    format!(
        "{}\nThe log is archived until {until}.{warnings}",
        text_of(&rows)
    )
}
