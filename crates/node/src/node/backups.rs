//! Runs the backup agent on its own runtime, so that it cannot delay requests.

use std::sync::Arc;
use std::time::Duration;

use banyan_backup::{Agent, Replica};
use banyan_consensus::Consensus;
use banyan_domain::NodeId;
use banyan_service::Service;
use banyan_storage::Stores;
use tokio::runtime::Runtime;

use super::error::StartError;
use super::opening::runtime;
use crate::config::NodeConfig;

/// The last round may have to wait for a running one, and to copy images to a remote repository.
const ARCHIVE_TIMEOUT: Duration = Duration::from_secs(10);
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// Empty if the node has no `[backup]` section, or is a test restore.
pub(super) struct Backups(Option<(Arc<Agent>, Runtime)>);

impl Backups {
    pub(super) fn new(
        config: &NodeConfig,
        consensus: &Consensus,
        stores: &Stores,
    ) -> Result<Self, StartError> {
        let Some(settings) = config.backup.clone().filter(|_| !stores.is_test_copy()) else {
            return Ok(Self(None));
        };
        let replica = Replica {
            cluster: config.topology().cluster().to_owned(),
            name: config.node().name().to_owned(),
            id: NodeId(config.node().id().get()),
            voter: config.node().is_voter(),
            consensus: consensus.clone(),
            stores: stores.clone(),
            images: config.images.as_ref().map(|it| it.open()).transpose()?,
        };
        // Jobs read local disks on these threads.
        let runtime = runtime("backup", 4)?;
        let mut schedule = config.backup_schedule;
        schedule.check_period = config.checks.objects_period;
        let agent = Agent::new(replica, settings, schedule, runtime.handle());
        Ok(Self(Some((agent, runtime))))
    }

    pub(super) fn start(&self, service: &Service) {
        if let Some((_, runtime)) = &self.0 {
            for job in service.backup_jobs() {
                runtime.spawn(service.run_job(job));
            }
        }
    }

    pub(super) fn agent(&self) -> Option<Arc<Agent>> {
        self.0.as_ref().map(|(agent, _)| Arc::clone(agent))
    }

    /// Archives what is left, then cancels any job. Blocks.
    pub(super) fn stop(self) {
        let Some((agent, runtime)) = self.0 else {
            return;
        };
        let last = async { tokio::time::timeout(ARCHIVE_TIMEOUT, agent.archive(true)).await };
        if !matches!(runtime.block_on(last), Ok(Ok(_))) {
            tracing::warn!("the archive could not be completed before stopping");
        }
        runtime.block_on(async { tokio::time::timeout(STOP_TIMEOUT, agent.stop()).await.ok() });
        runtime.shutdown_timeout(STOP_TIMEOUT);
    }
}
