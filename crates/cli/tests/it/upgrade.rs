//! A rolling upgrade under load, as the runbook describes it. Nodes capped at level 1 stand in for
//! the previous release.

mod released;

use std::fs;
use std::time::Duration;

use banyan_drill::checks::checker::Headcount;
use banyan_drill::cluster::LocalCluster;
use banyan_drill::demo::days_ago;
use banyan_drill::load::history::History;
use banyan_drill::load::workload::{self, Mix, Workload};
use banyan_drill::observer::Traced;
use banyan_drill::{checks::post_run, cluster::wait_for};
use serde_json::Value;

use crate::desk::{self, Desk};

const WITHIN: Duration = Duration::from_secs(60);
const VOTERS: [&str; 3] = ["da-nang-1", "recovery-1", "central-1"];
const PROVINCE: &str = "nghe-an-1";
const CAPPED: &str = "[node]\nfeature_level_max = 1";
/// More than one migration step holds.
const CITIZENS: u64 = 1_100;

const BIRTH: &str = "banyan --as centre@central birth register --name '\u{d0}inh Văn \u{d0}ức' \
    --birth-date 2026-01-02 --sex male --birth-registration-place 00001 --native-place 00001 \
    --ethnicity 01 --office HT.01 --certificate KS-1 --issued 2026-01-05";
const TARGET: &str = "banyan --as centre@central card target 40=9 --office C06 --document 1 --json";
const FIND: &str = "banyan --as centre@central person find --name 'Đinh Văn Đức' \
    --birth-date 2026-01-02 --consistency linearizable";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_rolling_upgrade_loses_nothing_and_an_excluded_province_catches_up() {
    let (mut cluster, desk) = desk::cluster_with(|cluster| {
        for node in cluster.node_names() {
            edit_config(cluster, &node, "[node]", CAPPED);
        }
    })
    .await;
    let import =
        format!("banyan synth --citizens {CITIZENS} | banyan --as centre@central import -");
    desk.types(&import).ends_with(0);
    desk.types(BIRTH).ends_with(0);
    let history = History::new();
    let load = start_load(&cluster, &history, Duration::from_millis(100));

    for voter in VOTERS {
        assert_blocked(
            &desk,
            "--exclude nghe-an",
            &format!("{voter} supports only level 1"),
        );
        upgrade(&mut cluster, voter).await;
        wait_for_writes(&history).await;
        desk.types("banyan digest").ends_with(0);
    }
    cluster.kill_node(PROVINCE).await.unwrap();
    assert_blocked(&desk, "", "nghe-an-1 is unreachable");
    let finalize = "banyan upgrade finalize --exclude nghe-an --json";
    desk.types(&format!("{finalize} --dry-run")).ends_with(0);
    assert_eq!(status(&desk, 8)["level"], 1);
    desk.types(FIND).ends_with(4);
    assert_eq!(
        desk.types(TARGET).ends_with(2).failure()["name"],
        "FEATURE_NOT_ENABLED"
    );

    for _ in 0..2 {
        let said = desk.types(finalize);
        let finalized = said.ends_with(0).answer("upgrade finalize");
        assert_eq!(finalized["level"], finalized["latest_level"]);
    }
    desk.types(FIND).ends_with(0);
    desk.types(TARGET).ends_with(0);
    wait_for_writes(&history).await;

    // The province returns without the upgrade. It must stop rather than diverge.
    cluster.start_node(PROVINCE).unwrap();
    let stopped = wait_for::condition("the province to stop", WITHIN, async || {
        cluster.ended_with(PROVINCE).ok_or("it runs".to_owned())
    });
    stopped.await.unwrap();
    let log = fs::read_to_string(cluster.layout().node_log(PROVINCE)).unwrap();
    assert!(log.contains("requires feature level 2"), "{log}");
    upgrade(&mut cluster, PROVINCE).await;
    assert_eq!(status(&desk, 0)["ready"], true);
    desk.types("banyan verify --node nghe-an-1").ends_with(0);

    load.stop().await.unwrap();
    assert_nothing_lost(&mut cluster, &history).await;
    cluster.stop(WITHIN).await.unwrap();
    fs::remove_dir_all(&desk.folder).unwrap();
}

pub(crate) fn edit_config(cluster: &LocalCluster, node: &str, from: &str, to: &str) {
    let file = cluster.layout().node_config(node);
    fs::write(&file, fs::read_to_string(&file).unwrap().replace(from, to)).unwrap();
}

async fn upgrade(cluster: &mut LocalCluster, node: &str) {
    if cluster.running().iter().any(|name| name == node) {
        cluster
            .stop_nodes(&[node.to_owned()], WITHIN)
            .await
            .unwrap();
    }
    edit_config(cluster, node, CAPPED, "[node]");
    cluster.start_node(node).unwrap();
    let all = cluster.node_names();
    cluster.wait_caught_up(&all, WITHIN).await.unwrap();
}

pub(crate) fn status(desk: &Desk, exit: i32) -> Value {
    let status = desk.types("banyan upgrade status --json");
    status.ends_with(exit).answer("upgrade status")
}

fn assert_blocked(desk: &Desk, options: &str, reason: &str) {
    let refused = desk.types(&format!("banyan upgrade finalize --json {options}"));
    let error = refused.ends_with(2).failure();
    assert_eq!(error["name"], "UPGRADE_BLOCKED");
    assert!(
        error["message"].as_str().unwrap().contains(reason),
        "{error}"
    );
}

fn start_load(cluster: &LocalCluster, history: &History, pause: Duration) -> Workload {
    let options = workload::Options {
        seed: 1,
        clients: 3,
        mix: Mix::MIXED,
        discard: 0.05,
        entry_nodes: Vec::new(),
        other_nodes: VOTERS.map(str::to_owned).into(),
        read_nodes: vec![PROVINCE.to_owned()],
        province: None,
        day: days_ago(2).unwrap(),
        pause,
        deadline: WITHIN,
        writes_each: None,
    };
    Workload::start(history.clone(), options, cluster).unwrap()
}

async fn wait_for_writes(history: &History) {
    let wanted = history.acknowledged() + 20;
    let written = wait_for::condition("20 more writes", WITHIN, async || {
        let writes = history.acknowledged();
        (writes >= wanted)
            .then_some(())
            .ok_or(format!("{writes} of {wanted}"))
    });
    written.await.unwrap();
}

async fn assert_nothing_lost(cluster: &mut LocalCluster, history: &History) {
    let before = Headcount::of_persons(CITIZENS + 1);
    let compared = post_run::compare(cluster, history, before, WITHIN, &mut Traced).await;
    let (verdict, digest, settled) = compared.unwrap();
    assert!(verdict.violations.is_empty(), "{:?}", verdict.violations);
    assert!(digest.equal(), "{}", digest.explain());
    assert_eq!(settled.rejected, 0);
}
