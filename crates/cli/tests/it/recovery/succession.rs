//! The laws of a new history, after restores, quorum recoveries, take-overs and sequences of them.

use std::collections::BTreeSet;

use banyan_drill::cluster::LocalCluster;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use serde_json::Value;

use super::{WITHIN, finish, json, shows};
use crate::backup::{archived, now, shell};
use crate::cards::register;
use crate::desk::{self, Desk};

const ALL: [&str; 4] = ["central-1", "recovery-1", "da-nang-1", "nghe-an-1"];
const LOST: &str = "central-1,recovery-1";

#[derive(Clone, Copy, Debug)]
enum Command {
    Restore,
    Recover,
    TakeOver,
}

#[derive(Clone, Copy, Debug)]
struct Disaster {
    command: Command,
    /// Whether the last writes reach only the disks. A take-over reads none.
    is_unarchived: bool,
    /// Whether the operator asks to go back. A take-over always does.
    goes_back: bool,
}

struct World {
    cluster: LocalCluster,
    desk: Desk,
    members: Vec<String>,
    /// The PINs that the registry must have.
    kept: BTreeSet<String>,
    /// Every PIN and record number that any history has issued.
    issued: BTreeSet<String>,
    /// Every organisation that any history has suspended.
    suspended: Vec<String>,
}

impl World {
    async fn start() -> Self {
        let (cluster, desk) = desk::cluster().await;
        json(&desk, "backup create --to repo", 0);
        Self {
            cluster,
            desk,
            members: ALL.map(String::from).into(),
            kept: BTreeSet::new(),
            issued: BTreeSet::new(),
            suspended: Vec::new(),
        }
    }

    fn centre(&self, line: &str) -> Value {
        json(&self.desk, &format!("--as centre@central {line}"), 0)
    }

    fn birth(&mut self) -> String {
        let pin = register(&self.desk, self.issued.len() as u32);
        let read = self.centre(&format!("person get {pin} --consistency linearizable"));
        for identifier in [pin.clone(), format!("R{}", read["person"]["person_id"])] {
            let is_new = self.issued.insert(identifier.clone());
            assert!(is_new, "{identifier} was issued twice");
        }
        self.kept.insert(pin.clone());
        pin
    }

    async fn stop(&mut self, nodes: &[String]) {
        self.cluster.stop_nodes(nodes, WITHIN).await.unwrap();
    }

    async fn start_members(&mut self) {
        for node in &self.members {
            self.cluster.start_node(node).unwrap();
        }
        shows(&self.desk, "banyan digest && echo agreed", "agreed").await;
    }

    /// Returns the report, and the PINs that the command was asked to discard.
    async fn suffer(&mut self, disaster: Disaster) -> (Value, Vec<String>) {
        let organisation = format!("agency-{}", self.suspended.len());
        let paper = "--office C06 --document 1";
        self.centre(&format!("org add {organisation} --title Agency {paper}"));
        self.birth();
        archived(&self.desk).await;
        let (point, members) = (now(&self.desk), self.members.clone());
        match disaster.command {
            Command::Restore => {}
            Command::Recover => {
                shell(&self.desk, "banyan digest");
                self.stop(&members[2..]).await;
                // The leader may have been among them.
                let leads =
                    "banyan --timeout 2 cluster status | grep -E 'led by (central|recovery)'";
                shows(&self.desk, leads, "led by").await;
            }
            Command::TakeOver => {
                self.stop(&members).await;
                shell(&self.desk, "cp -a cluster/nodes snapshot");
                self.start_members().await;
            }
        }
        if disaster.is_unarchived {
            shell(&self.desk, "mv repo unmounted");
        }
        let late = vec![self.birth(), self.birth()];
        self.centre(&format!("org suspend {organisation} {paper}"));
        self.suspended.push(organisation);
        if !disaster.is_unarchived {
            archived(&self.desk).await;
        }
        self.cluster.kill_all().await.unwrap();
        if disaster.is_unarchived {
            shell(&self.desk, "rm -rf repo && mv unmounted repo");
        }
        let report = self.come_back(disaster, &point).await;
        (report, if disaster.goes_back { late } else { Vec::new() })
    }

