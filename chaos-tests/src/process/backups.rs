//! The final checks of the backup repository. No fault affects the repository itself.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use banyan_drill::backup::execute;
use banyan_drill::cluster::{Layout, LocalCluster};
use banyan_drill::rehearsal;
use banyan_wire::backup::{Action, Catalogue, Source};
use banyan_wire::v1::BackupTarget;
use tokio::time::timeout;

const RESTORED_WITHIN: Duration = Duration::from_secs(1_200);

pub(super) fn repository(layout: &Layout) -> PathBuf {
    layout.directory.join("repository")
}

/// Restores the newest backup and the log after it, and compares the result with the live state.
pub(super) async fn restore(cluster: &LocalCluster) -> Result<()> {
    let drill = Box::pin(rehearsal::restore::run(cluster, source(cluster.layout())));
    let ended = timeout(RESTORED_WITHIN, drill).await;
    let report = ended.context("the restore did not end")??;
    ensure!(report.passed, "{}", report.broken.join("; "));
    Ok(())
}

/// Verifies all backups, the log and the access records, and returns the number of backups.
pub(super) async fn verify(layout: &Layout) -> Result<u64> {
    let catalogue: Catalogue = execute(&source(layout), Action::Verify(None)).await?;
    Ok(catalogue.backups.len() as u64)
}

fn source(layout: &Layout) -> Source {
    Source {
        target: BackupTarget {
            url: repository(layout).display().to_string(),
            ..BackupTarget::default()
        },
        key_file: Some(layout.backup_key()),
        configs: Vec::new(),
    }
}
