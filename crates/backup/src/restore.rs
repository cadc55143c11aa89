//! Restores nodes. Every data directory is built and checked before any is replaced.

mod guard;
pub(crate) mod members;
mod state;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_consensus::network::Probed;
use banyan_consensus::{Clock as _, Member, SystemClock};
use banyan_domain::NodeId;
use banyan_objects::Objects;
use banyan_storage::outbox::is_open;
use banyan_storage::{
    FirstStart, Identity, OpenError, Setting, Staging, StoreOptions, Stores, mark_resumable,
    timeline_of,
};
use banyan_wire::backup::{RestoreOptions, Restored, Until};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredOutboxItem;
use futures::future::BoxFuture;

use self::members::Plan;
use crate::Repository;
use crate::error::{BackupError, Result, chain, local, or_damage};
use crate::history::History;
use crate::manifest::{Backups, Manifest};
use crate::repository::is_wrong_key;
use crate::succession::archive::Archive;
use crate::succession::disks::{DiskSource, Disks};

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
    /// The members that its topology lists.
    pub topology: BTreeMap<NodeId, Member>,
    /// The image store.
    pub images: Option<Objects>,
}

/// Returns those of the given members that are running.
type Probe = Box<dyn Fn(Vec<Member>) -> BoxFuture<'static, Vec<Probed>> + Send + Sync>;

/// What a restore knows about the cluster, beyond the repository.
#[derive(Default)]
pub struct Surroundings {
    /// Finds running voters.
    pub probe: Option<Probe>,
    /// Whether the restored nodes are configured to read this repository.
    pub reads_repository: bool,
    /// The directories of [`RestoreOptions::disks`], with their keys.
    pub disks: Vec<DiskSource>,
}

struct Restore<'a> {
    archive: Archive<'a>,
    options: &'a RestoreOptions,
    surroundings: &'a Surroundings,
    plan: &'a Plan,
    /// The directories that are replaced, and those that earlier restores have replaced.
    replaced: Vec<DiskSource>,
    /// What the first voter's restore has read.
    seen: Vec<(History, u64)>,
    report: Restored,
}

impl Repository {
    /// Restores stopped nodes. Their data is unchanged unless everything could be read.
    pub async fn restore(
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
            offer_older(repository.check(Some(&node.identity.cluster)).await, None)?;
        }
        let backups = &self.backups().await?;
        let bases = bases(backups, options)?;
        let work = work_of(self, backups, bases[0], options);
        let stagings = nodes.iter().map(|node| node.stage(options, &work));
        let stagings = stagings.collect::<Result<Vec<_>>>()?;
        let plan = &Box::pin(repository.plan(backups, nodes, options)).await?;
        let mut restore = Restore {
            archive: Archive::new(repository, backups, options.allow_incomplete),
            options,
            surroundings,
            plan,
            replaced: replaced(nodes, &stagings, bases[0].history),
            seen: Vec::new(),
            report: Restored {
                dry_run: options.dry_run,
                backup: bases[0].summary.id.clone(),
                nodes: nodes.iter().map(|node| node.name.clone()).collect(),
                ..Default::default()
            },
        };
        let built = Box::pin(restore.build(nodes, &stagings, (&bases, &work))).await;
        if let Err(BackupError::Unavailable(cause)) = &built {
            let kept = stagings.into_iter().map(Staging::suspend).filter(|it| *it);
            return Err(BackupError::Unavailable(match kept.count() {
                0 => cause.clone(),
                _ => format!("{cause}; run the same command again to resume"),
            }));
        }
        let timeline = built?;
        let Restore {
            archive,
            mut report,
            seen,
            ..
        } = restore;
        report.skipped.extend(archive.skipped);
        report.recovered = repository.recovered();
        if options.dry_run {
            return Ok(report);
        }
        let label = SystemClock.now().get().to_string();
        for (node, staging) in nodes.iter().zip(stagings) {
            if node.id() == plan.first_voter {
                report.report = Some(node.directory.join(REPORT));
                Setting::at(&staging.path(), REPORT)
                    .write(&report)
                    .map_err(local)?;
            }
            report
                .replaced
                .extend(staging.commit(&label).map_err(local)?);
        }
        if let Some(state) = report.state.as_ref().filter(|_| !options.test)
            && let Err(error) = self
                .file_report(seen, state, Some(plan.begun(timeline)))
                .await
        {
            report.skipped.push(format!(
                "filing this restore in the repository, where the other nodes' restores look for it: {error}"
            ));
        }
        Ok(report)
    }

    async fn plan(
        &self,
        backups: &Backups,
        nodes: &[Destination],
        options: &RestoreOptions,
    ) -> Result<Plan> {
        let none = || BackupError::Invalid("name a node to restore".into());
        let topology = &nodes.first().ok_or_else(none)?.topology;
        // A test copy must not get the real cluster's members.
        let pending = match options.test {
            true => None,
            false => self.pending_restore().await?,
        };
        let (ids, archived) = (
            nodes.iter().map(Destination::id),
            self.roster(backups).await?,
        );
        let is_chosen = options.use_topology || options.test;
        let plan = Plan::new((topology, is_chosen), ids.collect(), archived, pending)?;
        if !plan.has_first() && !options.disks.is_empty() {
            let first = &plan.members[&plan.first_voter].name;
            let cause = format!("only the restore of the first voter, {first}, reads --disk");
            return Err(BackupError::Invalid(cause));
        }
        Ok(plan)
    }
}

