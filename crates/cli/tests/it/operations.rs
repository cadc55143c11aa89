//! The runbooks for new clusters, moved and rolled-back nodes, clock jumps and full disks.

use std::fs;
use std::os::unix::fs::FileExt as _;
use std::time::Duration;

use banyan_client::new_key;
use banyan_drill::cluster::{LocalCluster, Options, free_port, wait_for};
use serde_json::Value;

use crate::desk::{self, Desk};

const WITHIN: Duration = Duration::from_secs(60);
const FOLLOWER: &str = "da-nang-1";

fn birth(number: u32) -> String {
    format!(
        "banyan --as centre@central birth register --name 'Lê Văn An' --sex male --json \
         --birth-date 2026-01-0{number} --birth-registration-place 00001 --native-place 00001 \
         --ethnicity 01 --office HT.01 --certificate KS-{number} --issued 2026-01-15"
    )
}

/// Waits until a node reports this condition, or with `None` until all nodes are healthy.
async fn wait_for_condition(desk: &Desk, name: Option<&str>) -> Value {
    let reached = wait_for::condition(name.unwrap_or("health"), WITHIN, async || {
        let text = desk.types("banyan cluster status --json").out;
        let status: Value = serde_json::from_str(&text).unwrap();
        let holds = match name {
            Some(name) => text.contains(&format!("\"{name}\"")),
            None => status["nodes"].as_array().is_some_and(|nodes| {
                nodes
                    .iter()
                    .all(|node| node["conditions"].as_array().is_some_and(Vec::is_empty))
            }),
        };
        holds.then_some(status).ok_or(text)
    });
    reached.await.unwrap()
}

async fn wait_for_exit(cluster: &mut LocalCluster) -> String {
    let ended = wait_for::condition("the node to stop", WITHIN, async || {
        cluster.ended_with(FOLLOWER).ok_or("it runs".to_owned())
    });
    ended.await.unwrap();
    fs::read_to_string(cluster.layout().node_log(FOLLOWER)).unwrap()
}

fn wrap(options: &mut Options, node: &str, command: &[&str]) {
    let particular = options.particular.entry(node.to_owned()).or_default();
    particular.wrapper = command.iter().map(Into::into).collect();
}

