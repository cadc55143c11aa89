//! Backup and restore from the command line, against real nodes.

use std::fs;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, wait_for};
use banyan_drill::load::cards::CardOffice;
use serde_json::Value;

use crate::cards::{CENTRE, register, resident};
use crate::desk::{self, Desk, Nodes, eventually};

const WITHIN: Duration = Duration::from_secs(60);
const REPLACE: &str = "restore --from repo --confirm banyan-typed";

pub(crate) fn shell(desk: &Desk, line: &str) -> String {
    desk.types(line).ends_with(0).out.trim().to_owned()
}

fn backup(desk: &Desk, line: &str) -> Value {
    let verb = line.split(' ').next().unwrap();
    let said = desk.types(&format!("banyan --json backup {line}"));
    said.ends_with(0).answer(&format!("backup {verb}"))
}

pub(crate) fn refused(desk: &Desk, line: &str, exit: i32, cause: &str) {
    let said = desk.types(&format!("banyan --json backup {line}"));
    let failure = said.ends_with(exit).failure().to_string();
    assert!(failure.contains(cause), "{line}: {failure}");
}

pub(crate) fn now(desk: &Desk) -> String {
    shell(desk, "date -u +%FT%T.%3NZ")
}

pub(crate) fn look_up(desk: &Desk, pin: &str, exit: i32) {
    desk.types(&format!(
        "banyan --as centre@central person get {pin} --consistency linearizable"
    ))
    .ends_with(exit);
}

pub(crate) async fn archived(desk: &Desk) {
    archived_in(desk, "repo").await;
}

pub(crate) async fn archived_in(desk: &Desk, repository: &str) {
    let now = now(desk);
    let reached = || {
        let list = backup(desk, &format!("list --from {repository}"));
        let until = list["archived_until"].as_str().unwrap().to_owned();
        (until > now).then_some(()).ok_or(until)
    };
    eventually("the archive", reached).await;
}

