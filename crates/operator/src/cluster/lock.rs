//! A directory's lock, which allows one drill or rollout at a time, and the guard that restores the
//! cluster if a drill dies.
//!
//! A drill takes nodes away, so that its own end must not leave them so. An error or a signal is seen to by the program itself. For its sudden
//! death there is a second process, the guard, that was started before: it reads from a pipe that ends with the first one. What it finds missing
//! then, it starts.

use std::fs::{File, TryLockError};
use std::io::{self, Read};
use std::path::PathBuf;
use std::time::Duration;

use crate::cluster::{ClusterError, Layout, LocalCluster};

/// What a guard is told when there is nothing left to do.
pub const RESTORED: &[u8] = b"restored\n";

/// The right to take nodes of a cluster away. Ends with the process that holds it.
#[derive(Debug)]
pub struct Custody {
    _lock: File,
}

/// Why there is none.
#[derive(Debug, thiserror::Error)]
pub enum CustodyError {
    #[error("a drill is already running on this cluster")]
    Taken,
    #[error("cannot use {path}")]
    File {
        path: PathBuf,
        #[source]
        source: io::Error,
    },
}

impl Custody {
    /// Takes it, if no other drill has it.
    ///
    /// # Errors
    /// [`CustodyError`].
    pub fn take(layout: &Layout) -> Result<Custody, CustodyError> {
        let (lock, path) = open(layout)?;
        match lock.try_lock() {
            Ok(()) => Ok(Custody { _lock: lock }),
            Err(TryLockError::WouldBlock) => Err(CustodyError::Taken),
            Err(TryLockError::Error(source)) => Err(CustodyError::File { path, source }),
        }
    }

    /// Takes it as soon as nobody has it. Blocks the thread.
    ///
    /// # Errors
    /// [`CustodyError::File`].
    pub fn wait(layout: &Layout) -> Result<Custody, CustodyError> {
        let (lock, path) = open(layout)?;
        match lock.lock() {
            Ok(()) => Ok(Custody { _lock: lock }),
            Err(source) => Err(CustodyError::File { path, source }),
        }
    }
}

fn open(layout: &Layout) -> Result<(File, PathBuf), CustodyError> {
    let path = layout.directory.join("drill.lock");
    let opened = File::options()
        .create(true)
        .truncate(false)
        .write(true)
        .open(&path);
    match opened {
        Ok(lock) => Ok((lock, path)),
        Err(source) => Err(CustodyError::File { path, source }),
    }
}

/// What a guard does: waits for the end of the program at the other side of `pipe`, and brings the cluster back to all of its nodes, unless it was
/// told that they are there. Returns the names of those that it started, or `None` if it was told.
/// Blocks the thread while it waits.
///
/// # Errors
/// As [`LocalCluster::restore`].
pub async fn guard(
    mut pipe: impl Read,
    cluster: impl Fn() -> Result<LocalCluster, ClusterError>,
    deadline: Duration,
) -> Result<Option<Vec<String>>, ClusterError> {
    let mut told = Vec::new();
    #[expect(
        clippy::let_underscore_must_use,
        reason = "an error, like the end of the pipe, means that the drill is gone"
    )]
    let _ = pipe.read_to_end(&mut told);
    if told == RESTORED {
        return Ok(None);
    }
    // Found only now: the program has written down what it did until its end. A drill that somebody began meanwhile is waited for.
    let found = cluster()?;
    // If the lock cannot be used, the nodes must still come back.
    let _custody = Custody::wait(found.layout()).ok();
    cluster()?.restore(deadline).await.map(Some)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_one_drill_has_a_cluster() {
        let folder = tempfile::tempdir().unwrap();
        let layout = Layout {
            directory: folder.path().to_owned(),
        };
        let first = Custody::take(&layout).unwrap();
        let second = Custody::take(&layout).unwrap_err();
        assert!(matches!(second, CustodyError::Taken));
        drop(first);
        Custody::take(&layout).unwrap();
    }
}
