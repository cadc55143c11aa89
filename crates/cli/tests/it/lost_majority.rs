//! Most voters are gone: what an operator sees, types and gets, and what becomes of a lost one that comes back.

use std::path::Path;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};

use crate::desk;

const WITHIN: Duration = Duration::from_secs(60);
const VOTERS: [&str; 3] = ["central-1", "recovery-1", "da-nang-1"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_goes_on_from_the_voter_that_is_left() {
    let (mut cluster, desk) = desk::cluster().await;
    let leader = desk.leader();
    let refused = desk.types("banyan recover --json").ends_with(2).failure();
    let message = refused["message"].as_str().unwrap();
    assert!(
        message.starts_with(&format!("{leader} is the leader")),
        "{message}"
    );

    // A former leader would go on calling itself one for a while.
    let left = *VOTERS.iter().find(|name| **name != leader).unwrap();
    let lost: Vec<String> = VOTERS
        .iter()
        .filter(|name| **name != left)
        .map(|name| (*name).to_owned())
        .collect();
    cluster.kill(&lost).await.unwrap();
    let recover = format!(
        "banyan recover --lost {} --dir cluster --json",
        lost.join(",")
    );
    let found = desk.types(&recover).ends_with(0).answer("recover");
    assert_eq!(
        (&found["from"], &found["begun"]),
        (&left.into(), &false.into())
    );
    desk.types(&format!("{recover} --confirm banyan"))
        .ends_with(2)
        .failure();
    let confirmed = format!("{recover} --confirm banyan-typed");
    let done = desk.types(&confirmed).ends_with(0).answer("recover");
    assert_eq!(done["begun"], true, "{done}");
    let record = Path::new(done["record"].as_str().unwrap());
    assert!(record.join("record.json.sig").is_file());

    // The contexts file still names the lost ones, who are silent.
    let status = "banyan cluster status --json";
    let status = desk.types(status).ends_with(8).answer("cluster status");
    assert_eq!(status["leader"], left);
    desk.types(&confirmed).ends_with(2).failure();

    let back = &lost[0];
    let mut found = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    for _ in 0..2 {
        found.start_node(back).unwrap();
        wait_for::condition("a lost voter to give up", WITHIN, async || {
            match found.running().contains(back) {
                true => Err(format!("{back} runs")),
                false => Ok(()),
            }
        })
        .await
        .unwrap();
    }
    let log = std::fs::read_to_string(found.layout().node_log(back)).unwrap();
    assert!(log.contains("belongs to a node that was permanently removed from its cluster"));

    // Two of three could go on with what the cluster was before: neither is started with the one that is left.
    desk.types("banyan cluster down --dir cluster").ends_with(0);
    desk.types("banyan cluster up --dir cluster").ends_with(0);
    let mut found = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    let running = found.running();
    assert!(running.contains(&left.to_owned()) && !running.iter().any(|name| lost.contains(name)));
    desk.types("banyan cluster down --dir cluster").ends_with(0);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}
