//! Locks that keep `create` and `prune` apart.
//!
//! Both sides write their lock before they look for the other's, so they never both proceed. The
//! holder rewrites its lock every few seconds. A lock that an observer sees unchanged for a whole
//! lease was left by a dead process; no clocks are compared.

use std::sync::PoisonError;
use std::time::Duration;

use banyan_consensus::{Clock as _, SystemClock};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use crate::Repository;
use crate::error::{BackupError, Result, or_damage};

const RENEWAL: Duration = Duration::from_secs(3);
/// The holder gives up this long after its last renewal.
const VALIDITY: Duration = Duration::from_secs(15);
const LEASE: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(250);
const WAIT_MAX: Duration = Duration::from_secs(600);
/// Release 0.2 never renews its locks, which are empty. They are honoured for this long.
const UNRENEWED_MS: u64 = 3_600_000;

/// The kind of a lock. Several processes may hold the same kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lock {
    /// Adds objects, and waits for a running prune.
    Create,
    /// Deletes objects, and yields to a running create.
    Prune,
}

impl Lock {
    const fn name(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Prune => "prune",
        }
    }
}

impl Repository {
    /// Runs `work` under a lock, and cancels it if the lock cannot be renewed.
    pub(crate) async fn locked<T>(
        &self,
        kind: Lock,
        work: impl Future<Output = Result<T>>,
    ) -> Result<T> {
        self.try_locked(kind, work).await?
    }

    /// As [`Repository::locked`]. The outer error means that the lock could not be written.
    pub(crate) async fn try_locked<T>(
        &self,
        kind: Lock,
        work: impl Future<Output = Result<T>>,
    ) -> Result<Result<T>> {
        let (process, now) = (std::process::id(), SystemClock.now().get());
        let lock = format!("locks/{}/{process}.{now}", kind.name());
        let (renewed, expiry) = watch::channel(Instant::now());
        self.held
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(lock.clone());
        self.put(&lock, &[0]).await?;
        // That write may have been retried for long.
        renewed.send_replace(Instant::now());
        let (mut renewal, (this, name)) = (JoinSet::new(), (self.clone(), lock.clone()));
        renewal.spawn(async move {
            for count in 1..=u64::MAX {
                sleep(RENEWAL).await;
                let began = Instant::now();
                match this.put(&name, &count.to_be_bytes()).await {
                    Ok(()) => _ = renewed.send_replace(began),
                    Err(error) => tracing::warn!(%error, "cannot renew a backup lock"),
                }
            }
        });
        let lost = async {
            while let until = { *expiry.borrow() + VALIDITY }
                && Instant::now() < until
            {
                sleep_until(until).await;
            }
        };
        let result = tokio::select! {
            biased;
            () = lost => Err(BackupError::Unavailable("the lock could not be renewed".into())),
            result = async { self.wait_for_others(kind).await?; work.await } => result,
        };
        renewal.shutdown().await;
        self.unlock(&lock).await;
        self.held
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .remove(&lock);
        Ok(result)
    }

    /// Deletes the locks of operations that were cancelled. Call it before the process ends.
    pub async fn release_locks(&self) {
        let held = std::mem::take(&mut *self.held.lock().unwrap_or_else(PoisonError::into_inner));
        for lock in held {
            self.unlock(&lock).await;
        }
    }

    async fn unlock(&self, lock: &str) {
        if let Err(error) = self.delete(lock).await {
            tracing::warn!(%error, "cannot delete a backup lock; it will expire");
        }
    }

    pub(crate) async fn wait_for_others(&self, own: Lock) -> Result<()> {
        let (other, patience) = match own {
            Lock::Create => (Lock::Prune.name(), WAIT_MAX),
            Lock::Prune => (Lock::Create.name(), Duration::ZERO),
        };
        let began = Instant::now();
        for name in self.names(&format!("locks/{other}")).await? {
            let running = |advice: String| {
                BackupError::Unavailable(format!("`backup {other}` is running{advice}"))
            };
            let (mut seen, mut since) = (None, Instant::now());
            // A lock that is gone ends the wait.
            while let Ok(content) = or_damage(self.get(&name).await)? {
                if content.is_empty() && is_recent(&name) {
                    let url = &self.target.url;
                    return Err(running(format!("; if it was killed, delete {url}/{name}")));
                }
                if seen
                    .replace(content.clone())
                    .is_some_and(|before| before != content)
                {
                    since = Instant::now();
                    if began.elapsed() >= patience {
                        return Err(running(String::new()));
                    }
                }
                if content.is_empty() || since.elapsed() >= LEASE {
                    self.delete(&name).await?;
                    break;
                }
                sleep(POLL).await;
            }
        }
        Ok(())
    }
}

fn is_recent(lock: &str) -> bool {
    let time = lock.rsplit('.').next().and_then(|time| time.parse().ok());
    time.is_some_and(|time| SystemClock.now().get().abs_diff(time) < UNRENEWED_MS)
}
