//! `banyan cluster init`: forms a cluster from the topology that its nodes were started with.

use std::time::Duration;

use banyan_domain::values::limits::KEY_AHEAD_MAX_MS;
use banyan_operator::cluster::{access, wait_for};
use banyan_wire::v1::StatusResponse;
use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::global::Global;
use crate::shell::session::{Session, Usual};

#[derive(Debug, Args)]
pub(crate) struct Init {
    /// Seconds to wait for a node to start, and again for a leader
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=600))]
    wait: u64,
    /// Only check which nodes respond, and their clocks
    #[arg(long)]
    dry_run: bool,
}

#[derive(Serialize, JsonSchema)]
pub(crate) struct Shape {
    dry_run: bool,
    cluster: String,
    already_formed: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    leader: Option<String>,
    nodes: Vec<String>,
    unreachable: Vec<String>,
}

/// The responses of the nodes, with their names in the contexts file.
type Responses = Vec<(String, StatusResponse)>;

pub(super) async fn run(global: &Global, init: &Init) -> Result<Exit, Failure> {
    let session = Session::open(global, Usual::Operator)?;
    let wait = Duration::from_secs(init.wait);
    let mut seen = poll(&session, "a node to respond", wait, |seen| !seen.is_empty()).await?;
    let already_formed = seen.iter().any(|(_, status)| !status.members.is_empty());
    if !already_formed {
        check_clocks(&seen)?;
    }
    if !init.dry_run {
        // A first voter that has lost its data must not form a second cluster.
        if !already_formed {
            session.client.init_cluster(session.any_node()?).await?;
        }
        seen = poll(&session, "a leader", wait, |seen| leader(seen).is_some()).await?;
        // Finishes an interrupted attempt: only the leader can add learners and enable features.
        if let Some(status) = leader(&seen) {
            session.client.init_cluster(&status.leader_endpoint).await?;
        }
    }
    let responds = |name: &String| seen.iter().any(|(node, _)| node == name);
    let (nodes, unreachable) = session.nodes.iter().cloned().partition(responds);
    let shape = Shape {
        dry_run: init.dry_run,
        cluster: seen
            .first()
            .map(|(_, status)| status.cluster.clone())
            .unwrap_or_default(),
        already_formed,
        leader: leader(&seen).and_then(|status| {
            let member = status
                .members
                .iter()
                .find(|it| it.node_id == status.leader_id)?;
            Some(member.node.clone())
        }),
        nodes,
        unreachable,
    };
    global.output().answer(&shape, || words(&shape));
    Ok(Exit::Done)
}

async fn poll(
    session: &Session,
    what: &str,
    wait: Duration,
    done: impl Fn(&Responses) -> bool,
) -> Result<Responses, Failure> {
    let polled = wait_for::condition(what, wait, async || {
        let (mut seen, mut reasons) = (Vec::new(), Vec::new());
        for (name, response) in access::status_of_all(&session.client, &session.nodes).await {
            match response {
                Ok(status) => seen.push((name, status)),
                Err(reason) => reasons.push(format!("{name}: {reason}")),
            }
        }
        if done(&seen) {
            Ok(seen)
        } else {
            Err(reasons.join("; "))
        }
    });
    polled.await.map_err(|error| {
        Failure::because(Exit::Unavailable, &error).with_advice(
            "Start a majority of the voters, and check that their peer ports are open.",
        )
    })
}

/// The newest status that names a leader.
fn leader(seen: &Responses) -> Option<&StatusResponse> {
    let statuses = seen.iter().map(|(_, status)| status);
    statuses
        .filter(|it| !it.leader_endpoint.is_empty())
        .max_by_key(|it| it.term)
}

/// The first time of a new cluster has no earlier one to be checked against.
fn check_clocks(seen: &Responses) -> Result<(), Failure> {
    let now = banyan_client::new_key().made().get();
    for (name, status) in seen {
        if let Some(clock) = banyan_wire::json::timestamp(status.clock_ms)
            && (status.clock_ms - now).abs() > KEY_AHEAD_MAX_MS
        {
            let text = format!("the clock of {name} shows {clock}, far from this machine's");
            return Err(Failure::new(Exit::Unavailable, text).with_advice("Correct the clocks."));
        }
    }
    Ok(())
}

fn words(shape: &Shape) -> String {
    let state = match (shape.already_formed, shape.dry_run) {
        (true, _) => "was already formed",
        (false, true) => "would be formed",
        (false, false) => "is formed",
    };
    let mut lines = vec![format!("Cluster {} {state}.", shape.cluster)];
    lines.extend(
        shape
            .leader
            .iter()
            .map(|leader| format!("Leader: {leader}")),
    );
    lines.push(format!("Running: {}", shape.nodes.join(", ")));
    if !shape.unreachable.is_empty() {
        lines.push(format!("Unreachable: {}", shape.unreachable.join(", ")));
    }
    lines.join("\n")
}
