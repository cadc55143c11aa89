//! Replicas that check and repair themselves, and the commands that report on them.

use std::fs;

use banyan_drill::cluster::LocalCluster;

use super::{WITHIN, finish, healthy, json, shows};
use crate::backup::{look_up, shell, start};
use crate::cards::register;
use crate::desk::{self, Desk};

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

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cut_off_province_serves_and_queues_on_a_damaged_state_until_it_has_a_donor() {
    let (mut cluster, desk) = desk::cluster().await;
    let pin = register(&desk, 1);
    shell(
        &desk,
        "banyan digest && banyan --node nghe-an-1 job run scrub",
    );
    let voters = names(["central-1", "recovery-1", "da-nang-1"]);
    cluster.kill(&voters).await.unwrap();
    // The table's footer was read when it was opened, so only the scrub notices.
    let data = "cluster/nodes/nghe-an-1/data";
    let table = shell(&desk, &format!("ls -S {data}/state/*/*.sst | head -n1"));
    let mut bytes = fs::read(desk.folder.join(&table)).unwrap();
    *bytes.last_mut().unwrap() ^= 1;
    fs::write(desk.folder.join(&table), bytes).unwrap();
    desk.types("banyan --node nghe-an-1 job run scrub");
    let jobs = "banyan --node nghe-an-1 job list";
    shows(&desk, jobs, "no voter can refill the state yet").await;
    let office = "banyan --as registrar@nghe-an --node nghe-an-1";
    shell(&desk, &format!("{office} person get {pin}"));
    desk.types(&format!(
        "{office} death register {pin} --date 2025-03-04 --office HT.40 --document 1 --queue"
    ))
    .ends_with(10);

    for voter in &voters {
        cluster.start_node(voter).unwrap();
    }
    shows(&desk, &format!("ls {data}"), "damaged-state").await;
    shows(&desk, &format!("{office} person get {pin}"), "deceased").await;
    healthy(&desk).await;
    shell(
        &desk,
        &format!("banyan digest && test ! -e {data}/unsound.txt"),
    );
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_cannot_start_on_its_damaged_state_keeps_it_and_waits_for_a_donor() {
    let (mut cluster, desk) = desk::cluster().await;
    shell(
        &desk,
        "banyan synth --citizens 300 | banyan --as centre@central import -",
    );
    // After a restore the log is purged, so a start needs a checkpoint.
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    drop(cluster);
    shell(&desk, "rm -r cluster/nodes/*/data");
    json(&desk, "backup restore --from repo --dir cluster", 0);
    let cluster = start(&desk, &[]).await;
    let log = waits_for_a_donor(cluster, desk, "").await;
    assert_eq!(log.matches("consensus cannot start").count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_whose_snapshot_fails_at_each_start_waits_for_a_donor() {
    let (cluster, desk) = desk::cluster().await;
    shell(
        &desk,
        "banyan synth --citizens 6000 | banyan --as centre@central import -",
    );
    let log = waits_for_a_donor(cluster, desk, "[snapshots]\nafter_log = '1 MiB'").await;
    assert!(log.contains("the node cannot start"), "{log}");
}

/// Starts a province alone, with a damaged table and more `settings`. Returns its final log.
async fn waits_for_a_donor(mut cluster: LocalCluster, desk: Desk, settings: &str) -> String {
    shows(&desk, "banyan digest && echo all equal", "all equal").await;
    let all = cluster.node_names();
    cluster.stop_nodes(&all, WITHIN).await.unwrap();

    // No checkpoint can be made of a table whose encryption header is damaged.
    let node = "cluster/nodes/nghe-an-1";
    shell(&desk, &format!("rm -rf {node}/data/checkpoints/*"));
    shell(&desk, &format!("echo \"{settings}\" >> {node}/node.toml"));
    let table = shell(
        &desk,
        &format!("ls -S {node}/data/state/*/*.sst | head -n1"),
    );
    let mut bytes = fs::read(desk.folder.join(&table)).unwrap();
    bytes[3_000] ^= 1;
    fs::write(desk.folder.join(&table), bytes).unwrap();
    cluster.start_node("nghe-an-1").unwrap();
    let log = format!("cat {node}/*.log");
    shows(&desk, &log, "waiting to replace the damaged state").await;
    shell(&desk, &format!("test -f {table}"));

    for voter in ["central-1", "recovery-1", "da-nang-1"] {
        cluster.start_node(voter).unwrap();
    }
    shows(&desk, &log, "the state was repaired").await;
    shows(&desk, "banyan digest && echo all equal", "all equal").await;
    let log = shell(&desk, &log);
    finish(cluster, desk);
    log
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_restored_node_without_a_registry_stops_nobody() {
    let (mut cluster, desk) = desk::cluster().await;
    let pin = register(&desk, 1);
    json(&desk, "backup create --to repo", 0);
    cluster.stop(WITHIN).await.unwrap();
    shell(&desk, "rm -r cluster/nodes/da-nang-1/data");
    let restore = "backup restore --from repo --config cluster/nodes/da-nang-1/node.toml";
    json(&desk, restore, 0);
    for node in ["da-nang-1", "central-1", "recovery-1"] {
        cluster.start_node(node).unwrap();
    }
    register(&desk, 2);
    look_up(&desk, &pin, 0);
    shell(&desk, "! ls cluster/nodes/[cr]*/data/taken-out.txt");
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_with_a_bad_table_on_every_node_keeps_its_quorum() {
    let (prepared, _, desk) = desk::prepared();
    drop(prepared);
    // A plain table names its column family.
    shell(
        &desk,
        "sed -i 's/^key_file = .master.key./plain_text = true/' cluster/nodes/*/node.toml",
    );
    let mut cluster = start(&desk, &[]).await;
    let pin = register(&desk, 1);
    shell(&desk, "banyan digest");
    let all = cluster.node_names();
    cluster.stop_nodes(&all, WITHIN).await.unwrap();
    for node in &all {
        let family = if node == "central-1" {
            "audit"
        } else {
            "versions"
        };
        let tables = format!("grep -la name{family} cluster/nodes/{node}/data/state/*/*.sst");
        for table in shell(&desk, &tables).lines() {
            let mut bytes = fs::read(desk.folder.join(table)).unwrap();
            *bytes.last_mut().unwrap() ^= 1;
            fs::write(desk.folder.join(table), bytes).unwrap();
        }
        cluster.start_node(node).unwrap();
    }
    let damaged = "echo $(banyan --json cluster status | grep -c '\"store_damaged\"') nodes";
    shows(&desk, damaged, "4 nodes").await;
    shows(
        &desk,
        "banyan leader transfer --to central-1 && echo leads",
        "leads",
    )
    .await;
    // Only central-1 can apply this.
    shell(
        &desk,
        &format!(
            "banyan --as centre@central death register {pin} --date 2025-03-04 --office HT.40 --document 1"
        ),
    );
    let stalled = "echo $(grep -l 'no entry can be applied' cluster/nodes/*/*.log | wc -l) nodes";
    shows(&desk, stalled, "3 nodes").await;
    register(&desk, 2);

    cluster.kill_all().await.unwrap();
    for node in &all {
        cluster.start_node(node).unwrap();
    }
    shows(&desk, damaged, "4 nodes").await;
    register(&desk, 3);
    shell(
        &desk,
        "banyan --as registrar@nghe-an --node nghe-an-1 outbox list",
    );
    shell(&desk, "! ls -d cluster/nodes/*/data/damaged-state");
    cluster.stop(WITHIN).await.unwrap();
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_voter_that_has_just_stopped_is_the_first_line_and_is_not_counted() {
    let (mut cluster, desk) = desk::cluster().await;
    healthy(&desk).await;
    let leader = desk.leader();
    let mut voters = ["da-nang-1", "recovery-1"].into_iter();
    let follower = voters.find(|it| *it != leader).unwrap();
    cluster.kill_node(follower).await.unwrap();
    let said = desk.types("banyan cluster status").ends_with(8);
    assert!(!said.out.contains(": held"), "{}", said.out);
    let said = desk.types("banyan cluster check").ends_with(1);
    let cause = format!("cause  {follower} does not respond");
    assert!(said.out.starts_with(&cause), "{}", said.out);
    finish(cluster, desk);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_check_passes_between_the_restarts_that_change_the_repository() {
    let (mut cluster, desk) = desk::cluster().await;
    register(&desk, 1);
    json(&desk, "backup create --to repo", 0);
    for voter in ["da-nang-1", "recovery-1"] {
        cluster.stop_nodes(&names([voter]), WITHIN).await.unwrap();
        let edit = r#""s|^declined.*|url = '$PWD/new'|""#;
        shell(
            &desk,
            &format!("sed -i {edit} cluster/nodes/{voter}/node.toml"),
        );
        cluster.start_node(voter).unwrap();
        let warning = format!("{voter}.*its backup.url is");
        let check =
            format!("banyan cluster check >out && grep '{warning}' out && echo passed || cat out");
        shows(&desk, &check, "passed").await;
    }
    finish(cluster, desk);
}
