//! A desk where commands are typed, and answers that are held against their schemas.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use banyan_drill::cluster::{LocalCluster, Options, PortPolicy, wait_for};
use serde_json::Value;

use crate::schema::Schema;

/// No command of a test takes longer, whatever else the machine does.
const COMMAND_SECONDS: &str = "420";

/// Where commands are typed: a directory, and the contexts of the cluster.
pub(crate) struct Desk {
    pub(crate) folder: PathBuf,
    pub(crate) contexts: PathBuf,
}

/// The nodes of `live.toml` that a test starts. Each takes CPU time to start and while it is idle.
#[derive(Clone, Copy)]
pub(crate) enum Nodes {
    /// Three voters and a province.
    All,
    TwoVotersAndProvince,
    /// The fewest that store images.
    TwoVoters,
    VoterAndProvince,
    /// One voter, a learner that stores images, and a province.
    VoterAndLearners,
    /// The same without the province.
    VoterAndRecovery,
}

impl Nodes {
    fn topology(self) -> String {
        let all = include_str!("live.toml");
        let omitted: &[&str] = match self {
            Self::All => return all.to_owned(),
            Self::VoterAndLearners => return include_str!("small.toml").to_owned(),
            Self::VoterAndRecovery => {
                let lines = include_str!("small.toml").split_inclusive('\n');
                return lines.filter(|it| !it.contains("nghe-an")).collect();
            }
            Self::TwoVotersAndProvince => &["da-nang"],
            Self::TwoVoters => &["da-nang", "nghe-an"],
            Self::VoterAndProvince => &["da-nang", "recovery"],
        };
        let is_kept = |table: &&str| !omitted.iter().any(|site| table.contains(site));
        let kept = Vec::from_iter(all.split("\n\n").filter(is_kept)).join("\n\n");
        kept.replace("goal = \"site\"", "goal = \"none\"")
    }

    /// A cluster and a desk beside it. The folder is kept where a test fails: the nodes' logs are in it.
    pub(crate) async fn start(self) -> (LocalCluster, Desk) {
        self.start_with(|_| {}).await
    }

    /// The same, with a chance to edit the prepared files before the first start.
    pub(crate) async fn start_with(self, edit: impl FnOnce(&LocalCluster)) -> (LocalCluster, Desk) {
        let (prepared, options, desk) = self.prepare();
        edit(&prepared);
        drop(prepared);
        (LocalCluster::start(options).await.unwrap(), desk)
    }

    /// The same cluster before its first start, with the options that start it.
    pub(crate) fn prepare(self) -> (LocalCluster, Options, Desk) {
        let folder = tempfile::tempdir().unwrap().keep();
        let topology = folder.join("live.toml");
        std::fs::write(&topology, self.topology()).unwrap();
        let options = Options {
            ports: PortPolicy::Free,
            ..Options::new(topology, folder.join("cluster"))
        };
        let cluster = LocalCluster::prepare(&options).unwrap();
        let contexts = cluster.layout().contexts();
        (cluster, options, Desk { folder, contexts })
    }
}

pub(crate) async fn cluster() -> (LocalCluster, Desk) {
    Nodes::All.start().await
}

pub(crate) async fn cluster_with(edit: impl FnOnce(&LocalCluster)) -> (LocalCluster, Desk) {
    Nodes::All.start_with(edit).await
}

pub(crate) fn prepared() -> (LocalCluster, Options, Desk) {
    Nodes::All.prepare()
}

/// Waits for a condition whose probe runs a program, which is too costly to repeat at once.
pub(crate) async fn eventually<T>(what: &str, mut probe: impl FnMut() -> Result<T, String>) -> T {
    let paced = async || {
        let found = probe();
        if found.is_err() {
            tokio::time::sleep(Duration::from_millis(400)).await;
        }
        found
    };
    let within = Duration::from_secs(120);
    wait_for::condition(what, within, paced).await.unwrap()
}

