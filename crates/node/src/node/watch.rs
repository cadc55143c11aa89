//! What a running node watches: whether it serves, and whether a fault has ended it.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::{Consensus, Role};
use banyan_service::Service;
use banyan_service::cluster::health::{Blocks, Health};
use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_storage::{Fault, Stores};
use tokio_util::sync::CancellationToken;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use super::error::Ended;
use super::remedy::fault_behind;
use crate::readiness::{Readiness, Serves};

/// How often gRPC health is brought up to date. Readiness changes rarely, and a load balancer asks less often than this.
const HEALTH_INTERVAL: Duration = Duration::from_millis(100);

/// How long a rolled-back node keeps its peer port open, so that the leader learns why it stops.
const ROLLBACK_NOTICE: Duration = Duration::from_secs(1);

const ROLLED_BACK: &str = "this node was rolled back to an older copy of its data directory and \
    lacks entries that it had acknowledged: replace it (docs/runbooks/rolled-back.md)";

const DIVERGED: &str = "this node has applied entries that contradict the leader's log. Keep its data \
    directory, which may hold the only copy of acknowledged writes (docs/runbooks/rolled-back.md)";

/// What a node with this health serves.
pub(super) fn serves(health: &Health) -> Result<Serves, &'static str> {
    if let Some(reason) = health.blocker(Blocks::Readiness) {
        return Err(reason);
    }
    Ok(Serves {
        role: health.role.name(),
        linearizable_reads: health.blocker(Blocks::Consistency).is_none(),
        writes: health.role == Role::Leader && health.blocker(Blocks::Writes).is_none(),
    })
}

macro_rules! health_names {
    (
        routed { $($service:ident $rows:tt)+ }
        administration { $($admin:ident $admin_rows:tt)+ }
    ) => {
        /// The names under which health is asked for: the service's, and none, which is the whole node's.
        const HEALTH_NAMES: &[&str] = &[
            $(concat!("banyan.v1.", stringify!($service)),)+
            $(concat!("banyan.v1.", stringify!($admin)),)+
            "",
        ];
    };
}

banyan_wire::operations!(health_names);

/// Keeps gRPC health in step with readiness until `stop`, then says "not serving" and ends the streams of those who watch: a stop would wait for them.
pub(super) async fn report_health(
    service: Service,
    readiness: Arc<Readiness>,
    mut health: HealthReporter,
    stop: CancellationToken,
) {
    let reporter = health.clone();
    let init = move || (Arc::clone(&readiness), reporter.clone(), None);
    let job = Job::new(
        "grpc-health",
        Placement::EveryNode,
        HEALTH_INTERVAL,
        init,
        |state, _| {
            let (readiness, health, said) = state;
            Box::pin(async move {
                let status = match readiness.ready() {
                    Ok(_) => ServingStatus::Serving,
                    Err(_) => ServingStatus::NotServing,
                };
                // Everyone who watches is told each time.
                if said.replace(status) != Some(status) {
                    for &name in HEALTH_NAMES {
                        health.set_service_status(name, status).await;
                    }
                }
                Ok(Outcome::Done)
            })
        },
    );
    let job = service.run_job(job.first_after(Duration::ZERO));
    stop.run_until_cancelled(job).await;
    for &name in HEALTH_NAMES {
        health
            .set_service_status(name, ServingStatus::NotServing)
            .await;
        health.clear_service_status(name).await;
    }
}

/// What a node says that was away when the cluster took it out.
const TAKEN_OUT: &str = "a voter reports that this node was permanently removed from the cluster, or that the cluster was restored without it. After a restore, run `banyan backup restore` for this node too";

/// Resolves with the first fault of consensus or of a store, or when this node turns out to be no member any more.
pub(super) async fn fault(consensus: Consensus, stores: Stores) -> Ended {
    let cell = stores.fault();
    let cause = tokio::select! {
        fault = cell.occurred() => fault.to_string(),
        failure = consensus.watch_fatal() => {
            let cause = crate::logging::chain(&failure);
            if matches!(failure, banyan_consensus::Failure::Storage(_))
                && let Some(fault) = fault_behind(&cell, &cause)
            {
                cell.set(fault);
            }
            cause
        }
        () = consensus.rolled_back() => {
            if let Err(error) = stores.mark_rolled_back() {
                tracing::error!(%error, "cannot record the rollback in the data directory");
            }
            consensus.shutdown(None).await;
            tokio::time::sleep(ROLLBACK_NOTICE).await;
            ROLLED_BACK.to_owned()
        }
        () = consensus.diverged() => {
            stores.fault().set(Fault::damage("log", DIVERGED));
            consensus.shutdown(None).await;
            tokio::time::sleep(ROLLBACK_NOTICE).await;
            DIVERGED.to_owned()
        }
        () = consensus.taken_out() => {
            stores.refuse_from_now_on();
            TAKEN_OUT.to_owned()
        }
    };
    if let open_items @ 1.. = stores.outbox().open_items() {
        tracing::warn!(
            open_items,
            "this node has the only copy of its outbox: carry it over if you replace the node \
             (docs/runbooks/machine-replaced.md#the-outbox)"
        );
    }
    Ended {
        cause,
        applied: stores.state.applied().map(|applied| applied.position),
    }
}
