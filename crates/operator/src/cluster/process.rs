//! One `banyand` process: started, recognised again, signalled by its process id, reaped.

use std::ffi::OsString;
use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde::{Deserialize, Serialize};

use super::ClusterError;
use super::remote::RemoteProcess;

/// Whether the nodes outlive the program that started them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lifetime {
    /// They end with it, however it ends: for tests and drills.
    WithStarter,
    /// They stay: for `cluster up`.
    Detached,
}

/// A process that can be told from a later one with the same number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct ProcessMark {
    pub(super) pid: i32,
    /// Field 22 of `/proc/<pid>/stat`: clock ticks between boot and the process's start.
    pub(super) started_ticks: u64,
}

impl ProcessMark {
    /// The mark of a process that runs now.
    fn of(pid: i32) -> io::Result<ProcessMark> {
        let (_, started_ticks) = stat(pid)?;
        Ok(ProcessMark { pid, started_ticks })
    }

    /// Whether this very process still runs. One that ended and was not reaped does not run.
    pub(super) fn runs(self) -> bool {
        stat(self.pid).is_ok_and(|(runs, ticks)| runs && ticks == self.started_ticks)
    }

    /// Sends a signal, unless the process is gone: then `false`.
    pub(super) fn signal(self, signal: Signal) -> io::Result<bool> {
        if !self.runs() {
            return Ok(false);
        }
        match kill(Pid::from_raw(self.pid), signal) {
            Ok(()) => Ok(true),
            Err(nix::errno::Errno::ESRCH) => Ok(false),
            Err(errno) => Err(errno.into()),
        }
    }
}

/// Returns whether a process runs, and its start time.
fn stat(pid: i32) -> io::Result<(bool, u64)> {
    parse_stat(&fs::read_to_string(format!("/proc/{pid}/stat"))?)
        .ok_or_else(|| io::Error::new(io::ErrorKind::InvalidData, "unexpected /proc/<pid>/stat"))
}

/// The command's name may hold anything, so fields are counted from its closing bracket.
fn parse_stat(text: &str) -> Option<(bool, u64)> {
    let fields = Vec::from_iter(text.rsplit_once(')')?.1.split_whitespace());
    let number = |at: usize| fields.get(at)?.parse::<u64>().ok();
    // The state is the main thread's. Ports and locks stay in use until the last thread has ended.
    let runs = !matches!(*fields.first()?, "Z" | "X") || number(17)? > 1;
    Some((runs, number(19)?))
}

/// A node's process.
#[derive(Debug)]
pub(super) enum NodeProcess {
    /// Ours to reap.
    Child(ProcessMark, Child),
    /// Found again through its mark.
    Found(ProcessMark),
    /// On another machine.
    Remote(RemoteProcess),
}

impl NodeProcess {
    /// What it is known by on this machine.
    pub(super) fn mark(&self) -> Option<ProcessMark> {
        match self {
            NodeProcess::Child(mark, _) | NodeProcess::Found(mark) => Some(*mark),
            NodeProcess::Remote(_) => None,
        }
    }

    /// Whether it still runs; reaps it if it is ours and has ended.
    pub(super) fn runs(&mut self) -> bool {
        match self {
            NodeProcess::Child(_, child) => matches!(child.try_wait(), Ok(None)),
            NodeProcess::Found(mark) => mark.runs(),
            NodeProcess::Remote(process) => process.runs(),
        }
    }

    /// How it ended, if it is ours and has ended.
    pub(super) fn exit_status(&mut self) -> Option<ExitStatus> {
        match self {
            NodeProcess::Child(_, child) => child.try_wait().ok()?,
            NodeProcess::Found(_) | NodeProcess::Remote(_) => None,
        }
    }

    /// As [`ProcessMark::signal`].
    pub(super) fn signal(&self, signal: Signal) -> io::Result<bool> {
        match self {
            NodeProcess::Child(mark, _) | NodeProcess::Found(mark) => mark.signal(signal),
            NodeProcess::Remote(process) => process.signal(signal),
        }
    }

    /// Waits until it has ended; `false`: it still runs at the deadline.
    pub(super) async fn ended_within(&mut self, deadline: Duration) -> bool {
        let end = Instant::now() + deadline;
        while self.runs() {
            if Instant::now() >= end {
                return false;
            }
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        true
    }

    /// Ends it at once and reaps it; for destructors, which cannot wait without blocking.
    pub(super) fn end_now(&mut self) {
        #[expect(
            clippy::let_underscore_must_use,
            reason = "a destructor cannot report, and a local kill fails only for another user's process"
        )]
        let _ = self.signal(Signal::SIGKILL);
        match self {
            NodeProcess::Child(_, child) => drop(child.wait()),
            NodeProcess::Found(mark) => {
                let end = Instant::now() + Duration::from_secs(10);
                while mark.runs() && Instant::now() < end {
                    std::thread::sleep(Duration::from_millis(5));
                }
            }
            NodeProcess::Remote(_) => {}
        }
    }
}