/// Starts the cluster, except for the nodes named.
pub(crate) async fn start(desk: &Desk, except: &[&str]) -> LocalCluster {
    let mut options = Options::new("", desk.folder.join("cluster"));
    options
        .simulated
        .extend(except.iter().map(ToString::to_string));
    LocalCluster::start(options).await.unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restore_to_a_point_in_time_reserves_later_numbers_and_fences_old_nodes() {
    let (cluster, desk) = desk::cluster().await;
    let produce =
        |out| format!("{CENTRE} produce --signer keys/ds.pem --out {out} >&2 && ls {out}");
    shell(&desk, &format!("{CENTRE} new-signer ds --dir keys"));
    let office = CardOffice::of(&cluster).unwrap();
    let in_backup = resident(&desk, 1);
    assert!(office.enrol(&in_backup).await.unwrap());
    look_up(&desk, &in_backup, 0);
    assert_eq!(backup(&desk, "create --to repo")["image_count"], 14);
    let in_log = resident(&desk, 2);
    assert!(office.enrol(&in_log).await.unwrap());
    let point = now(&desk);
    let discarded = register(&desk, 3);
    assert_eq!(shell(&desk, &produce("before")), "101\n201");
    archived(&desk).await;
    drop(cluster);
    desk.types(&format!(
        "grep -ra -e 'Lô Thị' -e {in_backup} -e centre@ repo"
    ))
    .ends_with(1);

    // One voter keeps its old data.
    shell(&desk, "rm -r cluster/nodes/[crn]*/data cluster/images/*/*");
    let nodes = ["central-1", "recovery-1", "nghe-an-1"].map(|node| {
        backup(
            &desk,
            &format!("restore --from repo --until {point} --config cluster/nodes/{node}/node.toml"),
        )
    });
    let counts = ["persons", "reserved_pins", "reserved_serials"].map(|it| &nodes[0]["state"][it]);
    assert_eq!(counts, [2, 1, 2]);
    assert!(nodes.iter().any(|node| node["access_records"] != 0));
    let mut cluster = start(&desk, &["da-nang-1"]).await;
    cluster.start_node("da-nang-1").unwrap();
    let fenced = async || cluster.ended_with("da-nang-1").ok_or("it runs".to_owned());
    wait_for::condition("the old node to stop", WITHIN, fenced)
        .await
        .unwrap();
    shell(&desk, "test -f cluster/nodes/da-nang-1/data/taken-out.txt");

    look_up(&desk, &in_log, 0);
    look_up(&desk, &discarded, 4);
    // Production reads the restored images.
    assert_eq!(shell(&desk, &produce("after")), "102\n202");
    shell(&desk, "banyan verify --node nghe-an-1");
    drop(cluster);
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_pruned_backup_passes_the_drill_and_a_damaged_one_replaces_nothing() {
    let (cluster, desk) = Nodes::TwoVoters.start().await;
    look_up(&desk, &register(&desk, 1), 0);
    let first = backup(&desk, "create --to repo --node recovery-1");
    register(&desk, 2);
    let second = backup(&desk, "create --node recovery-1");
    assert!(second["uploaded_bytes"].as_u64() < second["bytes"].as_u64());
    register(&desk, 3);
    assert_eq!(
        backup(&desk, "prune --from repo --keep 1")["removed"][0],
        first["id"]
    );
    drill(&desk);
    refused(&desk, REPLACE, 2, "is running");
    drop(cluster);

    let data = "find cluster/nodes/*/data -type f | sort | xargs cksum";
    let before = shell(&desk, data);
    refused(&desk, "restore --from repo", 2, "--confirm");
    refused(
        &desk,
        &format!("{REPLACE} --key-file cluster/nodes/central-1/images.key"),
        1,
        "wrong key",
    );
    refused(
        &desk,
        &format!("{REPLACE} --until 2020-01-01T00:00:00Z"),
        4,
        "precedes",
    );
    refused(
        &desk,
        &format!("{REPLACE} --until 2999-01-01T00:00:00Z"),
        4,
        "complete only until",
    );
    for (damage, objects) in [
        ("truncate -s -1", "backups/*"),
        ("truncate -s -1", "chunks/*"),
        ("rm", "chunks/*"),
        ("rm", "log/*/*-*"),
        ("rm", "log/*/head"),
        ("rm", "access/*/*/*-*"),
    ] {
        shell(
            &desk,
            &format!("cp -r repo good && {damage} repo/{objects}"),
        );
        refused(&desk, "verify --from repo", 1, "damaged");
        refused(&desk, REPLACE, 1, "damaged");
        shell(&desk, "rm -r repo && mv good repo");
    }
    shell(&desk, "cp -r repo partial && rm partial/log/*/*-*");
    let salvaged =
        desk.types("banyan --json backup restore --from partial --allow-incomplete --dry-run");
    // The disks have what this archive lacks.
    let state = &salvaged.ends_with(0).answer("backup restore")["state"];
    assert_eq!(state["persons"], 3);
    assert_ne!(state["continued_from"], "the archive");
    assert_eq!(shell(&desk, data), before);

    backup(&desk, "verify --from repo");
    let restored = backup(&desk, REPLACE);
    assert_eq!(restored["state"]["persons"], 3);
    shell(
        &desk,
        &format!("test -f {}/identity.json", restored["replaced"][0]),
    );
    fs::remove_dir_all(desk.folder).unwrap();
}

fn drill(desk: &Desk) {
    let said = desk.types("banyan drill run restore --dir cluster --json");
    let report = said.ends_with(0).answer("drill run restore");
    assert_eq!(report["restored"]["state"]["digest"], report["live_digest"]);
    assert_eq!(report["temporary_backup"], false);
    let verify = format!("banyan drill verify --dir cluster {}", report["report"]);
    shell(desk, &verify);
    desk.types(&format!("echo >> {} && {verify}", report["report"]))
        .ends_with(1);
}
