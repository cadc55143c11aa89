//! The workstation's side of the cluster's drill lock.
//!
//! The lock is renewed while the drill runs. A drill that cannot renew it gives up early enough
//! that even its last fault has healed by itself when the lock expires.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Duration;

use banyan_client::{CallError, Client};
use banyan_drill::cluster::lock::Custody;
use banyan_operator::cluster::LocalCluster;
use banyan_operator::evidence;
use banyan_wire::errors::Code;
use banyan_wire::v1::{DrillLock, DrillResult, HoldDrillLockRequest};
use time::OffsetDateTime;
use tokio::sync::Mutex;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::{run, status};
use crate::cluster::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::output::note;

const RENEW_EVERY: Duration = Duration::from_secs(15);
/// How long a drill goes on without a renewal.
const PATIENCE: Duration = Duration::from_secs(60);
/// A site's command may take a minute, and a host restarts its node a minute after it was due.
const HEALING: Duration = Duration::from_secs(120);
const POLL: Duration = Duration::from_secs(1);
/// Each attempt already follows a failover for the client's whole timeout.
const RECORD_ATTEMPTS: usize = 3;
const BROKEN_MAX: usize = 3;
const BROKEN_CHARS_MAX: usize = 200;

/// The right to run drills: the directory's lock and, from feature level 5, the cluster's.
pub(super) struct Lease {
    _custody: Custody,
    holder: Option<Arc<Holder>>,
    renewals: JoinSet<()>,
    /// Whether the cluster has refused or missed a result.
    is_unrecorded: bool,
}

struct Holder {
    client: Client,
    endpoint: String,
    id: String,
    terms: Mutex<Terms>,
    /// When the drill must give up, in Unix seconds. Unlike `Instant`, they count a suspension.
    gives_up: AtomicI64,
}

/// What each renewal asks for.
struct Terms {
    request: HoldDrillLockRequest,
    patience: Duration,
}

fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

impl Terms {
    fn set(&mut self, scenario: &str, down: Duration, stops_writes: bool) {
        // Without a majority, no renewal succeeds.
        self.patience = PATIENCE + if stops_writes { down } else { Duration::ZERO };
        self.request.hold_ms = (self.patience + down + HEALING).as_millis() as u64;
        scenario.clone_into(&mut self.request.scenario);
    }
}

impl Holder {
    fn new(cluster: &LocalCluster, id: String) -> Result<Self, Failure> {
        let name = std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default();
        let request = HoldDrillLockRequest {
            id: id.clone(),
            workstation: name
                .chars()
                .filter(char::is_ascii_graphic)
                .take(64)
                .collect(),
            ..Default::default()
        };
        let first = cluster.topology().first_voter();
        Ok(Self {
            client: cluster
                .operator()
                .map_err(|error| cluster_failure(&error))?,
            endpoint: first.map(|it| it.name().to_owned()).unwrap_or_default(),
            id,
            terms: Mutex::new(Terms {
                request,
                patience: PATIENCE,
            }),
            gives_up: AtomicI64::new(0),
        })
    }

    /// Makes the next call. Returns the lock if somebody else has it.
    async fn call(&self, terms: &mut Terms) -> Result<Option<DrillLock>, CallError> {
        let sent = now();
        terms.request.sequence += 1;
        let call = self.client.hold_drill_lock(&self.endpoint, &terms.request);
        let lock = Box::pin(call).await?.answer.lock.unwrap_or_default();
        let other = Some(lock).filter(|it| it.id != self.id);
        let until = sent.saturating_add_unsigned(terms.patience.as_secs());
        self.gives_up
            .store(if other.is_none() { until } else { 0 }, Ordering::Relaxed);
        Ok(other)
    }

    async fn renew(self: Arc<Self>) {
        loop {
            sleep(RENEW_EVERY).await;
            // A failure shows in `gives_up`.
            drop(self.call(&mut *self.terms.lock().await).await);
        }
    }

    /// Also cancels every earlier call that is still on its way.
    async fn release(&self) -> Result<(), CallError> {
        let mut terms = self.terms.lock().await;
        terms.request = HoldDrillLockRequest {
            id: self.id.clone(),
            sequence: u64::MAX - 1,
            ..Default::default()
        };
        self.call(&mut terms).await.map(drop)
    }

    async fn record(&self, statement: String, signature: Vec<u8>) -> Result<(), Failure> {
        let mut terms = self.terms.lock().await;
        terms.set("", Duration::ZERO, false);
        (terms.request.statement, terms.request.signature) = (statement, signature.into());
        let mut result = self.call(&mut terms).await;
        for _ in 1..RECORD_ATTEMPTS {
            if matches!(result, Ok(_) | Err(CallError::Refused { .. })) {
                break;
            }
            result = self.call(&mut terms).await;
        }
        (terms.request.statement, terms.request.signature) = Default::default();
        held(result)
    }
}