impl<'a> Restore<'a> {
    /// Builds the new content of every directory, and returns its timeline.
    async fn build(
        &mut self,
        nodes: &[Destination],
        stagings: &[Staging],
        (bases, work): (&[&'a Manifest], &str),
    ) -> Result<i64> {
        let (repository, options, plan) = (self.archive.repository, self.options, self.plan);
        let guard = Box::pin(repository.guard(self.surroundings, (nodes, plan), options)).await?;
        self.report.joins_running_cluster = guard.joins;
        plan.describe(&mut self.report);
        // A test copy and a dry run file nothing that the next node could find.
        if !guard.joins && !options.test && !options.dry_run {
            self.report.skipped.extend(plan.doubt());
        }
        self.check_choice(bases[0]).await?;
        let staged = || nodes.iter().zip(stagings);
        let outboxes = staged().map(|(node, staging)| self.outbox(node, staging));
        let outboxes = outboxes.collect::<Result<Vec<_>>>()?;
        let first = nodes.iter().filter(|it| it.id() == plan.first_voter);
        for store in first.filter_map(|it| it.images.as_ref()) {
            if options.test {
                crate::refill::claim_for_test(store, options.dry_run).await?;
            }
        }
        for ((node, staging), outbox) in staged().zip(outboxes) {
            let (path, this) = (&staging.path(), &mut *self);
            let build = |stores: Stores| async move {
                if node.id() == plan.first_voter {
                    let work = (!options.dry_run).then_some(work);
                    mark_resumable(path, work).map_err(local)?;
                    Box::pin(this.state(node, &stores, bases)).await?;
                } else if !plan.has_first() && !options.test {
                    Box::pin(this.check_disk(node, path)).await?;
                }
                stores.outbox().adopt(outbox).map_err(local)?;
                this.report.outbox_items += stores.outbox().open_items();
                if !options.test {
                    let target = &repository.target;
                    stores.backup_target().write(target).map_err(local)?;
                    stores.repository_seen().write(&target.url).map_err(local)?;
                }
                stores.timeline().write(&guard.timeline).map_err(local)
            };
            with_stores(path, &node.identity, &node.options, build).await?;
        }
        repository.check_still_quiet(&guard).await?;
        Ok(guard.timeline)
    }

    /// Refuses to replace, without the first voter, a disk whose last writes exist nowhere else.
    async fn check_disk(&mut self, node: &Destination, scratch: &Path) -> Result<()> {
        let (mut disks, source) = (Disks::default(), node.as_source());
        let cluster = &node.identity.cluster;
        disks.add(&source, false, cluster, scratch).await?;
        let Some(disk) = disks.all.first() else {
            return Ok(());
        };
        if !self.archive.repository.lacks_writes_of(disk).await? {
            return Ok(());
        }
        let cause = format!(
            "{} is newer than the archive, with writes up to position {} that no restore has read",
            disk.name, disk.last
        );
        if !self.options.force && !self.report.joins_running_cluster {
            return Err(BackupError::Invalid(format!(
                "{cause}. Restore the first voter, {}, first, with --disk and a copy of this directory if its own disk lacks them. To give them up, pass --force",
                self.report.first_voter
            )));
        }
        let skipped = &mut self.report.skipped;
        skipped.push(format!("{cause}; they stay in the previous data"));
        Ok(())
    }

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
        let (repository, backups) = (self.archive.repository, self.archive.backups);
        if self.options.backup.is_none() {
            repository.check_single_history(backups).await?;
            for (_, cause) in backups.unreadable.range(base.summary.id.clone()..) {
                offer_older(repository.fall_back(cause.clone()), Some(base))?;
            }
        }
        let verified = repository.verify_none_lost(&backups.manifests).await;
        self.archive.tolerate(verified)
    }

    /// Fills the first voter's access store, or leaves that to the running node. Every journal
    /// starts empty, as a new chain.
    async fn access(&mut self, stores: &Stores) -> Result<()> {
        let repository = self.archive.repository;
        let expected = std::mem::take(&mut self.archive.access);
        let chains = repository.chains(expected).await?;
        for cause in chains.iter().filter_map(|it| it.damage.clone()) {
            self.archive.tolerate(Err(BackupError::Damaged(cause)))?;
        }
        let records: u64 = chains.iter().map(|it| it.end() - 1).sum();
        if self.may_defer() && !self.options.dry_run && records > INLINE_RECORDS_MAX {
            for chain in &chains {
                self.archive.tolerate(chain.check_end(repository).await)?;
            }
            self.report.access_records_deferred = records;
            return stores.access_restore().write(&true).map_err(local);
        }
        let (records, damage) = repository.load_chains(&chains, &stores.access).await?;
        self.report.access_records = records;
        damage
            .into_iter()
            .try_for_each(|cause| self.archive.tolerate(Err(BackupError::Damaged(cause))))
    }

    /// Whether the restored first voter can read the repository by itself.
    fn may_defer(&self) -> bool {
        self.surroundings.reads_repository && !self.options.test
    }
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
    const fn id(&self) -> NodeId {
        NodeId(self.identity.node)
    }

    fn as_source(&self) -> DiskSource {
        DiskSource {
            name: format!("the disk of {}", self.name),
            node: self.id(),
            directory: self.directory.clone(),
            options: self.options.clone(),
        }
    }

    fn stage(&self, options: &RestoreOptions, work: &str) -> Result<Staging> {
        let cluster = &self.identity.cluster;
        let staging = Staging::resume(&self.directory, work);
        let staging = staging.map_err(|error| BackupError::Invalid(chain(&error)))?;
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

/// The nodes' directories, and what earlier restores have set aside in them since `history` began.
fn replaced(nodes: &[Destination], stagings: &[Staging], history: History) -> Vec<DiskSource> {
    let mut sources = Vec::from_iter(nodes.iter().map(Destination::as_source));
    for (node, staging) in nodes.iter().zip(stagings) {
        let mut earlier = staging.replaced();
        // One whose timeline is unreadable stays, so that the report lists it as unread.
        earlier.retain(|it| !timeline_of(it).read().is_ok_and(|it| it < history.timeline));
        sources.extend(earlier.into_iter().map(|directory| DiskSource {
            name: directory.display().to_string(),
            node: node.id(),
            directory,
            options: node.options.clone(),
        }));
    }
    sources
}

/// Names a restore, so that only the same one continues its interrupted work.
fn work_of(
    repository: &Repository,
    backups: &Backups,
    base: &Manifest,
    options: &RestoreOptions,
) -> String {
    let newest = backups.manifests.last().map(|it| &it.summary.id);
    let (url, base) = (&repository.target.url, &base.summary.id);
    format!("{url} {newest:?} {base} {options:?}")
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
    // A later backup without later writes may still hold a later upgrade or change to the feed.
    if let Until::Time(time) = options.until
        && let Some(&before) = all.iter().rfind(|it| it.started_ms <= time)
    {
        let has_changed = |it: &Manifest| {
            it.checkpoint.format > before.checkpoint.format
                || it.history == before.history
                    && before.feed_revision.is_some()
                    && it.feed_revision > before.feed_revision
        };
        all.retain(|it| it.started_ms <= time || !has_changed(it));
    }
    if all.is_empty() {
        return Err(BackupError::NotFound(format!(
            "the restore point precedes the oldest usable backup, taken at {oldest}"
        )));
    }
    all.reverse();
    Ok(all)
}
