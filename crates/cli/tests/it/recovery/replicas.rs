//! Replicas that check and repair themselves, and the commands that report on them.

use std::fs;

use super::{WITHIN, finish, healthy, json, shows};
use crate::backup::{look_up, shell};
use crate::cards::register;
use crate::desk;

fn names<const N: usize>(nodes: [&str; N]) -> [String; N] {
    nodes.map(String::from)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_drills_that_damage_data_pass_with_signed_reports() {
    let (cluster, desk) = desk::cluster().await;
    for drill in ["bit-rot", "rollback"] {
        json(
            &desk,
            &format!("drill run {drill} --dir cluster --clients 2"),
            0,
        );
        shell(&desk, "banyan drill verify --dir cluster");
    }
    shell(&desk, "ls -d cluster/nodes/*/data/damaged-state");
    // A lost table is repaired too.
    shell(
        &desk,
        "banyan --node nghe-an-1 job run scrub && rm cluster/nodes/nghe-an-1/data/state/*/*.sst",
    );
    desk.types("banyan --node nghe-an-1 job run scrub");
    shows(&desk, "ls cluster/nodes/nghe-an-1/data", "damaged-state").await;
    shows(
        &desk,
        "banyan cluster status && echo all answer",
        "all answer",
    )
    .await;
    healthy(&desk).await;
    let digest = json(&desk, "job run digest", 0);
    assert!(digest["jobs"][0]["last_success"].is_string(), "{digest}");
    let all = json(&desk, "job list", 0);
    let scrubs = all["jobs"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["name"] == "scrub");
    assert_eq!(scrubs.count(), 4);
    json(&desk, "job run no-such-job", 4);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_backup_is_never_taken_from_a_rotten_table() {
    let (mut cluster, desk) = desk::cluster().await;
    let pin = register(&desk, 1);
    json(&desk, "backup create --to repo --node da-nang-1", 0);
    shell(
        &desk,
        "banyan synth --citizens 1000 | banyan --as centre@central import -",
    );
    cluster
        .stop_nodes(&names(["da-nang-1"]), WITHIN)
        .await
        .unwrap();
    let table = shell(
        &desk,
        "ls -S cluster/nodes/da-nang-1/data/state/*/*.sst | head -n1",
    );
    let mut bytes = fs::read(desk.folder.join(&table)).unwrap();
    let middle = bytes.len() / 3;
    bytes[middle] ^= 1;
    fs::write(desk.folder.join(&table), bytes).unwrap();
    cluster.start_node("da-nang-1").unwrap();

    // A backup or the scrub finds it, whichever is first.
    shows(&desk, "banyan backup create --node da-nang-1", "Created").await;
    shell(&desk, "test -d cluster/nodes/da-nang-1/data/damaged-state");
    json(&desk, "backup prune --from repo --keep 1", 0);
    look_up(&desk, &pin, 0);
    cluster.stop(WITHIN).await.unwrap();
    let restored = json(&desk, "backup restore --from repo --dry-run", 0);
    assert_eq!(restored["state"]["persons"], 1001);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_stops_if_a_rolled_back_majority_has_lost_its_entries() {
    let (mut cluster, desk) = desk::cluster().await;
    let data = "cluster/nodes/da-nang-1/data";
    shows(&desk, "banyan cluster status", "led by central-1").await;
    cluster
        .stop_nodes(&names(["recovery-1", "da-nang-1"]), WITHIN)
        .await
        .unwrap();
    shell(&desk, &format!("cp -a {data} snapshot"));
    cluster.start_node("da-nang-1").unwrap();
    shows(&desk, "banyan cluster check; echo exit $?", "exit 1").await;
    shows(&desk, "banyan cluster check", "FAILED survival").await;
    let lost = register(&desk, 1);
    // A clean stop saves the applied state.
    cluster
        .stop_nodes(&names(["central-1"]), WITHIN)
        .await
        .unwrap();
    cluster
        .kill(&names(["da-nang-1", "nghe-an-1"]))
        .await
        .unwrap();
    shell(&desk, &format!("rm -r {data} && mv snapshot {data}"));
    cluster.start_node("recovery-1").unwrap();
    cluster.start_node("da-nang-1").unwrap();
    let kept = register(&desk, 2);

    cluster.start_node("central-1").unwrap();
    shows(
        &desk,
        "cat cluster/nodes/central-1/data/*.txt",
        "contradict",
    )
    .await;
    shows(&desk, "banyan cluster check", "FAILED replicas").await;
    look_up(&desk, &kept, 0);
    look_up(&desk, &lost, 4);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_whose_addresses_have_all_changed_records_the_new_ones() {
    let (mut cluster, desk) = desk::cluster().await;
    let pin = register(&desk, 1);
    cluster
        .stop_nodes(&names(["recovery-1", "da-nang-1"]), WITHIN)
        .await
        .unwrap();
    shows(&desk, "banyan cluster status; echo exit $?", "exit 5").await;
    shows(&desk, "banyan cluster status", "led by nobody").await;
    shows(&desk, "banyan cluster check; echo exit $?", "exit 5").await;
    cluster.stop(WITHIN).await.unwrap();

    // The health ports are known to be free, so they are exchanged with the peer ports.
    let swap =
        "s/^peer\\(_port\\)\\? =/was\\1 =/; s/^health\\(_port\\)\\? =/peer\\1 =/; s/^was/health/";
    shell(&desk, &format!("sed -i '{swap}' cluster/topology.toml"));
    for node in cluster.node_names() {
        cluster.start_node(&node).unwrap();
    }
    shows(&desk, "banyan cluster check", "ok     leader").await;
    let updated = json(
        &desk,
        "member update --all --topology cluster/topology.toml",
        0,
    );
    assert_eq!(updated["steps"].as_array().unwrap().len(), 4);
    healthy(&desk).await;
    look_up(&desk, &pin, 0);
    finish(cluster, desk);
}
