//! Starts a new history in a running cluster, when the repository holds writes that it lacks.

#![expect(clippy::disallowed_methods, reason = "in the data directory")]

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banyan_consensus::copy_state;
use banyan_storage::{EphemeralKey, Identity, Series, Setting, StoreOptions, Stores};
use banyan_wire::backup::RestoredState;

use super::archive::{Archive, Workspace};
use super::disks::Disks;
use super::ledger::Ledger;
use super::{Relation, Succession};
use crate::archive::Claim;
use crate::create::Options;
use crate::error::{BackupError, Result, local};
use crate::history::History;
use crate::restore::with_stores;
use crate::{Replica, Repository};

const REPORT: &str = "take-over-report.json";
/// The report of writes that a backup has found to be lost. An operator removes it.
pub const LOSS_REPORT: &str = "lost-writes-report.json";
const CLUSTER: &str = "the running cluster";

/// Where a node rebuilds other histories.
pub(super) fn scratch_of(stores: &Stores) -> PathBuf {
    stores.directory().join("succession")
}

/// Removes the scratch directory before its use, because old stores there would be opened as they are.
pub(super) fn clear_scratch(path: &Path) -> Result<()> {
    match std::fs::remove_dir_all(path) {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(BackupError::Local(format!(
            "cannot remove {}: {error}",
            path.display()
        ))),
        _ => Ok(()),
    }
}

/// Removes it after its use. The node's next start tries again.
pub(crate) fn release_scratch(path: &Path) {
    if let Err(error) = clear_scratch(path) {
        tracing::warn!(%error, "temporary stores remain in the data directory");
    }
}

impl Replica {
    pub(crate) fn scratch(&self) -> PathBuf {
        scratch_of(&self.stores)
    }

    /// Honours what the next backup leaves behind in the repository. That is the other history of
    /// a take-over, or an archive that a recovery could not read. With `dry_run`, only reports it.
    pub(crate) async fn succeed(
        &self,
        repository: &Repository,
        options: Options,
        dry_run: bool,
    ) -> Result<Option<RestoredState>> {
        let mut succession = Succession::default();
        succession.keep(&self.view()?, CLUSTER)?;
        let position = succession.report.position;
        succession.report.sources.insert(CLUSTER.into(), position);
        let (mut seen, mut ledger) = (Vec::new(), Ledger::running(self));
        if options.is_replacement {
            let cause = "what the vanished repository held";
            succession.report.unknown.push(cause.into());
        } else {
            let claim = self.claim(repository, self.position()?.1).await?;
            if claim.conflict.is_some() && !options.take_over {
                return Ok(None);
            }
            let left = self.left_behind(repository, &claim).await?;
            if left.is_empty() && claim.conflict.is_none() {
                return Ok(None);
            }
            seen = self.discard(repository, &left, &mut succession).await?;
            if claim.conflict.is_some() && succession.loses_writes() && !ledger.can_reserve()? {
                let cause = "the other history has writes whose numbers only feature level 4 can reserve in a running cluster; finalize the upgrade first, or choose a history with `restore --backup ID --replay` (docs/operate/backup.md#one-history-per-repository)";
                return Err(BackupError::Invalid(cause.into()));
            }
        }
        let is_unasked = succession.loses_writes() && !options.take_over;
        if !ledger.can_reserve()? {
            // A later restore can still reserve what these histories have issued.
            seen.clear();
        }
        let (mut report, refused) = match dry_run {
            true => Box::pin(self.rehearse(succession)).await?,
            false => Box::pin(succession.begin(&mut ledger)).await?,
        };
        let refused = refused
            .iter()
            .map(|it| format!("one restriction's effect: {it}"));
        report.unknown.extend(refused);
        if !dry_run {
            let name = if is_unasked { LOSS_REPORT } else { REPORT };
            let file = Setting::at(self.stores.directory(), name);
            file.write(&report).map_err(local)?;
            repository.try_to_file(seen, &mut report).await;
            let discarded: u64 = report.discarded.values().sum();
            tracing::warn!(
                report = name,
                discarded,
                "a new history has begun in the repository"
            );
        }
        Ok(Some(report))
    }

