//! The backup work of a running node. The node's job driver calls the methods that take
//! `requested`, which is true when an operator asked for the run. They return whether they worked.

mod archiving;
pub(crate) mod images;
mod operator;
mod schedule;
pub(crate) mod survey;
pub(crate) mod target;

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::sync::{Arc, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use banyan_consensus::{Clock as _, Consensus, SystemClock};
use banyan_domain::NodeId;
use banyan_io::blocking::Resource;
use banyan_objects::Objects;
use banyan_storage::Stores;
use banyan_wire::internal_v1::ChainHead;
use banyan_wire::v1::{BackupTarget, RunBackupResponse};
pub use survey::BackupStatus;
use tokio::runtime::Handle;
use tokio::sync::{Mutex, OnceCell, watch};
use tokio::time::Instant;

use crate::error::{BackupError, Result, local, unavailable};
use crate::settings::is_same_place;
use crate::succession::take_over::release_scratch;
use crate::{Repository, Schedule, Settings};

const KEY_THREADS: usize = 4;

/// The node that is backed up.
pub struct Replica {
    /// The cluster's name.
    pub cluster: String,
    /// The node's name.
    pub name: String,
    /// The node's id.
    pub id: NodeId,
    /// Whether the topology makes it a voter. Learners archive only their access records.
    pub voter: bool,
    /// For read barriers.
    pub consensus: Consensus,
    /// The log, the state and the journal.
    pub stores: Stores,
    /// The image store.
    pub images: Option<Objects>,
}

/// The backup work of one running node.
pub struct Agent {
    replica: Replica,
    settings: Settings,
    schedule: Schedule,
    runtime: Handle,
    started: Instant,
    /// The running or most recent job of an operator.
    job: Mutex<Option<(u64, watch::Receiver<RunBackupResponse>)>>,
    /// Held during a round of archiving, a survey, and a backup or prune, respectively.
    archiving: Mutex<()>,
    surveying: Mutex<()>,
    locking: Mutex<()>,
    /// When the log and the access records were last complete in the archive; 0 if never.
    log_ms: AtomicI64,
    access_ms: AtomicI64,
    restoring_access: AtomicBool,
    /// The ends of the archived access chains, and whether shipping has waited for them.
    archived_chains: OnceCell<Vec<ChainHead>>,
    awaited_chains: OnceCell<()>,
    /// Whether the operator's latest request to restore access records accepts their loss.
    accepts_lost_records: AtomicBool,
    known: std::sync::Mutex<Known>,
}

/// A repository, and when its key and CA files were written.
type Dated = (Repository, [Option<SystemTime>; 2]);

#[derive(Default)]
struct Known {
    /// The repository in use.
    repository: Option<Dated>,
    /// The repository in which this node last took a lock.
    locked: Option<Repository>,
    survey: survey::Survey,
    /// What a learner last read from the repository, and when.
    listed: Option<(Instant, survey::Listed)>,
    /// Why the latest survey and the latest round of archiving failed.
    survey_failure: Option<String>,
    archive_failure: Option<String>,
    /// When a backup was last taken because of damage.
    repaired: Option<Instant>,
    refill: Option<images::Progress>,
}

impl Agent {
    /// Creates an agent that does nothing until it is called. Operators' jobs run on `runtime`.
    pub fn new(
        replica: Replica,
        settings: Settings,
        schedule: Schedule,
        runtime: &Handle,
    ) -> Arc<Self> {
        // If a marker cannot be read, its work is repeated, which is harmless.
        let is_restoring = replica.stores.access_restore().read().unwrap_or(true);
        let refill = images::pending(&replica.stores).read();
        let known = Known {
            refill: refill.unwrap_or(Some(Default::default())),
            ..Default::default()
        };
        // A take-over that was killed has left it.
        release_scratch(&replica.scratch());
        Arc::new(Self {
            replica,
            settings,
            schedule,
            runtime: runtime.clone(),
            started: Instant::now(),
            job: Mutex::default(),
            archiving: Mutex::default(),
            surveying: Mutex::default(),
            locking: Mutex::default(),
            log_ms: AtomicI64::new(0),
            access_ms: AtomicI64::new(SystemClock.now().get()),
            restoring_access: AtomicBool::new(is_restoring),
            archived_chains: OnceCell::new(),
            awaited_chains: OnceCell::new(),
            accepts_lost_records: AtomicBool::new(false),
            known: std::sync::Mutex::new(known),
        })
    }

    /// The time between two rounds of archiving.
    pub fn interval(&self) -> Duration {
        self.settings.interval
    }

    /// When backups are taken, verified and pruned.
    pub fn schedule(&self) -> Schedule {
        self.schedule
    }

    /// The lag of the log archive and of the access records, in seconds.
    pub fn lag(&self) -> [f64; 2] {
        [&self.log_ms, &self.access_ms].map(|time| match time.load(Ordering::Relaxed) {
            0 => f64::INFINITY,
            time => age(time).as_secs_f64(),
        })
    }

    /// Releases this node's locks in the repository. Cancel its jobs next.
    pub async fn stop(&self) {
        let locked = self.known().locked.take();
        if let Some(repository) = locked {
            repository.release_locks().await;
        }
    }

    /// Secrets that the keys of the repository in use give for another purpose, the current one
    /// first. There are none until the repository has been opened.
    pub fn secrets_for(&self, purpose: &str) -> Vec<Vec<u8>> {
        let known = self.known();
        let opened = known.repository.as_ref();
        opened.map_or_default(|(repository, _)| repository.store.keys().secrets_for(purpose))
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The repository in use. It is opened again when its keys or its CAs have changed.
    async fn repository(&self) -> Result<Option<Repository>> {
        let Some(target) = self.target()? else {
            return Ok(None);
        };
        let cached = self.known().repository.clone();
        let opened = self.open(target, cached).await?;
        self.known().repository = Some(opened.clone());
        Ok(Some(opened.0))
    }

    /// Returns `cached` if it is this repository and its files have not changed.
    #[expect(clippy::disallowed_methods, reason = "runs on a `Resource`")]
    async fn open(&self, target: BackupTarget, cached: Option<Dated>) -> Result<Dated> {
        let key_file = self.settings.key_file.clone();
        let name = format!("backup keys and credentials ({})", key_file.display());
        let open = move || {
            let files = [&key_file, Path::new(&target.ca_file)];
            // A file that has become unreadable counts as changed, and then fails to open.
            let written = files.map(|file| file.metadata().and_then(|it| it.modified()).ok());
            match cached.filter(|it| it.0.target == target && it.1 == written) {
                Some(cached) => Ok(cached),
                None => Repository::open(target, &key_file).map(|it| (it, written)),
            }
        };
        let files = Resource::new(name, KEY_THREADS);
        files.run(open).await.map_err(unavailable)?
    }

    async fn required_repository(&self) -> Result<Repository> {
        let unset = || BackupError::Invalid("the node has no backup repository".into());
        self.repository().await?.ok_or_else(unset)
    }

    /// Whether this node has found a repository at this place before.
    async fn has_seen(&self, repository: &Repository) -> Result<bool> {
        let seen = self
            .replica
            .stores
            .repository_seen()
            .read()
            .map_err(local)?;
        Ok(is_at(repository, &seen).await)
    }
}

async fn is_at(repository: &Repository, url: &str) -> bool {
    !url.is_empty() && is_same_place(url, &repository.target.url).await
}

fn vanished(repository: &Repository) -> String {
    format!(
        "the repository at {} has vanished; if it is not a missing mount, start a new one with `banyan backup create --take-over`",
        repository.target.url
    )
}

/// The distance from now. A time in the future came from a wrong clock, and is not recent.
fn age(time_ms: i64) -> Duration {
    Duration::from_millis(SystemClock.now().get().abs_diff(time_ms))
}
