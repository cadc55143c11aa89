//! A node's jobs, and those among them that feed the health model.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use banyan_service::Service;
use banyan_service::cluster::health::{Blocks, Check, DiskReading};
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::cluster::{keys, replicas};
use banyan_storage::Ballast;
use nix::sys::statvfs::statvfs;

use crate::certificates::Certificates;
use crate::config::NodeConfig;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(200);
/// The default reserve, limited to a quarter of the file system.
const RESERVE_BYTES: u64 = 1 << 30;
/// The largest ballast; it is limited to a quarter of the reserve.
const BALLAST_BYTES: u64 = 32 << 20;

/// The jobs for the edge runtime. Measures the disk once, and blocks.
pub(super) fn jobs(
    service: &Service,
    config: &NodeConfig,
    certificates: &Arc<Certificates>,
) -> Vec<Job> {
    let mut jobs = service.standard_jobs(config.archive_access_after);
    jobs.extend([
        disk(service, config),
        conditions(),
        certificates.job(service),
        super::restart::job(config),
        super::repair::voters_job(),
        super::repair::job(config),
        super::time::job(),
    ]);
    // A test copy may have production's configuration, and must not replace its file.
    let copy = config
        .outbox_copy
        .as_deref()
        .filter(|_| !service.stores.is_test_copy());
    jobs.extend(copy.map(|directory| service.outbox_copy_job(directory)));
    let encryption = config.encryption.as_ref();
    jobs.extend(encryption.map(|it| keys::job(it.rewrite_rate.0)));
    let checks = config.checks;
    if !checks.digest_every.is_zero() {
        jobs.push(replicas::digest(checks.digest_every));
    }
    if !checks.scrub_every.is_zero() {
        jobs.push(replicas::scrub(checks.scrub_every, checks.scrub_rate.0));
    }
    jobs
}

/// The file system of the data directory.
#[derive(Clone)]
pub(super) struct Disk {
    directory: PathBuf,
    reserve: Option<u64>,
}

impl Disk {
    pub(super) fn of(config: &NodeConfig) -> Self {
        Self {
            directory: config.data_dir().to_owned(),
            reserve: config.storage().disk_reserve().map(|bytes| bytes.0),
        }
    }

    /// Measures the free space, after releasing the ballast if the disk is full. Blocks.
    pub(super) fn reclaim(&self) -> io::Result<DiskReading> {
        let disk = self.measure()?;
        if disk.available_bytes >= disk.reserve_bytes / 2 {
            return Ok(disk);
        }
        Ballast::of(&self.directory).release()?;
        self.measure()
    }

    /// Like [`Disk::reclaim`], and renews the ballast once there is ample space.
    fn tend(&self) -> io::Result<DiskReading> {
        let disk = self.reclaim()?;
        if disk.available_bytes > disk.reserve_bytes.saturating_mul(2) {
            // Without a ballast, a full disk only makes the node wait before it can start.
            let _ = Ballast::of(&self.directory).keep(BALLAST_BYTES.min(disk.reserve_bytes / 4));
        }
        Ok(disk)
    }

    fn measure(&self) -> io::Result<DiskReading> {
        let stats = statvfs(&self.directory)?;
        let bytes = |blocks: u64| blocks.saturating_mul(stats.fragment_size());
        Ok(DiskReading {
            available_bytes: bytes(stats.blocks_available()),
            reserve_bytes: self
                .reserve
                .unwrap_or(RESERVE_BYTES.min(bytes(stats.blocks()) / 4)),
        })
    }
}

fn disk(service: &Service, config: &NodeConfig) -> Job {
    let disk = Disk::of(config);
    if let Ok(reading) = disk.tend() {
        service.observe_disk(reading);
    }
    Job::new(
        "disk",
        Placement::EveryNode,
        SAMPLE_INTERVAL,
        move || disk.clone(),
        |disk, run| {
            let disk = disk.clone();
            Box::pin(async move {
                let reading = async { tokio::task::spawn_blocking(move || disk.tend()).await? };
                run.service
                    .observe_disk(reading.await.map_err(|it| it.to_string())?);
                Ok(Outcome::Done)
            })
        },
    )
}

fn conditions() -> Job {
    Job::new(
        "health",
        Placement::EveryNode,
        SAMPLE_INTERVAL,
        Vec::new,
        |logged, run| {
            run.service.observe_replication();
            log_changes(run.service, logged);
            Box::pin(async { Ok(Outcome::Done) })
        },
    )
}

fn log_changes(service: &Service, logged: &mut Vec<Check>) {
    let health = service.health();
    for check in logged.extract_if(.., |check| !health.has(*check)) {
        tracing::info!(condition = check.name, "health condition cleared");
    }
    for condition in health.conditions {
        let (check, detail) = (condition.check, condition.detail);
        // Every start and every election makes a node briefly stale.
        if check.blocks != Blocks::Consistency && !logged.contains(&check) {
            tracing::warn!(condition = check.name, detail, "{}", check.summary);
            logged.push(check);
        }
    }
}
