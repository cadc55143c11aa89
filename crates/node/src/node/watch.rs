//! What a running node watches: whether it serves, and whether a fault has ended it.

use std::sync::Arc;
use std::time::Duration;

use banyan_consensus::Role;
use banyan_storage::Stores;
use banyan_wire::v1::registry_server::RegistryServer;
use tokio_util::sync::CancellationToken;
use tonic::server::NamedService;
use tonic_health::ServingStatus;
use tonic_health::server::HealthReporter;

use super::assembly::NodeConsensus;
use super::error::Ended;
use crate::edge::grpc::RegistryService;
use crate::readiness::{Readiness, Serves};

/// How often gRPC health is brought up to date. Readiness changes rarely, and a load balancer asks less often than this.
const HEALTH_INTERVAL: Duration = Duration::from_millis(100);

const NOT_FORMED: &str = "the cluster is not formed, or this node is not part of it yet";

/// What this node serves, as consensus sees it. `election_max`: after this time without an answer, another node may lead.
pub(super) fn serves(
    consensus: &NodeConsensus,
    election_max: Duration,
) -> Result<Serves, &'static str> {
    let status = consensus.status();
    if !status.initialized || !status.members.contains_key(&status.node) {
        return Err(NOT_FORMED);
    }
    let answered = status.quorum_acked.is_some_and(|ago| ago < election_max);
    let alone = status.voter_sets.iter().all(|voters| voters.len() == 1);
    let staleness = consensus.staleness();
    Ok(Serves {
        role: status.role.name(),
        // A node has its state confirmed every two heartbeats, also when nobody reads.
        linearizable_reads: staleness.is_some_and(|staleness| staleness < election_max),
        writes: status.role == Role::Leader && (answered || alone),
    })
}

/// The names under which health is asked for: the service's, and none, which is the whole node's.
const HEALTH_NAMES: [&str; 5] = [
    <RegistryServer<RegistryService> as NamedService>::NAME,
    banyan_wire::v1::cards_server::SERVICE_NAME,
    banyan_wire::v1::cluster_admin_server::SERVICE_NAME,
    banyan_wire::v1::cluster_upgrade_server::SERVICE_NAME,
    "",
];

/// Keeps gRPC health in step with readiness until `stop`, then says "not serving" and ends the streams of those who watch: a stop would wait for them.
pub(super) async fn report_health(
    readiness: Arc<Readiness>,
    mut health: HealthReporter,
    stop: CancellationToken,
) {
    let mut interval = tokio::time::interval(HEALTH_INTERVAL);
    let mut said = None;
    loop {
        tokio::select! {
            () = stop.cancelled() => break,
            _ = interval.tick() => {}
        }
        let status = if readiness.ready().is_ok() {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        // Everyone who watches is told each time.
        if said.replace(status) != Some(status) {
            for name in HEALTH_NAMES {
                health.set_service_status(name, status).await;
            }
        }
    }
    for name in HEALTH_NAMES {
        health
            .set_service_status(name, ServingStatus::NotServing)
            .await;
        health.clear_service_status(name).await;
    }
}

/// What a node says that was away when the cluster took it out.
const TAKEN_OUT: &str = "a voter reports that this node was permanently removed from the cluster: it cannot be restarted";

/// Resolves with the first fault of consensus or of a store, or when this node turns out to be no member any more.
pub(super) async fn fault(consensus: NodeConsensus, stores: Stores) -> Ended {
    let cell = stores.fault();
    let cause = tokio::select! {
        fault = cell.occurred() => fault.to_string(),
        failure = consensus.watch_fatal() => crate::logging::chain(&failure),
        () = consensus.taken_out() => {
            stores.refuse_from_now_on();
            TAKEN_OUT.to_owned()
        }
    };
    Ended {
        cause,
        applied: stores.state.applied().map(|applied| applied.position),
    }
}
