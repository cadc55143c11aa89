//! SIGKILL of any node or any site at any moment: nothing acknowledged is lost, no effect happens twice.

use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use banyan_drill::load::history::History;
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use crate::harness::{self, Folder, Importing};

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
pub async fn kill_any_node_or_site_at_3_random_moments() {
    kill_at_random_moments(3, 3, 50).await;
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
pub async fn kill_any_node_or_site_at_20_random_moments() {
    kill_at_random_moments(20, 6, harness::ROWS_AT_A_TIME).await;
}

async fn kill_at_random_moments(moments: usize, clients: usize, rows_at_a_time: usize) {
    let seed = harness::seed(&format!(
        "kill_any_node_or_site_at_{moments}_random_moments"
    ));
    let folder = Folder::new("kill").unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut cluster = LocalCluster::start(harness::cluster_options(folder.path()))
        .await
        .unwrap();
    let citizens = 500 * rows_at_a_time as u64;
    let importing = Importing::start(&cluster, citizens, rows_at_a_time, seed).unwrap();
    let history = History::new();
    let load =
        harness::start_load(&cluster, &history, seed, clients, Duration::from_millis(10)).unwrap();

    for moment in 1..=moments {
        tokio::time::sleep(Duration::from_millis(rng.random_range(20..1200))).await;
        let nodes = victims(&cluster, &mut rng);
        let away = Duration::from_millis(rng.random_range(0..2000));
        harness::say(&format!(
            "{moment}/{moments} at {} ms, {} acknowledged: SIGKILL to {}, away for {} ms",
            history.now().as_millis(),
            history.acknowledged(),
            nodes.join(" and "),
            away.as_millis()
        ));
        cluster.kill(&nodes).await.unwrap();
        tokio::time::sleep(away).await;
        for node in &nodes {
            cluster.start_node(node).unwrap();
        }
        // Half of the time the next blow falls while this one's nodes are still coming back.
        if rng.random_bool(0.5) {
            let all = cluster.node_names();
            cluster
                .wait_caught_up(&all, harness::CAUGHT_UP_WITHIN)
                .await
                .unwrap();
        }
    }

    // A short run may have spent most of its time without a leader.
    let enough = wait_for::condition("100 writes", harness::CAUGHT_UP_WITHIN, async || {
        let writes = history.acknowledged();
        (writes > 100)
            .then_some(())
            .ok_or(format!("{writes} so far"))
    });
    enough.await.unwrap();
    load.stop().await.unwrap();
    let all = cluster.node_names();
    cluster
        .wait_caught_up(&all, harness::CAUGHT_UP_WITHIN)
        .await
        .unwrap();
    let imported = importing.finish().await.unwrap();
    let (verdict, digest, settled) =
        harness::compare(&mut cluster, &history, imported, harness::CAUGHT_UP_WITHIN)
            .await
            .unwrap();
    harness::expect_kept(&verdict, &digest, &settled);
    assert!(
        settled.acknowledged > 100,
        "the load must have done something"
    );
    cluster.stop(Duration::from_secs(20)).await.unwrap();
    folder.remove().unwrap();
}

/// One node, or all nodes of one site.
fn victims(cluster: &LocalCluster, rng: &mut ChaCha8Rng) -> Vec<String> {
    let topology = cluster.topology();
    if rng.random_bool(0.5) {
        let node = &topology.nodes()[rng.random_range(0..topology.nodes().len())];
        vec![node.name().to_owned()]
    } else {
        let site = &topology.sites()[rng.random_range(0..topology.sites().len())];
        topology
            .nodes_at(site.name())
            .map(|node| node.name().to_owned())
            .collect()
    }
}
