//! The centre sees a province's outbox, and decides its items from a file.

use banyan_drill::cluster::LocalCluster;
use banyan_topology::NodeId;
use serde_json::{Value, json};

use crate::desk::{Desk, Nodes, eventually};
use crate::outbox_custody::{NODE, WAIT, birth, expect, queue_three, wait_open};

const EXPORT: &str = "banyan --node nghe-an-1 outbox export --out";
const OFFICE: &str = "banyan --as registrar@nghe-an";

/// A voter and a province that keeps a copy in `second/`, once that holds the voter's keys.
async fn start() -> (LocalCluster, Desk) {
    let started = Nodes::VoterAndProvince.start_with(|cluster| {
        let (layout, section) = (
            cluster.layout(),
            "[outbox]\ncopy_dir = \"../../../second\"\n",
        );
        let config = std::fs::read_to_string(layout.node_config(NODE)).unwrap();
        std::fs::write(layout.node_config(NODE), config + section).unwrap();
    });
    let (cluster, desk) = started.await;
    succeeds(
        &desk,
        "banyan job list --node nghe-an-1 | grep 'outbox-copy.*fail'",
    )
    .await;
    expect(&desk, "mkdir second", 0, "");
    succeeds(&desk, "ls second/*.outbox").await;
    (cluster, desk)
}

async fn succeeds(desk: &Desk, line: &str) {
    let probe = || match desk.types(line) {
        said if said.code == Some(0) => Ok(()),
        said => Err(format!("{said:?}")),
    };
    eventually(line, probe).await;
}

/// The cluster's status, whether or not the province responds.
fn status(desk: &Desk) -> Value {
    desk.types("banyan cluster status --json")
        .answer("cluster status")
}

fn leader(desk: &Desk) -> String {
    status(desk)["leader"].as_str().unwrap().to_owned()
}

fn persons(desk: &Desk) -> u64 {
    let status = status(desk);
    let nodes = status["nodes"].as_array().unwrap().iter();
    nodes.filter_map(|it| it["persons"].as_u64()).max().unwrap()
}

fn province(desk: &Desk, code: i32) -> Value {
    let said = desk.types("banyan outbox status --json").ends_with(code);
    let status = said.answer("outbox status");
    let mut nodes = status["nodes"].as_array().unwrap().iter();
    nodes.find(|it| it["node"] == NODE).unwrap().clone()
}

fn column(items: &Value, field: &str) -> Value {
    let items = items["items"].as_array().unwrap().iter();
    items.map(|it| it[field].clone()).collect()
}

fn at_province(desk: &Desk, field: &str) -> Value {
    let line =
        format!("{OFFICE} outbox list --state waiting,needs-review,accepted,withdrawn --json");
    column(&desk.types(&line).ends_with(0).answer("outbox list"), field)
}

fn import(desk: &Desk, files: &str, code: i32) -> Value {
    let said = desk.types(&format!("banyan outbox import {files} --json"));
    said.ends_with(code).answer("outbox import")
}

