//! Restores nodes. Every data directory is built and checked before any is replaced.

mod carry;
mod guard;
mod later;
mod state;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_consensus::network::Probed;
use banyan_consensus::{Clock as _, Member, SystemClock};
use banyan_domain::NodeId;
use banyan_objects::Objects;
use banyan_storage::outbox::is_open;
use banyan_storage::{FirstStart, Identity, OpenError, Setting, Staging, StoreOptions, Stores};
use banyan_wire::backup::{RestoreOptions, Restored, Until};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredOutboxItem;
use futures::future::BoxFuture;

use crate::Repository;
use crate::access::Expected;
use crate::error::{BackupError, Result, chain, local, or_damage};
use crate::manifest::{Backups, Manifest};
use crate::repository::is_wrong_key;

const CLOSE_TIMEOUT: Duration = Duration::from_secs(600);
/// With more access records than this, the running node restores them.
const INLINE_RECORDS_MAX: u64 = 10_000;
const REPORT: &str = "restore-report.json";

/// A stopped node to restore.
pub struct Destination {
    /// The node's name.
    pub name: String,
    /// Its cluster and id.
    pub identity: Identity,
    /// Its data directory.
    pub directory: PathBuf,
    /// The options of its stores.
    pub options: StoreOptions,
    /// The new membership, if this is the first voter. Only that node gets the state.
    pub members: Option<BTreeMap<NodeId, Member>>,
    /// The image store.
    pub images: Option<Objects>,
}

/// What a restore knows about the cluster, beyond the repository.
#[derive(Default)]
#[non_exhaustive]
pub struct Surroundings {
    /// Returns the voters that are running.
    pub probe: Option<Box<dyn Fn() -> BoxFuture<'static, Vec<Probed>> + Send + Sync>>,
    /// Whether the restored nodes are configured to read this repository.
    pub reads_repository: bool,
}

struct Restore<'a> {
    repository: &'a Repository,
    options: &'a RestoreOptions,
    backups: &'a Backups,
    /// The access records that the restored history refers to.
    access: Expected,
    report: Restored,
}

impl Repository {
    /// As [`Repository::restore_in`], without asking the voters whether they are running.
    pub async fn restore(
        &self,
        nodes: &[Destination],
        options: &RestoreOptions,
    ) -> Result<Restored> {
        Box::pin(self.restore_in(&Surroundings::default(), nodes, options)).await
    }

    /// Restores stopped nodes. Their data is unchanged unless everything could be read.
    pub async fn restore_in(
        &self,
        surroundings: &Surroundings,
        nodes: &[Destination],
        options: &RestoreOptions,
    ) -> Result<Restored> {
        let repository = &match options.fall_back || options.allow_incomplete {
            true => self.with_spares(),
            false => self.clone(),
        };
        for node in nodes {
            offer_spares(repository.check(Some(&node.identity.cluster)).await)?;
        }
        let backups = &self.backups().await?;
        let bases = bases(backups, options)?;
        let stagings = nodes.iter().map(|node| node.stage(options));
        let stagings = stagings.collect::<Result<Vec<_>>>()?;
        let guard = Box::pin(self.guard(surroundings, nodes, options)).await?;
        let mut restore = Restore {
            repository,
            options,
            backups,
            access: Expected::default(),
            report: Restored {
                dry_run: options.dry_run,
                backup: bases[0].summary.id.clone(),
                nodes: nodes.iter().map(|node| node.name.clone()).collect(),
                ..Default::default()
            },
        };
        restore.check_choice(bases[0]).await?;
        let staged = || nodes.iter().zip(&stagings);
        let outboxes = staged().map(|(node, staging)| restore.outbox(node, staging));
        let outboxes = outboxes.collect::<Result<Vec<_>>>()?;
        for ((node, staging), outbox) in staged().zip(outboxes) {
            let (path, restore, bases) = (&staging.path(), &mut restore, &bases);
            let build = |stores: Stores| async move {
                if let Some(members) = &node.members {
                    Box::pin(restore.state(node, &stores, bases, members, path)).await?;
                    Box::pin(restore.access(&stores, surroundings)).await?;
                }
                stores.outbox().adopt(outbox).map_err(local)?;
                restore.report.outbox_items += stores.outbox().open_items();
                if !options.test {
                    stores.backup_target().write(&self.target).map_err(local)?;
                    stores
                        .repository_seen()
                        .write(&self.target.url)
                        .map_err(local)?;
                }
                stores.timeline().write(&guard.timeline).map_err(local)
            };
            with_stores(path, &node.identity, &node.options, build).await?;
        }
        let mut report = restore.report;
        report.recovered = repository.recovered();
        if options.dry_run {
            return Ok(report);
        }
        self.check_still_quiet(&guard).await?;
        let label = SystemClock.now().get().to_string();
        for (node, staging) in nodes.iter().zip(stagings) {
            if node.members.is_some() {
                report.report = Some(node.directory.join(REPORT));
                Setting::at(&staging.path(), REPORT)
                    .write(&report)
                    .map_err(local)?;
            }
            report
                .replaced
                .extend(staging.commit(&label).map_err(local)?);
        }
        Ok(report)
    }
}