/// What to start.
#[derive(Debug, Clone)]
pub(super) struct Launch {
    pub(super) banyand: PathBuf,
    /// A program with its arguments that becomes `banyand`; empty: none.
    pub(super) wrapper: Vec<OsString>,
    pub(super) config: PathBuf,
    pub(super) log: PathBuf,
    pub(super) lifetime: Lifetime,
    /// Whether the node may form its data directory.
    pub(super) first_start: bool,
}

impl Launch {
    fn command(&self) -> io::Result<Command> {
        let log = OpenOptions::new()
            .create(true)
            .append(true)
            .open(&self.log)?;
        let mut command = match self.lifetime {
            // `setpriv` (util-linux) sets the parent-death signal and becomes the node: the same process id.
            Lifetime::WithStarter if Path::new(SETPRIV).exists() => {
                let mut command = Command::new(SETPRIV);
                command
                    .args(["--pdeathsig", "KILL", "--"])
                    .args(&self.wrapper)
                    .arg(&self.banyand);
                command
            }
            _ => match self.wrapper.split_first() {
                Some((program, arguments)) => {
                    let mut command = Command::new(program);
                    command.args(arguments).arg(&self.banyand);
                    command
                }
                None => Command::new(&self.banyand),
            },
        };
        command
            .arg("--config")
            .arg(&self.config)
            .args(self.first_start.then_some("--first-start"))
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            // A group of its own: a terminal's Ctrl-C reaches the starter, which then stops the nodes in order.
            .process_group(0);
        Ok(command)
    }
}

const SETPRIV: &str = "/usr/bin/setpriv";

/// Starts processes from one thread that lives as long as it: the parent-death signal comes when the *thread* that
/// started a process ends, and a runtime's threads come and go.
#[derive(Debug, Clone)]
pub(super) struct Starter {
    orders: mpsc::Sender<(Launch, mpsc::SyncSender<io::Result<Child>>)>,
}

impl Starter {
    pub(super) fn new() -> Result<Starter, ClusterError> {
        let (orders, inbox) = mpsc::channel::<(Launch, mpsc::SyncSender<io::Result<Child>>)>();
        std::thread::Builder::new()
            .name("node-starter".to_owned())
            .spawn(move || {
                while let Ok((launch, answer)) = inbox.recv() {
                    let started = launch.command().and_then(|mut command| command.spawn());
                    #[expect(
                        clippy::let_underscore_must_use,
                        reason = "the caller blocks until it has the answer"
                    )]
                    let _ = answer.send(started);
                }
            })
            .map_err(|source| ClusterError::Start {
                node: "the starter".to_owned(),
                source,
            })?;
        Ok(Starter { orders })
    }

    pub(super) fn start(&self, launch: Launch) -> io::Result<NodeProcess> {
        let (answer, started) = mpsc::sync_channel(1);
        let gone = || io::Error::other("the thread that starts nodes is gone");
        self.orders.send((launch, answer)).map_err(|_| gone())?;
        let child = started.recv().map_err(|_| gone())??;
        let pid = i32::try_from(child.id()).map_err(io::Error::other)?;
        Ok(NodeProcess::Child(ProcessMark::of(pid)?, child))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_process_is_recognised_and_a_later_one_is_not() {
        let pid = i32::try_from(std::process::id()).unwrap();
        let mark = ProcessMark::of(pid).unwrap();
        assert!(mark.runs());
        let later = ProcessMark {
            started_ticks: mark.started_ticks + 1,
            ..mark
        };
        assert!(!later.runs());
        // Goes nowhere: this test goes on.
        assert!(!later.signal(Signal::SIGKILL).unwrap());
    }

    #[test]
    fn a_killed_process_runs_until_its_last_thread_has_ended() {
        for (state, threads, runs) in [("S", 9, true), ("Z", 2, true), ("Z", 1, false)] {
            let text = format!("7 (a) b) {state} {}{threads} 0 42 0", "0 ".repeat(16));
            assert_eq!(parse_stat(&text), Some((runs, 42)), "{text}");
        }
    }

    #[test]
    fn started_process_can_be_killed_and_reaped() {
        let folder = tempfile::tempdir().unwrap();
        let script = folder.path().join("banyand");
        fs::write(&script, "#!/bin/sh\nexec sleep 60\n").unwrap();
        fs::set_permissions(&script, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
        let starter = Starter::new().unwrap();
        for lifetime in [Lifetime::WithStarter, Lifetime::Detached] {
            let mut process = starter
                .start(Launch {
                    banyand: script.clone(),
                    wrapper: Vec::new(),
                    config: folder.path().join("node.toml"),
                    log: folder.path().join("log"),
                    lifetime,
                    first_start: false,
                })
                .unwrap();
            assert!(process.runs());
            process.end_now();
            assert!(!process.runs() && !process.mark().unwrap().runs());
        }
    }
}