    /// Begins the new history on a copy of the state.
    async fn rehearse(&self, succession: Succession) -> Result<(RestoredState, Vec<String>)> {
        let (path, (identity, options)) = (self.scratch(), self.private_stores());
        let begin = |stores: Stores| async move {
            let (from, to) = (self.stores.state.clone(), stores.state.clone());
            let runtime = tokio::runtime::Handle::current();
            let copy =
                tokio::task::spawn_blocking(move || runtime.block_on(copy_state(&from, &to)));
            let copy = copy.await.map_err(local)?.map_err(local)?;
            stores.state.install(copy).await.map_err(local)?;
            let mut ledger = Ledger::private(&stores.state, self.id);
            ledger.keeps_level = true;
            Box::pin(succession.begin(&mut ledger)).await
        };
        clear_scratch(&path)?;
        let result = with_stores(&path, &identity, &options, begin).await;
        release_scratch(&path);
        result
    }

    /// The identity and options of temporary stores, whose key dies with the process.
    fn private_stores(&self) -> (Identity, StoreOptions) {
        let identity = Identity {
            cluster: self.cluster.clone(),
            node: self.id.get(),
        };
        let options = StoreOptions {
            master_key: Some(Arc::new(EphemeralKey::default())),
            ..StoreOptions::default()
        };
        (identity, options)
    }

    /// The archived histories with entries that neither this cluster nor a succession has read.
    async fn left_behind(&self, repository: &Repository, claim: &Claim) -> Result<Vec<History>> {
        let (own, mut left) = (claim.history, Vec::new());
        if claim.conflict.is_none() && claim.head.is_some() {
            return Ok(left);
        }
        let (all, seen) = (repository.histories().await?, repository.seen().await?);
        let predecessor = all.iter().rfind(|it| **it < own);
        for history in all.iter().filter(|it| it.branch == own.branch) {
            let (mut head, _) = repository.required_head(&history.stream()).await?;
            let is_seen = |it: &(History, u64)| it.0 == *history && it.1 + 1 >= head.next;
            let is_left = if *history >= own {
                *history > own || claim.is_forked
            } else if head.next == 0 || seen.iter().any(is_seen) {
                false
            } else if history.timeline < own.timeline {
                // It ran on after a forced restore.
                claim.conflict.is_some() && head.complete_ms > own.timeline
            } else {
                predecessor == Some(history)
                    && claim.head.is_none()
                    && !self.continues(repository, *history, &mut head).await?
            };
            left.extend(is_left.then_some(*history));
        }
        Ok(left)
    }

    /// Rebuilds and discards archived histories. Returns how far each was read.
    async fn discard(
        &self,
        repository: &Repository,
        histories: &[History],
        succession: &mut Succession,
    ) -> Result<Vec<(History, u64)>> {
        let (lenient, backups) = (repository.with_spares(), repository.backups().await?);
        let (mut archive, mut disks) = (Archive::new(&lenient, &backups, true), Disks::default());
        let (identity, options) = self.private_stores();
        let workspace = Workspace {
            path: &self.scratch(),
            identity: &identity,
            options: &options,
        };
        clear_scratch(workspace.path)?;
        for history in histories {
            let Some(newest) = backups.manifests.iter().rfind(|it| it.history == *history) else {
                let cause = format!("{} has no backup", history.stream());
                archive.skipped.push(cause);
                continue;
            };
            let (own, place) = (&self.stores.state, (&mut disks, workspace));
            Box::pin(archive.discard(succession, own, (newest, Relation::Rival), place)).await?;
        }
        release_scratch(workspace.path);
        let report = &mut succession.report;
        if let Some(time) = archive.describe(report).await? {
            let cause = format!("what the other history accepted after {time}");
            report.unknown.push(cause);
        }
        let skipped = archive.skipped.iter();
        let skipped = skipped.map(|it| format!("part of the archive: {it}"));
        report.unknown.extend(skipped);
        Ok(archive.seen_with(&disks))
    }

    /// Skips the numbers that the archive may hold, as soon as this cluster turns out not to
    /// continue it. An operator may take hours to choose a history. Nothing is done if that has
    /// happened since `since_ms`.
    pub(crate) async fn avoid_archived_numbers(&self, since_ms: i64) -> Result<()> {
        let mut ledger = Ledger::running(self);
        let reserved = self.view()?.reserved(Series::Persons).map_err(local)?;
        let all = std::iter::successors(reserved.next_range(0), |it| reserved.next_range(it.0.end));
        let is_done = all.last().is_some_and(|it| it.1.get() >= since_ms);
        if is_done || !ledger.can_reserve()? {
            return Ok(());
        }
        Succession::default().reserve(&mut ledger).await
    }
}
