//! The history has each outage of writes with its cause, when processes freeze and disks fail.

use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_wire::v1::{ClusterEvent, GetOverviewRequest};

use crate::desk::{self, Desk};

const WITHIN: Duration = Duration::from_secs(120);
const VOTERS: [&str; 3] = ["central-1", "recovery-1", "da-nang-1"];

fn now_ms() -> i64 {
    std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64
}

/// Waits until `node` lists an event that was not over at `since_ms`.
async fn listed(
    cluster: &LocalCluster,
    node: &str,
    since_ms: i64,
    wanted: impl Fn(&ClusterEvent) -> bool,
) {
    let operator = cluster.operator().unwrap();
    let look = async || {
        tokio::time::sleep(Duration::from_millis(200)).await;
        let request = GetOverviewRequest {
            history: true,
            ..Default::default()
        };
        let read = Box::pin(operator.get_overview(Some(node), request)).await;
        let mut events = read.map_err(|error| error.to_string())?.answer.events;
        events.retain(|it| it.ended_ms == 0 || it.ended_ms > since_ms);
        events
            .iter()
            .any(&wanted)
            .then_some(())
            .ok_or(format!("{events:?}"))
    };
    wait_for::condition("an event", WITHIN, look).await.unwrap();
}

fn outage(causes: &[&str]) -> impl Fn(&ClusterEvent) -> bool {
    |it| it.kind == "outage" && it.ended_ms != 0 && causes.contains(&&*it.subject)
}

/// The leader and a follower, once all nodes are level.
async fn settled(cluster: &mut LocalCluster, desk: &Desk) -> (String, &'static str) {
    let nodes = cluster.node_names();
    cluster.wait_caught_up(&nodes, WITHIN).await.unwrap();
    let leader = desk.leader();
    let follower = VOTERS.iter().rfind(|it| **it != leader).unwrap();
    (leader, follower)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn frozen_voters_and_a_stalled_disk_are_outages() {
    let (mut cluster, desk) = desk::cluster().await;

    let (leader, follower) = settled(&mut cluster, &desk).await;
    let since = now_ms();
    cluster.pause_node(&leader).unwrap();
    // On a busy machine, the election can take as long as if there were no majority.
    listed(
        &cluster,
        follower,
        since,
        outage(&["leader_silent", "no_quorum"]),
    )
    .await;
    cluster.resume_node(&leader).unwrap();

    let (_, follower) = settled(&mut cluster, &desk).await;
    let since = now_ms();
    for voter in VOTERS {
        cluster.pause_node(voter).unwrap();
    }
    listed(&cluster, "nghe-an-1", since, |it| it.kind == "cut_off").await;
    // A voter takes a shorter pause for a busy machine.
    tokio::time::sleep(cluster.topology().timing().election_max + Duration::from_secs(1)).await;
    for voter in VOTERS {
        cluster.resume_node(voter).unwrap();
    }
    listed(&cluster, follower, since, outage(&["no_quorum"])).await;

    let (leader, follower) = settled(&mut cluster, &desk).await;
    let since = now_ms();
    let stall = Duration::from_secs(10);
    cluster.slow_disk(&leader, stall, stall).await.unwrap();
    desk.types("banyan digest");
    listed(&cluster, follower, since, outage(&["disk_stalled"])).await;

    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
