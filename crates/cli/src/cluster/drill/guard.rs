//! The process that brings nodes back when the one that runs a drill is killed: this program once more, started by itself.

use std::io::Write as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use banyan_drill::cluster::lock::{self, RESTORED};
use banyan_operator::cluster::LocalCluster;
use clap::Args;

use super::run::RESTORED_WITHIN;
use crate::cluster::cluster_failure;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::output::note;

#[derive(Debug, Args)]
pub(crate) struct Watch {
    /// Directory of the cluster
    #[arg(long, value_name = "DIRECTORY")]
    dir: PathBuf,
    /// The drill lock to release after restoring the cluster
    #[arg(long, value_name = "ID")]
    lock: Option<String>,
}

/// A running guard.
pub(super) struct Guard {
    process: Child,
}

impl Guard {
    /// Starts it. From now on the cluster is brought back when this process ends without [`Guard::dismiss`].
    pub(super) fn start(directory: &Path, lock: Option<&str>) -> Result<Guard, Failure> {
        let started = std::env::current_exe().and_then(|program| {
            Command::new(program)
                .args(["drill", "guard", "--dir"])
                .arg(directory)
                .args(lock.iter().flat_map(|id| ["--lock", id]))
                .stdin(Stdio::piped())
                .stdout(Stdio::null())
                // A group of its own: what ends this process from the terminal does not end the guard.
                .process_group(0)
                .spawn()
        });
        let process = started.map_err(|error| Failure::because(Exit::Fault, &error))?;
        Ok(Guard { process })
    }

    /// Tells it that all nodes are there.
    pub(super) fn dismiss(mut self) {
        if let Some(mut pipe) = self.process.stdin.take() {
            // A guard that is gone has nothing to be told.
            let _ = pipe.write_all(RESTORED);
        }
        let _ = self.process.wait();
    }
}

/// What the guard's process does.
pub(super) async fn watch(arguments: &Watch) -> Result<Exit, Failure> {
    let cluster = || LocalCluster::for_drills(&arguments.dir);
    let started = lock::guard(std::io::stdin(), cluster, RESTORED_WITHIN)
        .await
        .map_err(|error| cluster_failure(&error))?;
    let Some(started) = started else {
        return Ok(Exit::Done);
    };
    if let Some(id) = &arguments.lock {
        let cluster = cluster().map_err(|error| cluster_failure(&error))?;
        super::lease::release_abandoned(&cluster, id).await?;
    }
    if !started.is_empty() {
        note(&format!(
            "the drill process was killed: its guard restarted {}",
            started.join(", ")
        ));
    }
    Ok(Exit::Done)
}
