//! The keys of this node's data directory, and the job that rewrites its files.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::DiskSpace;
use banyan_io::blocking::Resource;
use banyan_storage::{Encryption, Pace};
use banyan_wire::errors::Code;
use banyan_wire::v1::{self, ErrorDetail};

use crate::cluster::health::files::RESTART_CHECK;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::{CallContext, Service};

const JOB: &str = "encryption";
const THREADS: usize = 4;
const TIMEOUT: Duration = Duration::from_secs(50);

/// Rewrites plain files and those under an earlier key, at `rate` bytes a second.
#[must_use]
pub fn job(rate: u64) -> Job {
    Job::new(
        JOB,
        Placement::EveryNode,
        Duration::from_secs(600),
        move || rate,
        |rate, run| Box::pin(convert(run.service, *rate)),
    )
    .first_after(Duration::ZERO)
    .retry_after(Duration::from_secs(10))
    .limited_to(Duration::from_hours(30 * 24))
}

async fn convert(service: &Service, rate: u64) -> Result<Outcome, String> {
    let Some(encryption) = service.stores.encryption().cloned() else {
        return Ok(Outcome::Idle);
    };
    let (checked, stores) = (Arc::clone(&encryption), service.stores.clone());
    let check = with_master_key(service, TIMEOUT, move || {
        stores
            .repair_key_ring()
            .map(|()| (changed_master_key(&checked), checked.is_settled()))
    });
    let (changed, is_settled) = check.await.map_err(|it| it.to_string())??;
    observe_master_key(service, changed);
    if is_settled {
        return Ok(Outcome::Done);
    }
    let disk_low = async {
        while service.consensus.disk_space() == DiskSpace::Enough {
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
    };
    tokio::select! {
        biased;
        () = disk_low => return Err("paused while free disk space is below the reserve".into()),
        result = Pace::run(rate, move |pace| encryption.convert(pace)) => result.map_err(|it| it.to_string())?,
    }
    tracing::info!("all files are encrypted under the active data key");
    Ok(Outcome::Done)
}

/// Runs work that reads the master key's files, calls its token, or waits for a rotation that does.
async fn with_master_key<T: Send + 'static>(
    service: &Service,
    limit: Duration,
    work: impl FnOnce() -> T + Send + 'static,
) -> std::io::Result<T> {
    let name = format!("master key of {}", service.stores.directory().display());
    Resource::new(name, THREADS).run_within(limit, work).await
}

/// Leaves time to tell the caller what hangs.
fn limit_of(context: &CallContext) -> Duration {
    context.remaining().mul_f32(0.9)
}

fn observe_master_key(service: &Service, changed: Option<String>) {
    let before = std::mem::replace(&mut service.observations().master_key, changed.clone());
    if before != changed {
        service.jobs.request(RESTART_CHECK);
    }
}

/// Why a restart would not use the master key that is in use. Never logs in to a token, which
/// locks after a few wrong PINs.
fn changed_master_key(encryption: &Encryption) -> Option<String> {
    let in_use = encryption.master_key();
    match (in_use.reload().and_then(|it| it.id()), in_use.id()) {
        (Ok(configured), Ok(in_use)) if configured == in_use => None,
        (Ok(configured), _) => Some(format!("the configuration now has {configured}")),
        (Err(cause), _) => Some(cause),
    }
}

pub(crate) async fn get_keys(
    service: &Service,
    context: &CallContext,
    _: &v1::GetKeysRequest,
) -> Result<v1::KeyStatus, ErrorDetail> {
    let stores = service.stores.clone();
    let status = with_master_key(service, limit_of(context), move || {
        let mut status = v1::KeyStatus::default();
        let mut changed = None;
        if let Some(encryption) = stores.encryption() {
            let master = encryption.master_key();
            status.master_key = encryption.master_key_id();
            status.converting = !encryption.is_settled();
            status.warnings.extend(master.warning());
            changed = changed_master_key(encryption);
        }
        for it in stores.key_usage()? {
            status.usage.push(v1::KeyUsage {
                directory: it.directory,
                key: it.key,
                state: it.state,
                created_ms: it.created_ms,
                files: it.files,
                bytes: it.bytes,
            });
        }
        Ok::<_, std::io::Error>((status, changed))
    });
    let (mut status, changed) = status.await.map_err(failed)?.map_err(failed)?;
    let warning = |it| format!("the master key in use is not the configured one: {it}");
    status.warnings.extend(changed.as_ref().map(warning));
    let failing = service
        .jobs
        .list()
        .into_iter()
        .find(|it| it.name == JOB && it.failing);
    status.failing = failing.is_some();
    status
        .warnings
        .extend(failing.map(|it| format!("the conversion fails: {}", it.last_error)));
    observe_master_key(service, changed);
    status.node.clone_from(&service.facts.name);
    Ok(status)
}

pub(crate) async fn rotate_key(
    service: &Service,
    context: &CallContext,
    request: &v1::RotateKeyRequest,
) -> Result<v1::KeyStatus, ErrorDetail> {
    let encryption = service.stores.encryption().cloned();
    let encryption = encryption.ok_or_else(|| failed("this node has no master key"))?;
    let master = request.master;
    let rotated = with_master_key(service, limit_of(context), move || match master {
        true => encryption.rotate_master_key(),
        false => encryption.rotate_data_key(),
    });
    rotated
        .await
        .map_err(failed)?
        .map_err(|it| match service.consensus.disk_space() {
            DiskSpace::Enough => failed(it.cause),
            _ => ErrorDetail::new(Code::DiskLow, it.cause),
        })?;
    tracing::info!(master, principal = %context.actor().principal.as_str(), "a key was rotated");
    service.jobs.request(JOB);
    get_keys(service, context, &v1::GetKeysRequest {}).await
}

fn failed(cause: impl ToString) -> ErrorDetail {
    ErrorDetail::new(Code::EncryptionKey, cause.to_string())
}
