//! Upgrades from the real programs of releases: rolling from the previous one, and with all nodes
//! stopped from an older one.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, find_banyand, wait_for};
use banyan_drill::load::history::History;
use serde_json::Value;

use super::{
    BIRTH, CITIZENS, FIND, PROVINCE, TARGET, WITHIN, assert_blocked, assert_nothing_lost,
    start_load, status, wait_for_writes,
};
use crate::desk::{self, Desk};

/// Keeps the log short, so that a stopped node soon needs a snapshot.
const SHORT_LOG: &str = "\n[snapshots]\nafter_entries = 100\nkeep_entries = 100\n";
const PAUSE: Duration = Duration::from_millis(10);
const OLD_LEVEL: u64 = 4;

/// The programs of one version.
struct Build {
    version: String,
    banyan: PathBuf,
    banyand: PathBuf,
}

/// A cluster under load. Each node runs the program that its link in the desk's folder names.
struct Mixed {
    cluster: LocalCluster,
    desk: Desk,
    history: History,
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the programs of the previous release: make test-upgrade"]
async fn a_cluster_of_the_previous_release_upgrades_under_load() {
    let (old, new) = (&Build::released("BANYAN_OLD_BIN"), &Build::new());
    let mut mixed = Mixed::start(old).await;
    let load = start_load(&mixed.cluster, &mixed.history, PAUSE);
    wait_for_writes(&mixed.history).await;

    // One new voter. Without the killed node, a majority needs both versions.
    mixed.replace_when_behind(PROVINCE, new).await;
    mixed.replace("da-nang-1", new).await;
    mixed.transfer("central-1", old).await;
    mixed.transfer("da-nang-1", new).await;
    let blocker = format!("central-1 supports only level {OLD_LEVEL}");
    assert_blocked(&mixed.desk, "", &blocker);
    mixed.transfer("recovery-1", old).await;
    mixed.crash("recovery-1").await;

    // Two new voters. The second one leads when it is stopped.
    mixed.transfer("recovery-1", old).await;
    mixed.replace("recovery-1", new).await;
    mixed.transfer("central-1", old).await;
    mixed.transfer("recovery-1", new).await;
    mixed.crash("recovery-1").await;

    // Until the upgrade is finalized, a plain node can go back, and an encrypted one can supply it.
    mixed.transfer("recovery-1", new).await;
    mixed.replace_when_behind("da-nang-1", old).await;
    mixed.transfer("da-nang-1", old).await;
    mixed.replace("da-nang-1", new).await;
    mixed.replace("central-1", new).await;
    // So can an encrypted node.
    mixed.replace("central-1", old).await;
    mixed.replace("central-1", new).await;

    let keys = mixed
        .desk
        .types("banyan --json key status --wait")
        .ends_with(8)
        .answer("key rotate");
    for node in keys["nodes"].as_array().unwrap() {
        assert_eq!(node["encrypted"], node["node"] != "da-nang-1");
    }

    let before = status(&mixed.desk, 0);
    assert_eq!(before["level"], OLD_LEVEL);
    assert!(before["latest_level"].as_u64() > Some(OLD_LEVEL));
    mixed.desk.types("banyan upgrade finalize").ends_with(0);
    assert_eq!(status(&mixed.desk, 0)["level"], before["latest_level"]);
    mixed.check().await;

    load.stop().await.unwrap();
    assert_nothing_lost(&mut mixed.cluster, &mixed.history).await;
    for node in mixed.cluster.node_names() {
        mixed.run(old, &format!("verify --node {node}"));
    }
    mixed.cluster.stop(WITHIN).await.unwrap();
    fs::remove_dir_all(&mixed.desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the programs of an older release: make test-upgrade"]
async fn a_cluster_of_an_older_release_upgrades_with_all_nodes_stopped() {
    let (old, new) = (&Build::released("BANYAN_OLDER_BIN"), &Build::new());
    let mut mixed = Mixed::start(old).await;
    let load = start_load(&mixed.cluster, &mixed.history, PAUSE);
    wait_for_writes(&mixed.history).await;
    mixed.transfer("central-1", old).await;
    load.stop().await.unwrap();

    // A node that is upgraded alone refuses to serve.
    let first = "da-nang-1";
    mixed.stop(first).await;
    new.install(&mixed.desk.folder.join(first));
    mixed.cluster.start_node(first).unwrap();
    let refused = wait_for::condition("the new node to stop", WITHIN, async || {
        mixed.cluster.ended_with(first).ok_or("it runs".to_owned())
    });
    refused.await.unwrap();
    let log = fs::read_to_string(mixed.cluster.layout().node_log(first)).unwrap();
    assert!(log.contains("Stop all nodes before you upgrade"), "{log}");

    let all = mixed.cluster.node_names();
    for node in all.iter().filter(|node| *node != first) {
        mixed.stop(node).await;
    }
    for node in &all {
        new.install(&mixed.desk.folder.join(node));
        mixed.cluster.start_node(node).unwrap();
    }
    mixed.cluster.wait_caught_up(&all, WITHIN).await.unwrap();
    for node in &all {
        assert_eq!(mixed.node(node)["version"], new.version, "{node}");
    }
    assert_nothing_lost(&mut mixed.cluster, &mixed.history).await;

    let before = status(&mixed.desk, 0);
    assert!(before["level"].as_u64().unwrap() < OLD_LEVEL);
    mixed.desk.types("banyan upgrade finalize").ends_with(0);
    assert_eq!(status(&mixed.desk, 0)["level"], before["latest_level"]);
    mixed.desk.types(FIND).ends_with(0);
    mixed.desk.types(TARGET).ends_with(0);
    assert_nothing_lost(&mut mixed.cluster, &mixed.history).await;
    for node in &all {
        mixed.run(new, &format!("verify --node {node}"));
    }
    mixed.cluster.stop(WITHIN).await.unwrap();
    fs::remove_dir_all(&mixed.desk.folder).unwrap();
}

impl Build {
    /// The programs in the directory that an environment variable names.
    fn released(variable: &str) -> Self {
        #[expect(clippy::disallowed_methods, reason = "tests have no command line")]
        let directory = std::env::var_os(variable);
        let directory = PathBuf::from(directory.expect("make test-upgrade sets the variable"));
        let banyand = directory.join("banyand");
        let printed = Command::new(&banyand).arg("--version").output().unwrap();
        let printed = String::from_utf8(printed.stdout).unwrap();
        Self {
            version: printed.split_whitespace().nth(1).unwrap().into(),
            banyan: directory.join("banyan"),
            banyand,
        }
    }

    fn new() -> Self {
        Self {
            version: env!("CARGO_PKG_VERSION").into(),
            banyan: env!("CARGO_BIN_EXE_banyan").into(),
            banyand: find_banyand(None).unwrap(),
        }
    }

    fn install(&self, link: &Path) {
        let staged = link.with_extension("new");
        symlink(&self.banyand, &staged).unwrap();
        fs::rename(staged, link).unwrap();
    }
}

impl Mixed {
    /// Forms and fills a cluster with one build.
    async fn start(build: &Build) -> Self {
        let (prepared, mut options, desk) = desk::prepared();
        for node in prepared.node_names() {
            let config = prepared.layout().node_config(&node);
            // One node is not encrypted.
            let mut text = fs::read_to_string(&config).unwrap() + SHORT_LOG;
            if node == "da-nang-1" {
                text = text.replace("[encryption]\nkey_file = \"master.key\"", "");
            }
            fs::write(&config, text).unwrap();
            let link = desk.folder.join(&node);
            build.install(&link);
            // Runs the link in place of the program that the cluster would start.
            let wrapper = [
                "sh",
                "-c",
                r#"shift; exec "$0" "$@""#,
                link.to_str().unwrap(),
            ];
            options.particular.entry(node).or_default().wrapper = wrapper.map(Into::into).into();
        }
        drop(prepared);
        let mixed = Self {
            cluster: LocalCluster::start(options).await.unwrap(),
            desk,
            history: History::new(),
        };
        for node in mixed.cluster.node_names() {
            assert_eq!(mixed.node(&node)["version"], build.version, "{node}");
        }
        let banyan = format!("'{}'", build.banyan.display());
        let import =
            format!("{banyan} synth --citizens {CITIZENS} | {banyan} --as centre@central import -");
        mixed.desk.types(&import).ends_with(0);
        mixed.desk.types(BIRTH).ends_with(0);
        mixed
    }

    /// Stops a node with SIGTERM and starts it with another build.
    async fn replace(&mut self, node: &str, build: &Build) {
        self.stop(node).await;
        self.start_with(node, build).await;
    }

    /// The same, but the node returns only when it needs a snapshot.
    async fn replace_when_behind(&mut self, node: &str, build: &Build) {
        self.stop(node).await;
        let (operator, others) = (self.cluster.operator().unwrap(), self.cluster.running());
        let mut log_end = 0;
        for other in &others {
            log_end = log_end.max(operator.status(other).await.unwrap().answer.last_log_index);
        }
        let purged = wait_for::condition("the logs to be purged", 2 * WITHIN, async || {
            for other in &others {
                let status = operator.status(other).await.map_err(|it| it.to_string())?;
                let purged = status.answer.purged_index;
                if purged <= log_end {
                    return Err(format!("{other} has purged {purged} of {log_end}"));
                }
            }
            Ok(())
        });
        purged.await.unwrap();
        self.start_with(node, build).await;
    }

    /// Moves leadership to a node that runs `build`, with that build's command line.
    async fn transfer(&mut self, node: &str, build: &Build) {
        assert_eq!(self.node(node)["version"], build.version, "{node}");
        let moved = self.run(build, &format!("leader transfer --to {node} --stay 60"));
        assert_eq!(moved["leader"], node);
        self.check().await;
    }

    /// Kills a node, waits for writes without it, and starts it again.
    async fn crash(&mut self, node: &str) {
        self.cluster.kill_node(node).await.unwrap();
        wait_for_writes(&self.history).await;
        self.cluster.start_node(node).unwrap();
        self.check().await;
    }

    async fn stop(&mut self, node: &str) {
        let stopped = self.cluster.stop_nodes(&[node.to_owned()], WITHIN).await;
        let stopped = stopped.unwrap();
        assert!(
            stopped.late.is_empty() && stopped.ended[node].success(),
            "{stopped:?}"
        );
    }

    async fn start_with(&mut self, node: &str, build: &Build) {
        build.install(&self.desk.folder.join(node));
        self.cluster.start_node(node).unwrap();
        self.check().await;
        assert_eq!(self.node(node)["version"], build.version, "{node}");
    }

    /// All nodes follow one leader, writes are acknowledged, and the digests agree.
    async fn check(&mut self) {
        let all = self.cluster.node_names();
        self.cluster.wait_caught_up(&all, WITHIN).await.unwrap();
        wait_for_writes(&self.history).await;
        self.desk.types("banyan digest").ends_with(0);
    }

    fn run(&self, build: &Build, arguments: &str) -> Value {
        let line = format!("'{}' {arguments} --json", build.banyan.display());
        self.desk.types(&line).ends_with(0).out.parse().unwrap()
    }

    fn node(&self, name: &str) -> Value {
        let status = self.desk.status();
        let mut nodes = status["nodes"].as_array().unwrap().iter();
        nodes.find(|it| it["node"] == name).unwrap().clone()
    }
}