impl Desk {
    /// A program as it runs here.
    pub(crate) fn at(&self, mut program: Command) -> Command {
        let programs = Path::new(env!("CARGO_BIN_EXE_banyan")).parent().unwrap();
        program
            .current_dir(&self.folder)
            .env_clear()
            .env("PATH", format!("{}:/usr/bin:/bin", programs.display()))
            .env("HOME", &self.folder)
            .env("BANYAN_CONTEXTS", &self.contexts);
        program
    }

    /// Types a line into a shell and waits for its end.
    pub(crate) fn types(&self, line: &str) -> Said {
        let mut shell = self.at(Command::new("timeout"));
        let shell = shell.args([COMMAND_SECONDS, "sh", "-c", line]);
        let ended = shell.stdin(Stdio::null()).output().unwrap();
        Said {
            line: line.to_owned(),
            code: ended.status.code(),
            out: String::from_utf8(ended.stdout).unwrap(),
            err: String::from_utf8(ended.stderr).unwrap(),
        }
    }

    /// Begins an import of `forms.csv`, and waits for the first rows. Whoever asked interrupts it.
    pub(crate) async fn begins(&self, import: &str) -> Child {
        let mut shell = self.at(Command::new("sh"));
        let shell = shell.args(["-c", &format!("exec {import}")]);
        let (nothing, output) = (Stdio::null(), Stdio::null());
        let shell = shell.stdin(nothing).stdout(output).stderr(Stdio::null());
        let running = shell.spawn().unwrap();
        let progress = self.folder.join("forms.csv.progress.json");
        let begun = wait_for::condition("the first rows", Duration::from_secs(60), async || {
            let text = std::fs::read_to_string(&progress).map_err(|error| error.to_string())?;
            let saved: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
            let rows = saved["rows"].as_u64().filter(|rows| *rows > 0);
            rows.map(drop).ok_or_else(|| "no row is settled".to_owned())
        });
        begun.await.unwrap();
        running
    }

    pub(crate) fn status(&self) -> Value {
        let status = self.types("banyan cluster status --json");
        status.ends_with(0).answer("cluster status")
    }

    pub(crate) fn leader(&self) -> String {
        self.status()["leader"].as_str().unwrap().to_owned()
    }

    /// Persons in the registry, as the node says that has the most of them: a learner may be behind.
    pub(crate) fn persons(&self) -> u64 {
        let status = self.status();
        let nodes = status["nodes"].as_array().unwrap().iter();
        nodes
            .filter_map(|node| node["persons"].as_u64())
            .max()
            .unwrap()
    }
}

/// What a line brought forth.
#[derive(Debug)]
pub(crate) struct Said {
    line: String,
    pub(crate) code: Option<i32>,
    pub(crate) out: String,
    pub(crate) err: String,
}

impl Said {
    pub(crate) fn ends_with(self, code: i32) -> Self {
        let Self { line, out, err, .. } = &self;
        assert_eq!(self.code, Some(code), "{line}\n{out}{err}");
        self
    }

    /// One JSON document, with the members that `banyan schema` gives this command, and no others.
    pub(crate) fn answer(&self, command: &str) -> Value {
        let answer: Value = serde_json::from_str(&self.out).unwrap();
        let faults = Schema::of(command).faults(&answer);
        assert!(faults.is_empty(), "{faults:?}: {self:#?}");
        answer
    }

    /// The failure in the one JSON document.
    pub(crate) fn failure(&self) -> Value {
        let failure = self.answer("error")["error"].clone();
        assert_eq!(
            failure["exit"].as_i64(),
            self.code.map(i64::from),
            "{self:#?}"
        );
        failure
    }

    /// The command to type next, from a refusal for people with this code and with a page that there is.
    pub(crate) fn next_after(&self, code: &str) -> &str {
        assert!(self.err.starts_with(code), "{self:#?}");
        let behind = |word: &str| {
            let found = self.err.lines().find_map(|line| line.strip_prefix(word));
            found.unwrap_or_else(|| panic!("no `{word}` in {self:#?}"))
        };
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let page = format!("docs/errors/{}.md", behind("help: banyan explain "));
        assert!(root.join(page).is_file(), "{self:#?}");
        behind("next: ")
    }
}
