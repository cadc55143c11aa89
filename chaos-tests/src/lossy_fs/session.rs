//! Mounting and unmounting: a session with the kernel lasts from one loss of power to the next.

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};

use fuser::{BackgroundSession, Config, MountOption};

use super::disk::Disk;
use super::listings::Listings;
use super::stall::Stall;
use super::{Adapter, MountError, SOURCE};

pub(super) fn open_session(
    disk: &Arc<Mutex<Disk>>,
    stall: &Arc<Stall>,
    path: &Path,
) -> Result<BackgroundSession, MountError> {
    let mut config = Config::default();
    config.mount_options = vec![
        MountOption::FSName(SOURCE.to_owned()),
        MountOption::NoDev,
        MountOption::NoSuid,
    ];
    config.n_threads = Some(2);
    fuser::spawn_mount(
        Adapter {
            disk: Arc::clone(disk),
            stall: Arc::clone(stall),
            listings: Listings::default(),
        },
        path,
        &config,
    )
    .map_err(|source| MountError::Refused {
        path: path.to_owned(),
        source,
    })
}

/// Unmounts, and waits for the threads that served.
pub(super) fn close_session(session: BackgroundSession) -> io::Result<()> {
    match session.umount_and_join() {
        // A thread that is just taking a request reads this instead of `ENODEV` (Linux, `fuse_dev_do_read`). All have ended by now.
        Err(error) if error.kind() == io::ErrorKind::ConnectionAborted => Ok(()),
        ended => ended,
    }
}
