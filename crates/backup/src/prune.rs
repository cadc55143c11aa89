//! Deletes old backups, and the chunks and log segments that only they need.

use std::collections::BTreeSet;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_wire::backup::Pruned;

use crate::error::{BackupError, Result};
use crate::lease::Lock;
use crate::manifest::{Backups, Manifest, parity_name, spare};
use crate::rotation::Rotation;
use crate::stream::range_of;
use crate::{Repository, Schedule};

/// Without a lock, this many objects are deleted between two checks for a running backup.
const UNLOCKED_BATCH: usize = 16;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    DryRun,
    Locked,
    Unlocked,
}

/// Which backups to delete.
#[derive(Clone, Copy)]
pub(crate) struct Retention {
    /// The number of newest backups that stay in any case.
    pub(crate) keep: usize,
    /// If set, only scheduled backups from before this time are deleted.
    pub(crate) scheduled_before_ms: Option<i64>,
}

impl Retention {
    /// The backups to delete and those to keep.
    pub(crate) fn split(self, backups: &Backups) -> (Vec<&Manifest>, Vec<&Manifest>) {
        let older = backups.manifests.len().saturating_sub(self.keep.max(1));
        let (old, newest) = backups.manifests.split_at(older);
        let (old, mut kept): (Vec<_>, Vec<_>) = old.iter().partition(|it| {
            self.scheduled_before_ms
                .is_none_or(|time| it.scheduled && it.started_ms < time)
        });
        kept.extend(newest);
        (old, kept)
    }
}

impl Repository {
    /// Keeps the newest `keep` backups, at least one, and all images and access records. Deletes
    /// nothing unless the newest backup is restorable.
    pub async fn prune(&self, keep: usize, dry_run: bool) -> Result<Pruned> {
        let scheduled_before_ms = None;
        self.prune_by(
            Retention {
                keep,
                scheduled_before_ms,
            },
            dry_run,
        )
        .await
    }

    pub(crate) async fn prune_by(&self, retention: Retention, dry_run: bool) -> Result<Pruned> {
        self.check(None).await?;
        if dry_run {
            return Box::pin(self.remove_old(retention, Mode::DryRun)).await;
        }
        self.check_owner()?;
        let work = Box::pin(self.remove_old(retention, Mode::Locked));
        match self.try_locked(Lock::Prune, work).await {
            Ok(result) => result,
            // A full volume has no room for the lock, and needs pruning most.
            Err(_) => Box::pin(self.remove_old(retention, Mode::Unlocked)).await,
        }
    }

    async fn remove_old(&self, retention: Retention, mode: Mode) -> Result<Pruned> {
        let (backups, now) = (self.backups().await?, SystemClock.now().get());
        // An old backup may be the only good one.
        let sample = Rotation::new(now, now, Schedule::default().check_period);
        self.verify_newest(&backups, sample, BTreeSet::new())
            .await?;
        backups.check_images()?;
        let dry_run = mode == Mode::DryRun;
        let (old, kept) = retention.split(&backups);
        let mut removed = Vec::from_iter(old.iter().map(|it| it.summary.id.clone()));
        for (id, cause) in &backups.unreadable {
            // Its chunks are unknown, so nothing can be deleted while it stays.
            if retention.scheduled_before_ms.is_some() || kept.iter().any(|it| it.summary.id < *id)
            {
                return Err(BackupError::Damaged(cause.clone()));
            }
            removed.push(id.clone());
        }

        let mut unused = BTreeSet::new();
        for directory in ["chunks", "spares/parity", "spares/backups"] {
            unused.extend(self.names(directory).await?);
        }
        for manifest in &kept {
            let parity = manifest.checkpoint.files.iter().map(parity_name);
            for name in manifest
                .chunk_names()
                .chain(parity)
                .chain([spare(&manifest.name())])
            {
                unused.remove(&name);
            }
        }
        let needs = |manifest: &Manifest, name: &str| {
            name.starts_with(&format!("{}/", manifest.history.stream()))
                && range_of(name).is_none_or(|range| range.end > manifest.checkpoint.index + 1)
        };
        let log = self.names("log").await?.into_iter();
        unused.extend(log.filter(|name| !kept.iter().any(|it| needs(it, name))));

        let objects = removed.len() + unused.len();
        if !dry_run {
            // Manifests go first, so that an interruption leaves no partial backup.
            for name in removed.iter().map(|id| format!("backups/{id}")) {
                self.delete(&spare(&name)).await?;
                self.delete(&name).await?;
            }
            for names in Vec::from_iter(unused).chunks(UNLOCKED_BATCH) {
                if mode == Mode::Unlocked {
                    // The space that is freed may let a backup begin, which could reuse these.
                    self.wait_for_others(Lock::Prune).await?;
                }
                self.delete_all(names).await?;
            }
        }
        Ok(Pruned {
            dry_run,
            removed,
            kept: kept.iter().map(|it| it.summary.id.clone()).collect(),
            objects,
        })
    }
}
