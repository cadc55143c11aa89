//! The background task that feeds the health model, logs its changes and ships access records.

use std::sync::Arc;
use std::time::Duration;

use banyan_service::Service;
use banyan_service::health::{Blocks, DiskReading};
use nix::sys::statvfs::statvfs;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use crate::certificates::Certificates;
use crate::config::NodeConfig;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(200);
const TIME_INTERVAL: Duration = Duration::from_secs(60);
/// The default reserve, limited to a quarter of the file system.
const RESERVE_BYTES: u64 = 1 << 30;

/// Measures the disk once, blocking, and returns the task that runs until `stop`.
pub(super) fn start(
    service: Service,
    config: &NodeConfig,
    certificates: Arc<Certificates>,
    stop: CancellationToken,
) -> impl Future<Output = ()> + use<> {
    let (directory, reserve) = (
        config.data_dir().to_owned(),
        config.storage().disk_reserve(),
    );
    let measure = move || {
        statvfs(&directory).map(|stats| {
            let default =
                RESERVE_BYTES.min(stats.blocks().saturating_mul(stats.fragment_size()) / 4);
            DiskReading {
                available_bytes: stats
                    .blocks_available()
                    .saturating_mul(stats.fragment_size()),
                reserve_bytes: reserve.map_or(default, |bytes| bytes.0),
            }
        })
    };
    match measure() {
        Ok(disk) => service.observe_disk(disk),
        Err(error) => tracing::warn!(%error, "cannot measure the free disk space"),
    }
    let archive_after = config.archive_access_after;
    let mut reported = Vec::new();
    let mut report_expiries = move |service: &Service| {
        let expiries = certificates.expiries();
        for (name, not_after) in expiries.iter().filter(|it| !reported.contains(*it)) {
            service.set_certificate_expiry(name, *not_after);
        }
        reported = expiries;
    };
    report_expiries(&service);
    async move {
        let disk = async {
            loop {
                sleep(SAMPLE_INTERVAL).await;
                report_expiries(&service);
                if let Ok(Ok(disk)) = tokio::task::spawn_blocking(measure.clone()).await {
                    service.observe_disk(disk);
                }
            }
        };
        let time = async {
            loop {
                sleep(TIME_INTERVAL).await;
                service.track_time().await;
            }
        };
        tokio::select! {
            () = stop.cancelled() => {}
            () = disk => {}
            () = time => {}
            () = service.maintain_access_log(archive_after) => {}
            () = service.deliver_webhooks() => {}
            () = service.screen_cards() => {}
            () = watch_conditions(&service) => {}
        }
    }
}

async fn watch_conditions(service: &Service) {
    let mut logged = Vec::new();
    loop {
        sleep(SAMPLE_INTERVAL).await;
        service.observe_replication();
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
}