async fn finish(mut cluster: LocalCluster, desk: Desk) {
    cluster.kill_all().await.unwrap();
    fs::remove_dir_all(desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_cluster_is_formed_and_a_follower_is_moved_and_then_rolled_back() {
    let (mut cluster, _, desk) = desk::prepared();
    for node in cluster.node_names() {
        cluster.start_node(&node).unwrap();
    }
    for (flag, formed) in [
        ("--dry-run", false),
        ("--node nghe-an-1", false),
        ("", true),
    ] {
        let said = desk
            .types(&format!("banyan cluster init --json {flag}"))
            .ends_with(0);
        assert_eq!(said.answer("cluster init")["already_formed"], formed);
    }
    wait_for_condition(&desk, None).await;
    let levels = crate::upgrade::status(&desk, 0);
    assert_eq!(levels["level"], levels["latest_level"]);

    let data = format!("cluster/nodes/{FOLLOWER}/data");
    cluster.kill_node(FOLLOWER).await.unwrap();
    desk.types(&format!("cp -a {data} older")).ends_with(0);
    desk.types(&birth(1)).ends_with(0);

    let old = cluster.topology().node(FOLLOWER).unwrap().ports().peer;
    let new = free_port("127.0.3.1").unwrap().local_addr().unwrap().port();
    let edit = format!("sed -i 's/peer_port = {old}$/peer_port = {new}/' cluster/topology.toml");
    desk.types(&edit).ends_with(0);
    cluster.start_node(FOLLOWER).unwrap();
    wait_for_condition(&desk, Some("address_mismatch")).await;
    let update = |node| format!("banyan member update {node} --topology cluster/topology.toml");
    for _ in 0..2 {
        desk.types(&update(FOLLOWER)).ends_with(0);
    }
    wait_for_condition(&desk, None).await;
    desk.types("banyan digest").ends_with(0);

    cluster.kill_node(FOLLOWER).await.unwrap();
    desk.types(&format!("rm -r {data} && mv older {data}"))
        .ends_with(0);
    desk.types(&birth(2)).ends_with(0);
    cluster.start_node(FOLLOWER).unwrap();
    let log = wait_for_exit(&mut cluster).await;
    assert!(log.contains("docs/runbooks/rolled-back.md"), "{log}");
    let status = wait_for_condition(&desk, Some("member_rolled_back")).await;
    assert!(
        status["survival_now"]
            .as_str()
            .unwrap()
            .starts_with("not held")
    );
    let node = &status["nodes"][1];
    assert!(
        node["answers"] == false && node["site"] == "da-nang",
        "{node}"
    );
    cluster.start_node(FOLLOWER).unwrap();
    let log = wait_for_exit(&mut cluster).await;
    assert!(log.contains("banyan member replace"), "{log}");

    // With one voter gone, moving the other follower would lose the majority.
    let other = if status["leader"] == "central-1" {
        "recovery-1"
    } else {
        "central-1"
    };
    desk.types("sed -i 's/127.0./127.1./' cluster/topology.toml")
        .ends_with(0);
    let refused = desk.types(&format!("{} --json", update(other)));
    assert_eq!(refused.failure()["name"], "SURVIVAL_AT_RISK");
    desk.types(&birth(3)).ends_with(0);
    finish(cluster, desk).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_clock_jump_needs_confirmation_and_a_wrong_confirmation_can_be_undone() {
    let (prepared, mut options, desk) = desk::prepared();
    let source = include_str!("../../../../chaos-tests/src/process/clock.c");
    fs::write(desk.folder.join("clock.c"), source).unwrap();
    desk.types("cc -shared -fPIC -o clock.so clock.c")
        .ends_with(0);
    let clock = fs::File::create(desk.folder.join("clock")).unwrap();
    clock.set_len(24).unwrap();
    let set_days_ahead = |days: i64| {
        clock
            .write_all_at(&(days * 86_400_000_000_000).to_ne_bytes(), 0)
            .unwrap()
    };
    let preload = format!("LD_PRELOAD={}/clock.so", desk.folder.display());
    let setting = format!("BANYAN_CHAOS_CLOCK={}/clock", desk.folder.display());
    for node in prepared.node_names() {
        wrap(&mut options, &node, &["env", &preload, &setting]);
    }
    drop(prepared);
    let mut cluster = LocalCluster::start(options).await.unwrap();
    let first = format!("{} --key {}", birth(1), new_key());
    desk.types(&first).ends_with(0);

    cluster.kill_all().await.unwrap();
    set_days_ahead(60);
    for node in cluster.node_names() {
        cluster.start_node(&node).unwrap();
    }
    wait_for_condition(&desk, Some("time_unconfirmed")).await;
    let refused = desk.types(&format!("{} --timeout 3", birth(2)));
    assert_eq!(refused.failure()["name"], "TIME_UNCONFIRMED");
    let set_time = "banyan cluster set-time --json --today $(date -u +%F)";
    desk.types(set_time).ends_with(2);

    // An operator whose own clock is just as wrong confirms the jump.
    let ahead = format!("export {preload} {setting}; {set_time} && {}", birth(2));
    desk.types(&ahead).ends_with(0);
    set_days_ahead(0);
    desk.types(&format!("{set_time} --dry-run")).ends_with(0);
    wait_for_condition(&desk, Some("time_unconfirmed")).await;
    desk.types(set_time).ends_with(0).answer("cluster set-time");

    desk.types(&birth(3)).ends_with(0);
    let retried = desk.types(&first);
    assert!(retried.out.contains("KEY_EXPIRED"), "{retried:?}");
    wait_for_condition(&desk, None).await;
    assert_eq!(desk.persons(), 3);
    desk.types("banyan digest && banyan verify").ends_with(0);
    finish(cluster, desk).await;
}

/// The first voter gets a private file system of 400 MiB.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs user namespaces"]
async fn a_filling_disk_moves_leadership_and_pauses_the_node_until_there_is_room() {
    let (prepared, mut options, desk) = desk::prepared();
    let data = prepared.layout().node("central-1").join("data");
    let data = data.to_str().unwrap();
    let mount = r#"mkdir -p "$0" && mount -t tmpfs -o size=400m,mode=700 none "$0" && exec "$@""#;
    wrap(
        &mut options,
        "central-1",
        &["unshare", "-Urm", "sh", "-c", mount, data],
    );
    drop(prepared);
    let mut cluster = LocalCluster::start(options).await.unwrap();
    assert_eq!(desk.leader(), "central-1");
    let disk = format!("/proc/{}/root{data}", cluster.process_ids()["central-1"]);

    for (number, free_mib, condition) in [(1, 80, "disk_low"), (2, 20, "disk_full")] {
        let size = format!("$(($(stat -f -c '%a * %S' {disk}) - ({free_mib} << 20)))");
        desk.types(&format!("fallocate -l {size} {disk}/filler{number}"))
            .ends_with(0);
        let status = wait_for_condition(&desk, Some(condition)).await;
        assert_eq!(status["nodes"][0]["ready"], condition == "disk_low");
        desk.types(&birth(number)).ends_with(0);
        assert_ne!(desk.leader(), "central-1");
    }
    desk.types(&format!("rm {disk}/filler*")).ends_with(0);
    wait_for_condition(&desk, None).await;
    desk.types("banyan digest").ends_with(0);
    finish(cluster, desk).await;
}
