//! The biometric matching service of a local cluster. It runs until it is stopped.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_pki::{ABIS, Directory, VALID_DAYS};
use nix::sys::signal::Signal;

use super::process::{Launch, NodeProcess, ProcessMark};
use super::{ClusterError, Lifetime, LocalCluster, files, free_port, wait_for};

const HOST: &str = "127.0.0.1";
const CONFIG: &str = "abis.toml";
const PROCESS: &str = "process.json";

impl LocalCluster {
    /// Configures `banyan-abis` for the voters, unless that has been done.
    ///
    /// # Errors
    /// Nodes are running, the program is missing, or a file cannot be written.
    pub fn add_abis(&mut self) -> Result<(), ClusterError> {
        if self.abis_file(CONFIG).exists() {
            return Ok(());
        }
        if let running @ 1.. = self.running().len() {
            return Err(ClusterError::Running {
                path: self.layout.directory.clone(),
                running,
            });
        }
        self.abis_program()?;
        let voters = self
            .topology
            .voters()
            .map(|node| self.layout.node_config(node.name()));
        let voters: Vec<_> = Result::from_iter(
            voters.map(|path| fs::read_to_string(&path).map(|text| (path, text))),
        )
        .map_err(cannot_start)?;
        if voters
            .iter()
            .any(|(_, text)| text.contains("[abis]") || !text.contains("[images]"))
        {
            return Err(cannot_start(io::Error::other(
                "every voter needs an [images] section and no [abis] section",
            )));
        }
        Directory::open(&self.layout.pki(), false)?.issue_abis(HOST, &self.topology, VALID_DAYS)?;
        fs::create_dir_all(self.abis_file("")).map_err(cannot_start)?;
        files::write_key(self.abis_file("abis.key"), &files::new_key())?;
        let address = || {
            free_port(HOST)
                .and_then(|it| it.local_addr())
                .map_err(cannot_start)
        };
        let (listen, monitor, cluster) = (address()?, address()?, self.topology.cluster());
        for (path, text) in voters {
            files::write(
                &path,
                &format!("{text}\n[abis]\nurl = \"https://{listen}\"\n"),
            )?;
        }
        let config = format!(
            "cluster = \"{cluster}\"\nlisten = \"{listen}\"\nmonitor_listen = \"{monitor}\"\n\
             data_dir = \"data\"\nkey_file = \"abis.key\"\ntls_dir = \"../pki/nodes/{ABIS}\"\n"
        );
        files::write(&self.abis_file(CONFIG), &config)
    }

    /// Whether `banyan-abis` is running, or `None` if the cluster has none.
    pub fn abis_runs(&self) -> Option<bool> {
        self.abis_file(CONFIG)
            .exists()
            .then(|| self.abis_process().is_some_and(ProcessMark::runs))
    }

    /// Starts `banyan-abis` if it is configured and not running, and waits until it serves.
    ///
    /// # Errors
    /// The program is missing, exits or is not serving in time.
    pub async fn start_abis(&self, within: Duration) -> Result<(), ClusterError> {
        if self.abis_runs() != Some(false) {
            return Ok(());
        }
        let log = self.abis_file("abis.log");
        let starts =
            |log: &Path| fs::read_to_string(log).map_or(0, |it| it.matches("serving OSIA").count());
        let earlier = starts(&log);
        let launch = Launch {
            banyand: self.abis_program()?,
            wrapper: Vec::new(),
            config: self.abis_file(CONFIG),
            log: log.clone(),
            lifetime: Lifetime::Detached,
            first_start: false,
        };
        let mut process = self.starter.start(launch).map_err(cannot_start)?;
        files::write(
            &self.abis_file(PROCESS),
            &serde_json::json!(process.mark()).to_string(),
        )?;
        wait_for::condition("the start of banyan-abis", within, async || {
            (!process.runs() || starts(&log) > earlier)
                .then_some(())
                .ok_or_else(|| "it is still loading".to_owned())
        })
        .await?;
        match process.exit_status() {
            Some(status) => Err(ClusterError::Ended {
                node: ABIS.into(),
                how: status.to_string(),
                tail: files::tail(&log),
                log,
            }),
            None => Ok(()),
        }
    }

    /// Stops `banyan-abis` if it is running. Returns whether it had to be killed after `grace`.
    pub async fn stop_abis(&self, grace: Duration) -> bool {
        let Some(mut process) = self.abis_process().map(NodeProcess::Found) else {
            return false;
        };
        let stopped = process.signal(Signal::SIGTERM).is_ok() && process.ended_within(grace).await;
        process.end_now();
        !stopped
    }

    fn abis_process(&self) -> Option<ProcessMark> {
        serde_json::from_slice(&fs::read(self.abis_file(PROCESS)).ok()?).ok()
    }

    fn abis_program(&self) -> Result<PathBuf, ClusterError> {
        let path = self.banyand.with_file_name("banyan-abis");
        if path.is_file() {
            return Ok(path);
        }
        let cause = format!("{} is missing: build it with `make abis`", path.display());
        Err(cannot_start(io::Error::other(cause)))
    }

    fn abis_file(&self, name: &str) -> PathBuf {
        self.layout.directory.join(ABIS).join(name)
    }
}

fn cannot_start(source: io::Error) -> ClusterError {
    ClusterError::Start {
        node: ABIS.into(),
        source,
    }
}
