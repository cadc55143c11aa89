//! Drills as an operator runs them, and what is left of the cluster when one does not end as planned.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, wait_for};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::desk::{self, Desk};

const WITHIN: Duration = Duration::from_secs(60);
/// The node that every drill here takes away, and where no command goes first.
const LOST: &str = "da-nang-1";
/// Seconds without it. The drill makes it the leader first, so an election must fit into them.
const DOWN: u32 = 12;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_drill_leaves_a_whole_cluster_however_it_ends() {
    let (cluster, desk) = desk::cluster().await;
    // Dropped before `cluster`, which does not know the processes that drills started.
    let up = Up(&desk);

    a_drill_that_would_stop_writes_is_refused(&desk);
    a_drill_is_measured_and_filed(&desk);
    a_missed_objective_is_a_condition_until_a_pass(&desk);
    a_recovery_is_rehearsed_on_a_copy(&desk);
    for (signal, code) in [(Signal::SIGINT, Some(5)), (Signal::SIGKILL, None)] {
        let mut drill = begin_and_wait_for_the_loss(&desk).await;
        let second = desk.types("banyan drill run leader-transfer --dir cluster --json");
        let refused = second.ends_with(5).failure();
        assert_eq!(
            refused["message"],
            "a drill is already running on this cluster"
        );
        let other = desk.types("banyan drill run leader-transfer --dir other --json");
        let message = other.ends_with(5).failure()["message"].to_string();
        assert!(
            message.contains("operator@central on ") && message.contains("node-down"),
            "{message}"
        );
        desk.types("banyan cluster down --dir cluster").ends_with(5);
        let process = Pid::from_raw(drill.id().cast_signed());
        kill(process, signal).unwrap();
        assert_eq!(drill.wait().unwrap().code(), code, "after {signal}");
        wait_for::condition("all nodes after the drill", WITHIN, async || {
            let mut found = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
            let running = found.running();
            if running.len() == 4 {
                Ok(())
            } else {
                Err(format!("{running:?}"))
            }
        })
        .await
        .unwrap();
        let status = wait_for::condition("the release of the lock", WITHIN, async || {
            let status = status(&desk, "node-down");
            match status.get("lock") {
                Some(lock) => Err(lock.to_string()),
                None => Ok(status),
            }
        });
        assert_eq!(status.await.unwrap()["results"][0]["outcome"], "unfinished");
        let digest = desk.types("banyan digest --wait 30 --json").ends_with(0);
        assert_eq!(digest.answer("digest")["equal"], true);
    }
    a_stopped_node_is_verified_off_line(&desk).await;
    a_node_that_died_is_started_again(&desk).await;
    an_offline_province_is_listed_as_absent(&desk).await;
    nodes_on_other_machines_are_reached_by_commands(&desk);
    drop(up);
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn a_cut_off_province_queues_test_births_if_the_drill_has_its_registrars_key() {
    let (cluster, desk) = desk::cluster().await;
    let drill = "banyan drill run province-cut-off --down 1 --clients 2 --dir cluster --json";
    let run = |line| desk.types(line).ends_with(0).answer("drill run");
    let ran = run(drill);
    assert_eq!(ran["outbox"]["accepted"], 20, "{ran}");
    assert_eq!(run("banyan drill report --dir cluster --json"), ran);
    assert_eq!(desk.persons(), 0);
    desk.types("rm cluster/pki/clients/registrar@*")
        .ends_with(0);
    assert!(run(drill)["outbox"]["skipped"].is_string());
    drop(cluster);
    std::fs::remove_dir_all(&desk.folder).unwrap();
}

fn a_drill_that_would_stop_writes_is_refused(desk: &Desk) {
    let two_of_three = "banyan drill plan node-down central-1 recovery-1 --dir cluster --json";
    let refused = desk.types(two_of_three).ends_with(2).failure();
    let message = refused["message"].as_str().unwrap();
    assert!(
        message.starts_with("1 of 3 voters would remain"),
        "{message}"
    );
    let wrong = desk.types(&format!("{two_of_three} --override banyan"));
    wrong.ends_with(2).failure();
    let insisted = desk.types(&format!("{two_of_three} --override banyan-typed"));
    let plan = insisted.ends_with(0).answer("drill plan");
    assert_eq!(
        (&plan["stops_writes"], &plan["covered"]),
        (&true.into(), &false.into())
    );
    let unknown = desk.types("banyan drill run node-down central-9 --dir cluster --json");
    unknown.ends_with(4).failure();
}

fn a_drill_is_measured_and_filed(desk: &Desk) {
    let drill =
        format!("banyan drill run node-down {LOST} --down {DOWN} --clients 2 --dir cluster");
    let ran = desk.types(&format!("{drill} --json")).ends_with(0);
    let ran = ran.answer("drill run");
    assert_eq!(
        (&ran["passed"], &ran["goal_held"]),
        (&true.into(), &true.into()),
        "{ran}"
    );
    assert_eq!(ran["drill"]["nodes"][0], LOST, "{ran}");
    let page = std::fs::read_to_string(ran["report"].as_str().unwrap()).unwrap();
    assert!(page.contains("<svg") && page.contains(LOST));
    let shown = desk.types("banyan drill report --dir cluster --json");
    assert_eq!(shown.ends_with(0).answer("drill run"), ran);
    let verify = "banyan drill verify --dir cluster --json";
    let verified = desk.types(verify).ends_with(0).answer("drill verify");
    assert_eq!(verified["signed_by"], "operator@central", "{verified}");
    let file = ran["report"].as_str().unwrap().replace(".html", ".json");
    desk.types(&format!("{verify} {file}")).ends_with(0);
    std::fs::write(
        ran["report"].as_str().unwrap(),
        page.replace("Passed", "Perfect"),
    )
    .unwrap();
    desk.types(verify).ends_with(1).failure();
}

/// As the second workstation sees it.
fn status(desk: &Desk, scenario: &str) -> serde_json::Value {
    let shown = desk.types(&format!(
        "banyan drill status {scenario} --dir other --json"
    ));
    shown.ends_with(0).answer("drill status")
}

/// Also sets up `other`, a second workstation with an objective that no drill can meet.
fn a_missed_objective_is_a_condition_until_a_pass(desk: &Desk) {
    desk.types("mkdir other && cp -a cluster/pki other && ln -s /bin/true other/control && cp -P other/control .")
        .ends_with(0);
    let topology = std::fs::read_to_string(desk.folder.join("cluster/topology.toml")).unwrap();
    let strict = topology + "\n[objectives]\nleader-transfer.write_pause_ms = 1\n";
    std::fs::write(desk.folder.join("other/topology.toml"), strict).unwrap();
    assert_eq!(status(desk, "node-down")["results"][0]["outcome"], "passed");
    let has_condition = || {
        desk.types("banyan cluster status --json")
            .out
            .contains("drill_failed")
    };
    assert!(!has_condition());

    let run = "banyan drill run leader-transfer --clients 1 --dir";
    let missed = desk.types(&format!("{run} other")).ends_with(1).out;
    assert!(missed.starts_with("MISSED: writes paused for "), "{missed}");
    assert_eq!(
        status(desk, "leader-transfer")["results"][0]["writes"]["verdict"],
        "missed"
    );
    assert!(has_condition());
    let due = desk
        .types("banyan drill due --dry-run --dir other --json")
        .ends_with(0)
        .answer("drill due");
    let due = due["due"].as_array().unwrap();
    assert!(
        due.ends_with(&["leader-transfer".into()]) && !due.contains(&"node-down".into()),
        "{due:?}"
    );

    desk.types(&format!("{run} cluster")).ends_with(0);
    assert!(!has_condition());
}

fn a_recovery_is_rehearsed_on_a_copy(desk: &Desk) {
    let before = desk.persons();
    let ran = desk.types("banyan drill recover --dir cluster --json");
    let ran = ran.ends_with(0).answer("drill recover");
    let rehearsed = &ran["rehearsed"];
    assert_eq!(
        (&ran["passed"], &rehearsed["persons"]),
        (&true.into(), &before.into()),
        "{ran}"
    );
    let record = Path::new(ran["record"].as_str().unwrap());
    assert!(record.join("record.json.sig").is_file());
    assert!(!desk.folder.join("cluster/copy").exists());
    // Whom the copy registered, and that it began anew, is nothing to the cluster.
    desk.types("banyan digest").ends_with(0);
    desk.types("banyan recover").ends_with(2);
}

async fn a_stopped_node_is_verified_off_line(desk: &Desk) {
    let verify = format!("banyand verify --config cluster/nodes/{LOST}/node.toml --json");
    assert_eq!(desk.types(&verify).out, "", "not while it runs");
    let mut cluster = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    cluster
        .stop_nodes(&[LOST.to_owned()], WITHIN)
        .await
        .unwrap();
    let verified = desk.types(&verify).ends_with(0).out;
    let verified: serde_json::Value = serde_json::from_str(&verified).unwrap();
    assert!(verified["persons"].as_u64() > Some(0), "{verified}");
    assert_eq!(verified["breaches_total"], 0, "{verified}");
    desk.types("banyan cluster up --dir cluster").ends_with(0);
}

async fn a_node_that_died_is_started_again(desk: &Desk) {
    let mut cluster = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    cluster.kill_node(LOST).await.unwrap();
    let up = "banyan cluster up --dir cluster --json";
    for up in [format!("{up} --dry-run"), up.to_owned()] {
        let started = desk.types(&up).ends_with(0).answer("cluster up");
        assert_eq!(started["nodes"], serde_json::json!([LOST]));
    }
    desk.types("banyan digest").ends_with(0);
}

async fn an_offline_province_is_listed_as_absent(desk: &Desk) {
    let mut cluster = LocalCluster::attach(&desk.folder.join("cluster")).unwrap();
    cluster.kill_node("nghe-an-1").await.unwrap();
    let run = "banyan drill run leader-transfer --clients 1 --dir cluster --json";
    let ran = desk.types(run).ends_with(0).answer("drill run");
    assert_eq!(ran["absent"], serde_json::json!(["nghe-an-1"]));
    let page = std::fs::read_to_string(ran["report"].as_str().unwrap()).unwrap();
    assert!(page.contains("absent, and not checked"));
    let at_it = desk.types("banyan drill plan node-down nghe-an-1 --dir cluster --json");
    let refused = at_it.ends_with(5).failure();
    assert!(
        refused["message"]
            .as_str()
            .unwrap()
            .ends_with("is offline: nghe-an-1")
    );

    let report = desk.types("banyan cluster report --dir cluster --out report.zip --json");
    let report = report.ends_with(8).answer("cluster report");
    assert_eq!(report["missing"].as_array().unwrap().len(), 1, "{report}");
    let archive = std::fs::File::open(desk.folder.join("report.zip")).unwrap();
    assert_eq!(zip::ZipArchive::new(archive).unwrap().len(), 3 + 4 * 4 - 1);
    desk.types("banyan cluster up --dir cluster").ends_with(0);
}

/// Stands for `ssh` to the machines of all sites.
const SITE: &str = r#"#!/bin/sh
# Absolute, so that it matches no node of another test.
cluster=$(cd "$(dirname "$0")/.." && pwd)/cluster
config=$cluster/nodes/$2/node.toml
# In brackets, so that it does not find itself.
process() { grep -lsz -- "$cluster/[n]odes/$2/node.toml" /proc/[0-9]*/cmdline | cut -d/ -f3 | grep . ; }
case $1 in
start) setsid banyand --config "$config" </dev/null >>"$cluster/nodes/$2/banyand.log" 2>&1 & ;;
stop) kill $(process "$@") && while process "$@" >/dev/null; do sleep 0.1; done ;;
# A dying process loses its command line before it closes its ports.
kill) id=$(process "$@") && kill -KILL $id && while ls -l /proc/$id/task/*/fd 2>/dev/null | grep -q socket; do sleep 0.1; done ;;
freeze) kill -STOP $(process "$@") ;;
runs) process "$@" >/dev/null ;;
esac
"#;

/// The same cluster once more, as if each node stood at its site: its directory has a topology and keys, and knows of no process.
fn nodes_on_other_machines_are_reached_by_commands(desk: &Desk) {
    let (here, there) = (desk.folder.join("cluster"), desk.folder.join("sites"));
    std::fs::create_dir(&there).unwrap();
    // Nobody holds the keys of two officers of the centre.
    desk.types("cp -a cluster/pki sites && rm sites/pki/clients/reviewer@*")
        .ends_with(0);
    let program = there.join("site");
    std::fs::write(&program, SITE).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    let commands: String = ["start", "stop", "kill", "runs"]
        .map(|command| format!("{command} = [{program:?}, {command:?}, \"{{node}}\"]\n"))
        .concat();
    let topology = std::fs::read_to_string(here.join("topology.toml")).unwrap();
    let (sites, nodes) = topology.split_once("\n[[nodes]]").unwrap();
    let sites = sites.replace("\n[[sites]]", "\n[[sites]]\ncommands = COMMANDS");
    let inline = format!("{{ {} }}", commands.trim_end().replace('\n', ", "));
    let topology = format!("{}\n[[nodes]]{nodes}", sites.replace("COMMANDS", &inline));
    std::fs::write(there.join("topology.toml"), &topology).unwrap();

    // The four commands of release 0.4 are enough for every other scenario.
    desk.types("banyan drill plan site-down --site da-nang --dir sites")
        .ends_with(0);
    let drill = format!(
        "banyan drill run site-silent --site da-nang --down {DOWN} --clients 1 --dir sites"
    );
    let refused = desk.types(&drill).ends_with(2).err;
    assert!(refused.contains("add `freeze`"), "{refused}");
    let freeze = format!("freeze = [{program:?}, \"freeze\", \"{{node}}\"], runs = ");
    std::fs::write(
        there.join("topology.toml"),
        topology.replace("runs = ", &freeze),
    )
    .unwrap();
    let ran = desk.types(&format!("{drill} --json")).ends_with(0);
    let ran = ran.answer("drill run");
    assert_eq!(ran["passed"], true, "{ran}");
    desk.types("banyan cluster status").ends_with(0);
    // `cluster` does not know the process that runs now.
    desk.types(&format!("sites/site kill {LOST}")).ends_with(0);
}

/// Starts a drill that would last, and returns when its node is gone.
async fn begin_and_wait_for_the_loss(desk: &Desk) -> Child {
    let arguments = format!("drill run node-down {LOST} --down 600 --clients 1 --dir cluster");
    let drill = desk
        .at(Command::new(env!("CARGO_BIN_EXE_banyan")))
        .args(arguments.split(' '))
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()
        .unwrap();
    let directory = desk.folder.join("cluster");
    wait_for::condition("the loss", WITHIN, async || {
        let running = LocalCluster::attach(Path::new(&directory))
            .unwrap()
            .running();
        if running.iter().any(|node| node == LOST) {
            Err(format!("{LOST} runs"))
        } else {
            Ok(())
        }
    })
    .await
    .unwrap();
    drill
}

/// Stops what runs when the test ends, also by a panic.
struct Up<'a>(&'a Desk);

impl Drop for Up<'_> {
    fn drop(&mut self) {
        self.0.types("banyan cluster down --dir cluster");
    }
}
