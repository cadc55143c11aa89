//! The node's clock, and the file that carries its time and staleness bound over a restart.

use std::io;
use std::path::Path;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use banyan_consensus::{ClusterClock, Consensus, Memory, Origin};
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::pipeline::clock::{Clock, SystemClock};
use banyan_storage::{Setting, Stores};

/// After a crash, a node claims up to this much more staleness than it has.
const SAVE_PERIOD: Duration = Duration::from_secs(5);

/// The cluster's time, or the machine's until consensus has started.
#[derive(Default)]
pub(super) struct NodeClock(OnceLock<ClusterClock>);

impl NodeClock {
    /// Recalls what the last run saved, and switches to the cluster's time. Blocks.
    pub(super) fn start(&self, consensus: &Consensus, stores: &Stores) {
        let saved = file(stores.directory()).read();
        match saved.and_then(|memory| Ok((memory, origin(stores)?))) {
            Ok((Some(memory), here)) => consensus.recall(memory, &here),
            Ok((None, _)) => {}
            Err(error) => tracing::warn!(%error, "cannot read the saved staleness bound"),
        }
        let _ = self.0.set(consensus.cluster_clock().clone());
    }
}

impl Clock for NodeClock {
    fn now_ms(&self) -> i64 {
        match self.0.get() {
            Some(cluster) => cluster.now().get(),
            None => SystemClock.now_ms(),
        }
    }

    fn monotonic(&self) -> Instant {
        SystemClock.monotonic()
    }
}

pub(super) fn file(directory: &Path) -> Setting<Option<Memory>> {
    Setting::at(directory, "freshness.json")
}

#[expect(clippy::disallowed_methods, reason = "procfs cannot hang")]
fn origin(stores: &Stores) -> io::Result<Origin> {
    let boot_id = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").unwrap_or_default();
    Ok(Origin {
        boot_id: boot_id.trim().to_owned(),
        timeline: stores.timeline().read()?,
    })
}

/// Saves the staleness bound and the cluster's time. Blocks.
pub(super) fn save(consensus: &Consensus, stores: &Stores) -> io::Result<()> {
    let memory = consensus.memory(origin(stores)?, stores.metrics().state.durable_applied);
    file(stores.directory()).write(&Some(memory))
}

pub(super) fn job() -> Job {
    Job::new(
        "freshness",
        Placement::EveryNode,
        SAVE_PERIOD,
        || (),
        |(), run| {
            let (consensus, stores) = (run.service.consensus.clone(), run.service.stores.clone());
            Box::pin(async move {
                let saving = tokio::task::spawn_blocking(move || save(&consensus, &stores));
                let saved = saving.await.map_err(|it| it.to_string())?;
                saved.map_err(|it| it.to_string())?;
                Ok(Outcome::Done)
            })
        },
    )
}