impl Restore<'_> {
    /// The queued commands that a node keeps. No backup has them.
    fn outbox(&mut self, node: &Destination, staging: &Staging) -> Result<Vec<StoredOutboxItem>> {
        let cause = match staging.outbox(&node.identity.cluster, &node.options) {
            Ok(items) if !self.options.test => return Ok(items),
            Ok(items) if !items.iter().any(is_open) => return Ok(Vec::new()),
            Ok(_) => "a test copy cannot deliver its open items".to_owned(),
            Err(OpenError::Key(error)) => {
                format!("{}; name the old key as encryption.previous", error.cause)
            }
            Err(error) => chain(&error),
        };
        let cause = format!("the outbox of {} cannot be kept: {cause}", node.name);
        if !self.options.ignore_outbox {
            return Err(BackupError::Invalid(format!(
                "{} {}: {cause}; --ignore-outbox leaves it with the previous data",
                Code::OutboxNotEmpty.label(),
                Code::OutboxNotEmpty.name()
            )));
        }
        self.report.skipped.push(cause);
        Ok(Vec::new())
    }

    /// Checks that no newer backup or history than `base` is lost or unreadable.
    async fn check_choice(&mut self, base: &Manifest) -> Result<()> {
        let (repository, backups) = (self.repository, self.backups);
        if self.options.backup.is_none() {
            repository.check_single_history(backups).await?;
            for (_, cause) in backups.unreadable.range(base.summary.id.clone()..) {
                offer_older(repository.fall_back(cause.clone()), Some(base))?;
            }
        }
        self.tolerate(repository.verify_none_lost(&backups.manifests).await)
    }

    /// Fills the first voter's access store, or leaves that to the running node. Every journal
    /// starts empty, as a new chain.
    async fn access(&mut self, stores: &Stores, surroundings: &Surroundings) -> Result<()> {
        let repository = self.repository;
        let chains = repository.chains(std::mem::take(&mut self.access)).await?;
        for cause in chains.iter().filter_map(|it| it.damage.clone()) {
            self.tolerate(Err(BackupError::Damaged(cause)))?;
        }
        let records: u64 = chains.iter().map(|it| it.end() - 1).sum();
        let may_defer =
            surroundings.reads_repository && !self.options.test && !self.options.dry_run;
        if may_defer && records > INLINE_RECORDS_MAX {
            for chain in &chains {
                self.tolerate(chain.check_end(repository).await)?;
            }
            self.report.access_records_deferred = records;
            return stores.access_restore().write(&true).map_err(local);
        }
        let (records, damage) = repository.load_chains(&chains, &stores.access).await?;
        self.report.access_records = records;
        damage
            .into_iter()
            .try_for_each(|cause| self.tolerate(Err(BackupError::Damaged(cause))))
    }

    /// Handles damage that loses data, but still leaves a consistent state.
    fn tolerate(&mut self, result: Result<()>) -> Result<()> {
        let Err(BackupError::Damaged(cause)) = result else {
            return result;
        };
        if !self.options.allow_incomplete {
            let advice = "; --allow-incomplete restores without it";
            return Err(BackupError::Damaged(
                cause.trim_end_matches(advice).to_owned() + advice,
            ));
        }
        if !self.report.skipped.contains(&cause) {
            self.report.skipped.push(cause);
        }
        Ok(())
    }
}

fn offer_spares<T>(result: Result<T>) -> Result<T> {
    offer_older(result, None)
}

/// Adds to a damage error how to restore in spite of it.
fn offer_older<T>(result: Result<T>, older: Option<&Manifest>) -> Result<T> {
    or_damage(result)?.map_err(|cause| {
        BackupError::Damaged(match older {
            _ if is_wrong_key(&cause) => cause,
            None => format!("{cause}; --fall-back tries the spare copies"),
            Some(older) => format!(
                "{cause}; --fall-back tries the spare copies, then backup {} and the log after it",
                older.summary.id
            ),
        })
    })
}

impl Destination {
    fn stage(&self, options: &RestoreOptions) -> Result<Staging> {
        let cluster = &self.identity.cluster;
        let staging =
            Staging::begin(&self.directory).map_err(|error| BackupError::Invalid(chain(&error)))?;
        let cause = match &options.confirm {
            Some(name) if name != cluster => {
                format!("--confirm requires the full cluster name: {cluster}")
            }
            None if !options.dry_run && staging.has_data().map_err(local)? => format!(
                "{} is not empty; pass --confirm {cluster} to replace its data",
                self.directory.display()
            ),
            _ => return Ok(staging),
        };
        Err(BackupError::Invalid(cause))
    }
}

/// Runs `work` on new stores, and closes them.
pub(crate) async fn with_stores<T, F: Future<Output = Result<T>>>(
    path: &Path,
    identity: &Identity,
    options: &StoreOptions,
    work: impl FnOnce(Stores) -> F,
) -> Result<T> {
    let options = StoreOptions {
        loading: true,
        ..options.clone()
    };
    let stores = Stores::open(path, identity, FirstStart::Permitted, &options).map_err(local)?;
    let closed = stores.closed();
    let result = Box::pin(work(stores)).await;
    if !closed.wait(CLOSE_TIMEOUT) {
        return Err(BackupError::Local("the stores did not close".into()));
    }
    result
}

/// The backups that hold nothing from after the restore point, newest first. There is at least one.
fn bases<'a>(backups: &'a Backups, options: &RestoreOptions) -> Result<Vec<&'a Manifest>> {
    let mut all = backups.select(options.backup.as_deref())?;
    let newest = all[all.len() - 1].history;
    all.retain(|it| !it.history.is_abandoned_by(newest));
    let oldest = all[0].summary.time.clone();
    all.retain(|it| match options.until {
        Until::End => true,
        Until::Time(time) => it.last_write_ms.max(it.history.timeline) <= time,
        Until::Position(index) => it.checkpoint.index <= index,
    });
    if all.is_empty() {
        return Err(BackupError::NotFound(format!(
            "the restore point precedes the oldest usable backup, taken at {oldest}"
        )));
    }
    all.reverse();
    Ok(all)
}
