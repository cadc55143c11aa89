//! Observes the child processes that read workbooks and images.

use std::fs;
use std::time::Duration;

use banyan_drill::cluster::wait_for;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

/// Shorter than the console's time limit, which would end a child too.
pub(crate) const WITHIN: Duration = Duration::from_secs(45);

/// The state and the parent of a process.
fn stat(pid: i32) -> Option<(String, i32)> {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    let mut fields = stat.rsplit_once(") ")?.1.split(' ');
    Some((fields.next()?.to_owned(), fields.next()?.parse().ok()?))
}

pub(crate) fn children_of(parent: i32) -> Vec<Pid> {
    let entries = fs::read_dir("/proc").unwrap().flatten();
    let pids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    let children = pids.filter(|pid| stat(*pid).is_some_and(|stat| stat.1 == parent));
    children.map(Pid::from_raw).collect()
}

/// Suspends the child, so that its CPU limit cannot end it, and then calls `cause`.
pub(crate) async fn assert_ends_after(child: Pid, cause: impl FnOnce()) {
    kill(child, Signal::SIGSTOP).unwrap();
    cause();
    let ended = wait_for::condition("the child's end", WITHIN, async || {
        match stat(child.as_raw()) {
            Some((state, _)) if state != "Z" => Err(state),
            _ => Ok(()),
        }
    });
    if let Err(error) = ended.await {
        kill(child, Signal::SIGKILL).unwrap();
        panic!("{error}");
    }
}
