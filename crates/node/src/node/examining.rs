//! `banyand verify`: the state of a node that does not run, held against itself.

#![expect(clippy::disallowed_methods, reason = "in the data directory")]

use std::fs;
use std::io;
use std::num::NonZeroUsize;
use std::thread;

use banyan_domain::ViewFault;
use banyan_storage::{Fault, IntegrityReport};

use super::error::StartError;
use super::opening::open_stopped;
use crate::config::NodeConfig;

/// Why a state could not be looked at.
#[derive(Debug, thiserror::Error)]
pub enum ExamineError {
    /// The data directory cannot be opened, for instance because the node runs.
    #[error(transparent)]
    Open(#[from] StartError),
    /// The state cannot be read at all.
    #[error("the state cannot be opened")]
    Store(#[from] Fault),
    /// What an interrupted examination has left cannot be removed.
    #[error("{NOTES} in the data directory cannot be removed")]
    Notes(#[from] io::Error),
    /// A record cannot be read.
    #[error(transparent)]
    Record(#[from] ViewFault),
}

/// What an interrupted examination leaves in the data directory.
const NOTES: &str = "verification.notes";

/// Drops what an interrupted examination has left: the node is about to run, and its state to change.
///
/// # Errors
/// What the file system says; that nothing is there is no error.
pub(super) fn forget(config: &NodeConfig) -> io::Result<()> {
    match fs::remove_file(config.data_dir().join(NOTES)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// Holds the whole state of a node against itself; `told` hears how far it has come. Changes nothing but what every opening does, and goes on where one was interrupted
/// unless `restart`. Blocks.
///
/// # Errors
/// [`ExamineError`].
pub fn verify(
    config: &NodeConfig,
    restart: bool,
    mut told: impl FnMut(&IntegrityReport),
) -> Result<IntegrityReport, ExamineError> {
    let stores = open_stopped(config)?;
    let notes = config.data_dir().join(NOTES);
    if restart {
        forget(config)?;
    }
    let found = stores.state.view().map(|view| {
        let threads = thread::available_parallelism().map_or(1, NonZeroUsize::get);
        let view = view.for_one_pass();
        view.examine_noting(threads, Some(&notes), &mut |found| {
            told(found);
            true
        })
    });
    let closed = stores.closed();
    drop(stores);
    let _ = closed.wait(super::assembly::STORES_CLOSE_MAX);
    Ok(found??)
}