    /// Runs the command, and checks that its dry run has announced the same loss.
    async fn come_back(&mut self, disaster: Disaster, point: &str) -> Value {
        let option = |is_on: bool, text: String| if is_on { text } else { String::new() };
        let confirm = "--confirm banyan-typed";
        let (line, dry, real) = match disaster.command {
            Command::Restore => {
                self.members = ALL.map(String::from).into();
                let until = option(disaster.goes_back, format!("--until {point}"));
                let line = format!("banyan backup restore --from repo {until}");
                (line, "--dry-run", confirm)
            }
            Command::Recover => {
                self.members.drain(..2);
                let config = |node| format!("cluster/nodes/{node}/node.toml");
                let disks = format!("--disk {} --disk {}", config(ALL[0]), config(ALL[1]));
                let line = format!(
                    "banyand recover --config {} --lost {LOST} {} {}",
                    config(ALL[2]),
                    option(disaster.is_unarchived, disks),
                    option(disaster.goes_back, "--discard-later".into())
                );
                (line, "", confirm)
            }
            Command::TakeOver => {
                shell(
                    &self.desk,
                    "rm -r cluster/nodes && mv snapshot cluster/nodes",
                );
                self.start_members().await;
                shows(&self.desk, "banyan cluster check", "does not continue").await;
                ("banyan backup create --take-over".into(), "--dry-run", "")
            }
        };
        let [plan, report] = [dry, real].map(|mode| {
            let printed = shell(&self.desk, &format!("{line} {mode} --json"));
            printed.parse::<Value>().unwrap()["state"].take()
        });
        for part in ["discarded", "reserved_pins", "carried_forward"] {
            assert_eq!(plan[part], report[part], "{part}");
        }
        if !matches!(disaster.command, Command::TakeOver) {
            self.start_members().await;
        }
        report
    }

    async fn check_laws(&mut self, report: &Value, discarded: &[String]) {
        let reported = report["discarded"]["RegisterBirth"].as_u64().unwrap_or(0);
        assert_eq!(reported, discarded.len() as u64, "{report}");
        self.kept.retain(|it| !discarded.contains(it));
        self.birth();
        let all = self.centre("person scan --consistency linearizable");
        let pins = all["persons"].as_array().unwrap().iter();
        let pins = BTreeSet::from_iter(pins.map(|it| it["pin"].as_str().unwrap().to_owned()));
        assert_eq!(pins, self.kept, "{report}");

        let directory = self.centre("org list --consistency linearizable");
        let entries = directory["entries"].as_array().unwrap().iter();
        let suspended = entries.filter(|it| it["entry"]["suspended"] == true);
        let suspended = Vec::from_iter(suspended.map(|it| it["entry"]["id"].as_str().unwrap()));
        assert_eq!(suspended, self.suspended, "{report}");

        let digests = json(&self.desk, "digest", 0);
        let nodes = digests["nodes"].as_array().unwrap();
        assert_eq!(nodes.len(), self.members.len(), "{digests}");
        shell(&self.desk, "banyan verify --node nghe-an-1");
        archived(&self.desk).await;
    }
}

async fn run(disasters: impl IntoIterator<Item = Disaster>) {
    let mut world = World::start().await;
    for mut disaster in disasters {
        // A recovery leaves one voter, and cannot be repeated before a restore.
        if matches!(disaster.command, Command::Recover) && world.members.len() < ALL.len() {
            disaster.command = Command::Restore;
        }
        if matches!(disaster.command, Command::TakeOver) {
            (disaster.is_unarchived, disaster.goes_back) = (false, true);
        }
        shell(
            &world.desk,
            &format!("echo '{disaster:?}' >> disasters.txt"),
        );
        let (report, discarded) = world.suffer(disaster).await;
        world.check_laws(&report, &discarded).await;
    }
    finish(world.cluster, world.desk);
}

fn draw(rng: &mut StdRng) -> Disaster {
    Disaster {
        command: [Command::Restore, Command::Recover, Command::TakeOver][rng.random_range(0..3)],
        is_unarchived: rng.random(),
        goes_back: rng.random(),
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_command_keeps_the_laws() {
    let disasters = [
        (Command::Recover, false, false),
        (Command::TakeOver, false, true),
        (Command::Restore, true, true),
    ];
    run(
        disasters.map(|(command, is_unarchived, goes_back)| Disaster {
            command,
            is_unarchived,
            goes_back,
        }),
    )
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "slow"]
async fn seeded_sequences_of_commands_keep_the_laws() {
    for seed in 0..4 {
        let mut rng = StdRng::seed_from_u64(seed);
        run([(); 5].map(|()| draw(&mut rng))).await;
    }
}
