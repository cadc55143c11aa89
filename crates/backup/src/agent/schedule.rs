//! Takes, verifies, prunes and merges when it is due. The repository records what was done, so the
//! schedule survives restarts and moves between nodes.

use std::time::Duration;

use banyan_consensus::{Clock as _, SystemClock};
use futures::future::BoxFuture;
use tokio::time::Instant;

use super::survey::Survey;
use super::{Agent, age};
use crate::Repository;
use crate::create::Options;
use crate::error::{BackupError, Result};
use crate::prune::Retention;
use crate::rotation::Rotation;
use crate::verify::{VERIFIED, Verified, hash_of};

/// Damage that a new backup does not repair must not cause backups without pause.
const REPAIR_PAUSE: Duration = Duration::from_secs(3_600);

impl Agent {
    /// Takes a backup if the newest is old, damaged or of another history, or if the log after it
    /// has a gap.
    pub fn back_up_if_due(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let _locking = self.locking.lock().await;
            let Some((repository, survey)) = self.when_due(requested, Self::is_backup_due).await?
            else {
                return Ok(false);
            };
            let options = Options {
                scheduled: true,
                ..Default::default()
            };
            let taken = Box::pin(self.back_up(&repository, options)).await?;
            if survey.damage.is_some() {
                self.known().repaired = Some(Instant::now());
            }
            self.survey(true).await?;
            // The caller must learn of lost images. Otherwise the status reports them.
            if requested {
                repository.backups().await?.check_images()?;
            }
            taken.incomplete.map_or(Ok(true), Err)
        })
    }

    fn is_backup_due(&self, survey: &Survey) -> bool {
        let every = self.schedule.every;
        let Some(newest) = survey.newest.as_ref().filter(|_| !survey.has_gap) else {
            // Without a schedule, a backup is taken only so that archiving can resume.
            return survey.exists || !every.is_zero();
        };
        let may_repair = self
            .known()
            .repaired
            .is_none_or(|at| at.elapsed() > REPAIR_PAUSE);
        !every.is_zero()
            && (!newest.checked
                || age(newest.started_ms) >= every
                || survey.damage.is_some() && may_repair)
    }

    /// Verifies the newest backup, and records the result in the repository. Between the periodic
    /// runs, each new backup's own files are read.
    pub fn verify_if_due(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let due = self.when_due(requested, Self::is_verification_due).await?;
            let Some((repository, survey)) = due else {
                return Ok(false);
            };
            let (now, backups) = (SystemClock.now().get(), repository.backups().await?);
            let (every, newest) = (self.schedule.verify_every, backups.manifests.last());
            let before = now - every.as_millis() as i64;
            let mut last = survey.verified.unwrap_or(Verified {
                time_ms: before,
                ..Default::default()
            });
            let is_periodic = requested || age(last.time_ms) >= every;
            if is_periodic {
                last.files.clear();
            }
            let since = if is_periodic { last.time_ms } else { now };
            let sample = Rotation::new(since, now, self.schedule.check_period);
            let result = repository.verify_newest(&backups, sample, last.files).await;
            let is_unreadable = matches!(result, Err(BackupError::Unavailable(_)));
            let files = newest.iter().flat_map(|it| &it.checkpoint.files);
            let verified = Verified {
                backup: newest.map(|it| it.summary.id.clone()).unwrap_or_default(),
                time_ms: match is_periodic && !is_unreadable {
                    true => now,
                    false => last.time_ms,
                },
                damage: result.as_ref().err().map(ToString::to_string),
                is_unreadable,
                files: files.filter(|_| result.is_ok()).map(hash_of).collect(),
            };
            repository.put_json(VERIFIED, &verified).await?;
            self.survey(true).await?;
            // The record leaves out lost images, because an operator may accept them later.
            result.and(backups.check_images()).map(|()| true)
        })
    }

    fn is_verification_due(&self, survey: &Survey) -> bool {
        let every = self.schedule.verify_every;
        let newest = survey
            .newest
            .as_ref()
            .filter(|it| it.checked && !survey.has_gap);
        newest.is_some_and(|newest| {
            !every.is_zero()
                && survey.verified.as_ref().is_none_or(|last| {
                    age(last.time_ms) >= every || last.is_unreadable || last.backup != newest.id
                })
        })
    }

    /// Deletes scheduled backups that are beyond `keep` and older than `keep` periods.
    pub fn prune_expired(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let _locking = self.locking.lock().await;
            let span = self
                .schedule
                .every
                .as_millis()
                .saturating_mul(self.schedule.keep as u128);
            let is_due = |_: &Self, it: &Survey| it.newest.as_ref().is_some_and(|it| it.checked);
            let due = self.when_due(requested, is_due).await?;
            let Some((repository, _)) = due.filter(|_| span > 0) else {
                return Ok(false);
            };
            let retention = Retention {
                keep: self.schedule.keep,
                scheduled_before_ms: Some(SystemClock.now().get() - span.min(1 << 60) as i64),
            };
            if !retention.split(&repository.backups().await?).0.is_empty() {
                self.known().locked = Some(repository.clone());
                let pruned = Box::pin(repository.prune_by(retention, false)).await?;
                tracing::info!(backups = pruned.removed.len(), "backups pruned");
            }
            Ok(true)
        })
    }

    /// Merges the small objects of the archives.
    pub fn merge(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            match self
                .when_due(requested, |_, survey| survey.newest.is_some())
                .await?
            {
                Some((repository, _)) => repository.merge().await.map(|_| true),
                None => Ok(false),
            }
        })
    }

    /// Returns the repository if work is requested, or if both the last survey and a new one find
    /// it due.
    async fn when_due(
        &self,
        requested: bool,
        is_due: fn(&Self, &Survey) -> bool,
    ) -> Result<Option<(Repository, Survey)>> {
        let due = || {
            let survey = self.known().survey.clone();
            let may_work = survey.is_done && survey.conflict.is_none();
            (requested || may_work && is_due(self, &survey)).then_some(survey)
        };
        if due().is_none() {
            return Ok(None);
        }
        self.survey(true).await?;
        match (self.repository().await?, due()) {
            (None, _) if requested => Err(BackupError::Invalid(
                "the node has no backup repository".into(),
            )),
            (
                _,
                Some(Survey {
                    conflict: Some(cause),
                    ..
                }),
            ) => Err(BackupError::Invalid(cause)),
            (repository, survey) => Ok(repository.zip(survey)),
        }
    }
}