fn held(result: Result<Option<DrillLock>, CallError>) -> Result<(), Failure> {
    match result {
        Ok(None) => Ok(()),
        Ok(Some(other)) => {
            let message = format!(
                "a drill is already running on this cluster: {}",
                status::holder(&other)
            );
            Err(Failure::new(Exit::Unavailable, message).with_next("banyan drill status"))
        }
        Err(CallError::ChangeUnknown { reason, .. }) => {
            let message = format!("the cluster did not confirm the drill lock: {reason}");
            Err(Failure::new(Exit::Unavailable, message).with_next("banyan cluster status"))
        }
        Err(error) => Err(error.into()),
    }
}

/// Releases the lock of a drill that has died, once its guard has restored the cluster.
pub(super) async fn release_abandoned(cluster: &LocalCluster, id: &str) -> Result<(), Failure> {
    Ok(Holder::new(cluster, id.to_owned())?.release().await?)
}

impl Lease {
    /// Take it before a plan, which another drill would make worthless.
    pub(super) async fn take(cluster: &LocalCluster, quiet: bool) -> Result<Self, Failure> {
        let mut lease = Self {
            _custody: run::custody(cluster)?,
            holder: None,
            renewals: JoinSet::new(),
            is_unrecorded: false,
        };
        let holder = Arc::new(Holder::new(cluster, uuid::Uuid::now_v7().to_string())?);
        let mut terms = holder.terms.lock().await;
        terms.set("", Duration::ZERO, false);
        let taken = holder.call(&mut terms).await;
        drop(terms);
        let code = taken.as_ref().err().and_then(CallError::code);
        if matches!(code, Some(Code::FeatureNotEnabled | Code::MethodUnknown)) {
            if !quiet {
                note(
                    "the cluster is below feature level 5: only this directory is locked, and only it gets the result",
                );
            }
            return Ok(lease);
        }
        held(taken)?;
        lease.renewals.spawn(Arc::clone(&holder).renew());
        lease.holder = Some(holder);
        Ok(lease)
    }

    pub(super) fn id(&self) -> Option<&str> {
        self.holder.as_ref().map(|it| it.id.as_str())
    }

    /// Announces a scenario whose fault lasts for `down`. From now on it needs a result.
    pub(super) async fn begin(
        &self,
        scenario: &str,
        down: Duration,
        stops_writes: bool,
    ) -> Result<(), Failure> {
        let Some(holder) = &self.holder else {
            return Ok(());
        };
        let mut terms = holder.terms.lock().await;
        terms.set(scenario, down, stops_writes);
        held(holder.call(&mut terms).await)
    }

    /// Resolves when the drill must give up.
    pub(super) async fn lost(&self) {
        while (self.holder.as_ref()).is_none_or(|it| now() < it.gives_up.load(Ordering::Relaxed)) {
            sleep(POLL).await;
        }
    }

    /// Signs the result of the report in `file`, and has the cluster record it.
    pub(super) async fn record(
        &mut self,
        cluster: &LocalCluster,
        mut result: DrillResult,
        file: &Path,
    ) {
        let Some(holder) = &self.holder else { return };
        let recorded = async {
            let unsigned = |error| Failure::because(Exit::Fault, &error);
            cluster.topology().cluster().clone_into(&mut result.cluster);
            result.lock_id.clone_from(&holder.id);
            result.report_sha256 = evidence::sha256(file).map_err(unsigned)?;
            let shorten = |it: &String| it.chars().take(BROKEN_CHARS_MAX).collect();
            result.broken = result.broken.iter().take(BROKEN_MAX).map(shorten).collect();
            let statement = serde_json::to_string(&result).unwrap_or_default();
            let (_, key) = cluster.layout().client_files(&cluster.operator_name());
            let signature = evidence::signature(statement.as_bytes(), &key).map_err(unsigned)?;
            holder.record(statement, signature).await
        };
        if let Err(Failure { message, .. }) = recorded.await {
            self.is_unrecorded = true;
            note(&format!(
                "the result is saved only in {}, and the cluster may count the drill as unfinished: {message}",
                file.display()
            ));
        }
    }

    /// Keeps the cluster's lock until it expires or the guard releases it, because a fault may
    /// still be in place.
    pub(super) fn abandon(&mut self) {
        self.renewals.abort_all();
        self.holder = None;
    }

    /// Releases both locks. A success without a recorded result becomes partial.
    pub(super) async fn end(mut self, ended: Result<Exit, Failure>) -> Result<Exit, Failure> {
        self.renewals.shutdown().await;
        if let Some(holder) = &self.holder
            && let Err(error) = holder.release().await
        {
            note(&format!(
                "the drill lock was not released, and will expire: {error}"
            ));
        }
        match ended? {
            Exit::Done if self.is_unrecorded => Ok(Exit::Partial),
            exit => Ok(exit),
        }
    }
}
