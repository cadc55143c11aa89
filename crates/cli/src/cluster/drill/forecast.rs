//! Asks the leader what a drill would stop.

use std::time::Duration;

use banyan_drill::rehearsal::plan::{Plan, Strike};
use banyan_operator::cluster::LocalCluster;
use banyan_wire::v1::{Certainty, ClusterService, GetOverviewRequest, Loss, Stop};
use tokio::time::{Instant, sleep};

use crate::cluster::cluster_failure;
use crate::shell::failure::Failure;

/// The probes need a moment to see that the nodes of the previous drill are back.
const EVIDENCE_WAIT: Duration = Duration::from_secs(5);
const POLL: Duration = Duration::from_millis(250);

/// Whether a stop forbids a drill that was not overridden.
pub(super) fn is_grave(stop: &Stop) -> bool {
    matches!(
        stop.service(),
        ClusterService::Writes | ClusterService::Restart
    ) && stop.certainty() != Certainty::Unknown
}

/// One loss for each group of nodes that the drill takes away together. A leader of an earlier
/// release predicts none.
pub(super) async fn losses(cluster: &LocalCluster, plan: &Plan) -> Result<Vec<Loss>, Failure> {
    let deadline = Instant::now() + EVIDENCE_WAIT;
    loop {
        let losses = ask(cluster, plan).await?;
        let mut stops = losses.iter().flat_map(|it| &it.stops);
        let may_change =
            stops.any(|it| it.service() == ClusterService::Writes) && !plan.stops_writes();
        if !may_change || Instant::now() >= deadline {
            return Ok(losses);
        }
        sleep(POLL).await;
    }
}

async fn ask(cluster: &LocalCluster, plan: &Plan) -> Result<Vec<Loss>, Failure> {
    let client = cluster
        .operator()
        .map_err(|error| cluster_failure(&error))?;
    let request = |lost_node_ids| GetOverviewRequest {
        at_leader: true,
        lost_node_ids,
        ..Default::default()
    };
    let overview = client.get_overview(None, request(Vec::new())).await?.answer;
    let members = overview.status.unwrap_or_default().members;
    let voters = members.iter().filter(|it| it.membership == "voter");
    let groups = match &plan.strike {
        // The side with the majority carries on.
        Strike::Cut(nodes)
            if voters.filter(|it| nodes.contains(&it.node)).count() >= plan.majority =>
        {
            let all = members.iter().map(|it| it.node.clone());
            vec![all.filter(|it| !nodes.contains(it)).collect()]
        }
        Strike::Restart(nodes) => nodes.iter().map(|it| vec![it.clone()]).collect(),
        strike => strike.away().map(<[_]>::to_vec).into_iter().collect(),
    };
    let mut losses = Vec::new();
    for nodes in groups {
        let lost = members.iter().filter(|it| nodes.contains(&it.node));
        let read = client.get_overview(None, request(lost.map(|it| it.node_id).collect()));
        if let Some(mut loss) = read.await?.answer.loss {
            let is_cut = matches!(plan.strike, Strike::Cut(_));
            loss.stops
                .retain(|it| !(is_cut && it.service() == ClusterService::Restart));
            loss.stops.retain(|it| !cluster.absent().contains(&it.node));
            (loss.lost, loss.covered) = (nodes.join(", "), plan.covered);
            losses.push(loss);
        }
    }
    Ok(losses)
}