fn withdraw(desk: &Desk, place: usize, code: i32, text: &str) {
    let tracking = &at_province(desk, "tracking")[place];
    expect(
        desk,
        &format!("{OFFICE} outbox withdraw {tracking} --reason twice"),
        code,
        text,
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_courier_and_the_link_deliver_each_item_once() {
    let (mut cluster, desk) = start().await;
    assert_eq!(province(&desk, 0)["open"], 0);
    queue_three(&cluster, &desk).await;
    let silent = province(&desk, 8);
    assert!(
        silent["open"].is_null() && silent["unknown_since"].is_string(),
        "{silent}"
    );
    expect(
        &desk,
        "banyan --as centre@central outbox list",
        0,
        "unknown since",
    );

    expect(
        &desk,
        &format!("{EXPORT} old"),
        0,
        "3 open item(s) of nghe-an-1",
    );
    withdraw(&desk, 1, 10, "Not withdrawn yet");
    // The keys outlast a restart during the cut.
    let one = [NODE.to_owned()];
    cluster.kill(&one).await.unwrap();
    let voter = [leader(&desk)];
    cluster.kill(&voter).await.unwrap();
    cluster.start_node(NODE).unwrap();
    cluster.wait_answering(&one, WAIT).await.unwrap();
    expect(&desk, &format!("{EXPORT} new"), 0, "3 open");
    expect(&desk, "grep -c 'Thị\\|registrar@' new", 1, "0");
    cluster.kill(&one).await.unwrap();
    cluster.start_node(&voter[0]).unwrap();
    cluster.wait_answering(&voter, WAIT).await.unwrap();
    assert!(province(&desk, 8)["unknown_since"].is_string());

    for (damage, cause) in [
        ("head -c 900 new", "cut short"),
        ("sed s/nghe-an-1/nghe-an-2/ new", "is damaged"),
        ("gzip <new", "not an outbox file"),
    ] {
        expect(
            &desk,
            &format!("{damage} >bad; banyan outbox import bad"),
            2,
            cause,
        );
    }
    expect(&desk, "banyan outbox import new --dry-run", 0, "3 waiting");
    assert_eq!(persons(&desk), 0);
    let states = json!(["accepted", "withdrawn", "accepted"]);
    for (files, decided) in [("old new", 3), ("old", 0)] {
        let imported = import(&desk, files, 0);
        assert_eq!(imported["decided"], decided);
        assert_eq!(column(&imported, "state"), states);
    }

    cluster.start_node(NODE).unwrap();
    wait_open(&mut cluster, 0).await;
    assert_eq!(at_province(&desk, "state"), states);
    assert_eq!(persons(&desk), 2);
    assert_eq!(province(&desk, 0)["open"], 0);
    cluster.kill_all().await.unwrap();
    std::fs::remove_dir_all(desk.folder).unwrap();
}

/// Queues three births, loses the province's disk, and removes its node.
async fn lose_province(cluster: &mut LocalCluster, desk: &Desk) {
    queue_three(cluster, desk).await;
    succeeds(
        desk,
        "banyan outbox import second/* --dry-run | grep '3 waiting'",
    )
    .await;
    cluster.kill(&[NODE.to_owned()]).await.unwrap();
    expect(
        desk,
        "rm -r $N/data && banyan member remove nghe-an-1 --ignore-outbox",
        0,
        "",
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_replacement_learns_the_results_of_the_second_copy() {
    let (mut cluster, desk) = start().await;
    lose_province(&mut cluster, &desk).await;
    // The third paper also reaches the centre, so its item will need review.
    expect(
        &desk,
        &format!("banyan --as centre@central {}", birth(3)),
        0,
        "",
    );
    let states = json!(["accepted", "accepted", "needs_review"]);
    assert_eq!(column(&import(&desk, "second/*", 8), "state"), states);

    cluster
        .start_in_place(NODE, NodeId::new(9).unwrap())
        .await
        .unwrap();
    succeeds(
        &desk,
        "banyan member add nghe-an-1 --topology cluster/topology.toml",
    )
    .await;
    wait_open(&mut cluster, 1).await;
    assert_eq!(at_province(&desk, "state"), states);
    assert_eq!(province(&desk, 0)["needs_review"], 1);
    withdraw(&desk, 2, 0, "Withdrew");
    succeeds(
        &desk,
        "banyan outbox list --state needs-review,accepted --json | grep '\"items\": *\\[]'",
    )
    .await;
    assert_eq!(import(&desk, "second/*.outbox", 0)["decided"], 0);
    assert_eq!(persons(&desk), 3);
    cluster.kill_all().await.unwrap();
    std::fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_items_of_a_revoked_node_wait_for_an_officer() {
    let (mut cluster, desk) = start().await;
    lose_province(&mut cluster, &desk).await;
    expect(
        &desk,
        "banyan cluster revoke nghe-an-1 --dir cluster/pki",
        0,
        "",
    );
    let imported = import(&desk, "second/*", 8);
    assert_eq!(
        column(&imported, "reason"),
        json!(["refused", "refused", "refused"])
    );
    assert_eq!(persons(&desk), 0);
    let (tracking, voter) = (&imported["items"][0]["tracking"], leader(&desk));
    expect(
        &desk,
        &format!("{OFFICE} --node {voter} outbox retry {tracking}"),
        0,
        "Queued 1",
    );
    succeeds(
        &desk,
        &format!("banyan outbox show {tracking} | grep accepted"),
    )
    .await;
    assert_eq!(persons(&desk), 1);
    cluster.kill_all().await.unwrap();
    std::fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_copy_outlasts_a_restore_onto_new_disks_with_new_certificates() {
    let (mut cluster, desk) = start().await;
    let keys = "grep -o '\\],\\[' cluster/nodes/nghe-an-1/data/outbox-keys.json";
    expect(
        &desk,
        "banyan backup create --to \"$PWD/cluster/backups\"",
        0,
        "",
    );
    succeeds(&desk, keys).await;
    queue_three(&cluster, &desk).await;
    succeeds(
        &desk,
        "banyan outbox import second/* --dry-run | grep '3 waiting'",
    )
    .await;
    cluster.kill_all().await.unwrap();
    let restore =
        "banyan backup restore --dir cluster --from cluster/backups --confirm banyan-typed";
    let renew = "banyan pki renew --all --dir cluster/pki";
    expect(
        &desk,
        &format!("rm -r cluster/nodes/*/data && {renew} && {restore}"),
        0,
        "",
    );
    cluster.restore(WAIT).await.unwrap();
    // The node has the same id and an empty outbox, and must not replace the file.
    succeeds(&desk, "test $(ls second/*.outbox | wc -l) = 2").await;
    succeeds(&desk, "banyan outbox import second/*.outbox").await;
    assert_eq!(persons(&desk), 3);
    succeeds(
        &desk,
        &format!("test $({OFFICE} outbox list --state accepted | grep -c Q-) = 3"),
    )
    .await;
    cluster.kill_all().await.unwrap();
    std::fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_leader_without_a_key_of_the_file_asks_another_voter() {
    let (mut cluster, desk) = Nodes::TwoVotersAndProvince.start().await;
    succeeds(
        &desk,
        "grep '\"1\".*\"2\"' cluster/nodes/nghe-an-1/data/outbox-keys.json",
    )
    .await;
    queue_three(&cluster, &desk).await;
    expect(&desk, &format!("{EXPORT} file"), 0, "3 open");
    cluster.kill(&[NODE.to_owned()]).await.unwrap();
    let leader = leader(&desk);
    let log = cluster.layout().node_log(&leader).display().to_string();
    expect(
        &desk,
        &format!("banyan pki renew {leader} --dir cluster/pki"),
        0,
        "",
    );
    succeeds(&desk, &format!("grep 'reloaded certificates' {log}")).await;
    assert_eq!(import(&desk, "file", 0)["decided"], 3);
    cluster.kill(&["central-1".to_owned()]).await.unwrap();
    assert!(province(&desk, 8)["open"].is_null());
    cluster.kill_all().await.unwrap();
    std::fs::remove_dir_all(desk.folder).unwrap();
}
