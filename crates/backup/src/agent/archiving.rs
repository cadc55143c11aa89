//! Continuous archiving. The leader archives the log, and other voters step in when it lags. Every
//! node archives its own access records.

use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use banyan_consensus::{Clock as _, SystemClock};
use banyan_wire::internal_v1::ChainHead;
use futures::future::BoxFuture;

use super::{Agent, age, vanished};
use crate::Repository;
use crate::error::{BackupError, Result, local};

/// A follower archives the log once it lags by this many intervals.
pub(super) const TAKEOVER_INTERVALS: u32 = 3;
/// How long shipping waits for a repository that does not answer.
const CHAINS_TIMEOUT: Duration = Duration::from_secs(10);

impl Agent {
    /// Runs one round of archiving. If it is `requested`, a follower does not leave the log to the
    /// leader. Nothing is archived before the first backup has begun.
    pub fn archive(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            let result = match self.repository().await {
                Ok(Some(repository)) => {
                    let is_eager = requested || self.replica.consensus.leads();
                    self.round(&repository, is_eager, true).await
                }
                other => other.map(|_| false),
            };
            self.known().archive_failure = result.as_ref().err().map(ToString::to_string);
            result
        })
    }

    /// Only the repository `in_use` counts for the lag.
    pub(super) async fn round(
        &self,
        repository: &Repository,
        is_eager: bool,
        in_use: bool,
    ) -> Result<bool> {
        let (replica, _archiving) = (&self.replica, self.archiving.lock().await);
        let record = |gauge: &AtomicI64, time| {
            if in_use {
                gauge.store(time, Ordering::Relaxed);
            }
        };
        let checked = match replica.voter {
            true => repository.with_spares().check(Some(&replica.cluster)).await,
            // A learner may have a key of its own, which cannot read the marker.
            false => repository.check_exists().await,
        };
        match (checked, self.has_seen(repository).await?) {
            (Err(BackupError::NotFound(_)), false) => return Ok(false),
            (Err(BackupError::NotFound(_)), true) => {
                return Err(BackupError::NotFound(vanished(repository)));
            }
            (Ok(()), false) if in_use => {
                let seen = replica.stores.repository_seen();
                seen.write(&repository.target.url).map_err(local)?;
            }
            (checked, _) => checked?,
        }
        let now = SystemClock.now().get();
        if !replica.voter {
            Box::pin(replica.archive_journal(repository, true)).await?;
            record(&self.access_ms, now);
            return Ok(true);
        }

        let chains = match in_use && self.awaited_chains.initialized() {
            true => Box::pin(self.read_chains()).await,
            false => Ok(()),
        };
        // Read before the position, so that the position covers it.
        let staleness = replica.consensus.staleness();
        let fresh_ms = staleness.map_or(0, |age| now - age.as_millis() as i64 - 1);
        let (applied, own) = replica.position()?;
        if applied.index == 0 {
            return Ok(false);
        }
        let claim = Box::pin(replica.claim(repository, own)).await?;
        let journal = Box::pin(replica.archive_journal(repository, claim.may_write())).await;
        replica.note_fork(repository, &claim).await?;
        if claim.is_forked && replica.consensus.leads() {
            // A rival may keep extending the archive, so its end alone would repeat this for ever.
            let until_ms = claim.head.as_ref().map_or(0, |it| it.complete_ms);
            let started_ms = now - self.started.elapsed().as_millis() as i64;
            Box::pin(replica.avoid_archived_numbers(until_ms.min(started_ms))).await?;
        }
        if !claim.may_write() {
            return Err(BackupError::Invalid(claim.conflict.unwrap_or_default()));
        }
        let (mut access, started) = (journal.and(chains), claim.head.is_some());
        if let Some(mut head) = claim.head {
            if is_eager || age(head.complete_ms) > self.interval() * TAKEOVER_INTERVALS {
                // The log anchors access records, so they go first.
                let shipped = Box::pin(replica.archive_shipped(repository)).await;
                access = access.and(shipped.map(|ends| head.access.extend(ends)));
                head.interval_ms = self.interval().as_millis() as u64;
                let stream = (claim.history, &mut head);
                Box::pin(replica.archive_log(repository, stream, applied.index, fresh_ms)).await?;
            }
            record(&self.log_ms, head.complete_ms);
        }
        access?;
        record(&self.access_ms, now);
        Ok(started)
    }

    /// Where the archived access chains ended when they were first read. If the whole cluster was
    /// reverted to older disks, only the repository knows that they went further.
    pub fn archived_chains(&self) -> BoxFuture<'_, &[ChainHead]> {
        #[expect(
            clippy::let_underscore_must_use,
            reason = "shipping must go on; archiving tries again and reports the failure"
        )]
        let wait = || async {
            let _ = tokio::time::timeout(CHAINS_TIMEOUT, self.read_chains()).await;
        };
        Box::pin(async move {
            self.awaited_chains.get_or_init(wait).await;
            self.archived_chains.get().map_or(&[][..], Vec::as_slice)
        })
    }

    async fn read_chains(&self) -> Result<()> {
        let read = || async {
            match self.repository().await? {
                Some(repository) => repository.chain_ends().await,
                None => Ok(Vec::new()),
            }
        };
        self.archived_chains.get_or_try_init(read).await.map(drop)
    }

    /// Whether access records from before a restore are still being read from the repository.
    pub fn is_restoring_access(&self) -> bool {
        self.restoring_access.load(Ordering::Relaxed)
    }

    /// Sets whether the next requested run of [`Agent::restore_access`] gives up damaged records.
    pub fn accept_lost_records(&self, accepts: bool) {
        self.accepts_lost_records.store(accepts, Ordering::SeqCst);
    }

    /// Reads the access records that a restore has left for later. Damage keeps the work pending,
    /// unless an operator has accepted the loss.
    pub fn restore_access(&self, requested: bool) -> BoxFuture<'_, Result<bool>> {
        Box::pin(async move {
            if !requested && !self.is_restoring_access() {
                return Ok(false);
            }
            let accepts = requested && self.accepts_lost_records.swap(false, Ordering::SeqCst);
            let repository = self.required_repository().await?;
            let stores = &self.replica.stores;
            repository
                .with_spares()
                .check(Some(&self.replica.cluster))
                .await?;
            let chains = repository.chains(Default::default()).await?;
            let (_, mut damage) = repository.load_chains(&chains, &stores.access).await?;
            if let Some(cause) = damage.pop() {
                if !accepts {
                    return Err(BackupError::Damaged(format!(
                        "{cause}; put it back, or run `banyan job run access-restore \
                         --accept-lost-records`"
                    )));
                }
                tracing::warn!(cause, "an operator has accepted the loss of access records");
            }
            stores.access_restore().write(&false).map_err(local)?;
            self.restoring_access.store(false, Ordering::Relaxed);
            Ok(true)
        })
    }
}
