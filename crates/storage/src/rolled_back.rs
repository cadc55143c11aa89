//! The marker in a data directory that turned out to be an older copy.
//!
//! Only the leader at the time knows what the node had acknowledged. The marker keeps the node
//! from voting after that leader is gone.

use std::io;
use std::path::Path;

use banyan_io::durable;

const FILE: &str = "rolled-back.txt";

pub(crate) fn is(directory: &Path) -> io::Result<bool> {
    directory.join(FILE).try_exists()
}

pub(crate) fn mark(directory: &Path) -> io::Result<()> {
    let why = b"This directory lacks log entries that its node had acknowledged.\n";
    durable::replace(&directory.join(FILE), why)
}
