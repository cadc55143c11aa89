//! The mark in the data directory of a node that was taken out of its cluster for good.
//!
//! A node that was away when that happened knows nothing of it. With others like it, it could elect a leader and go on with a history that the
//! cluster has left: so once it has been told, it is not started again.

use std::io;
use std::path::Path;

use banyan_io::durable;

const FILE: &str = "taken-out.txt";

pub(crate) fn is(directory: &Path) -> io::Result<bool> {
    directory.join(FILE).try_exists()
}

/// Marks the directory, durably. That this fails changes nothing for the running node, which stops in any case, and will be told again.
pub(crate) fn mark(directory: &Path) {
    let why = b"A voter of the cluster said that this node was removed, or that its data predates a restore.\n";
    if let Err(error) = durable::replace(&directory.join(FILE), why) {
        tracing::error!(%error, "cannot record the node's removal in its data directory");
    }
}
