//! Runs the backup agent on its own runtime, so that it cannot delay requests.

use std::sync::Arc;
use std::time::Duration;

use banyan_backup::{Agent, Replica};
use banyan_consensus::Consensus;
use banyan_domain::NodeId;
use banyan_service::metrics::Metrics;
use banyan_storage::Stores;
use tokio::runtime::Runtime;

use super::error::StartError;
use super::opening::runtime;
use crate::config::NodeConfig;

const METRICS_INTERVAL: Duration = Duration::from_millis(500);
const STOP_TIMEOUT: Duration = Duration::from_secs(3);

/// Empty if the node has no `[backup]` section.
pub(super) struct Backups(Option<(Arc<Agent>, Runtime)>);

impl Backups {
    pub(super) fn start(
        config: &NodeConfig,
        consensus: &Consensus,
        stores: &Stores,
        metrics: &Arc<Metrics>,
    ) -> Result<Self, StartError> {
        metrics.set_backup_lag([f64::INFINITY; 2]);
        let Some(settings) = config.backup.clone() else {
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
        // A job and a round of archiving can each block one thread.
        let runtime = runtime("backup", 3)?;
        let agent = Agent::start(replica, settings, runtime.handle());
        let (watched, metrics) = (Arc::clone(&agent), Arc::clone(metrics));
        runtime.spawn(async move {
            loop {
                metrics.set_backup_lag(watched.lag());
                tokio::time::sleep(METRICS_INTERVAL).await;
            }
        });
        Ok(Self(Some((agent, runtime))))
    }

    pub(super) fn agent(&self) -> Option<Arc<Agent>> {
        self.0.as_ref().map(|(agent, _)| Arc::clone(agent))
    }

    /// Archives what is left, then cancels any job. Blocks.
    pub(super) fn stop(self) {
        let Some((agent, runtime)) = self.0 else {
            return;
        };
        let last = async { tokio::time::timeout(STOP_TIMEOUT, agent.archive(true)).await };
        if !matches!(runtime.block_on(last), Ok(Ok(()))) {
            tracing::warn!("the archive could not be completed before stopping");
        }
        runtime.shutdown_timeout(STOP_TIMEOUT);
    }
}
