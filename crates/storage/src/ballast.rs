//! A file that holds some disk space, so that a node can still start and pause on a full disk.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

use banyan_io::durable;
use nix::fcntl::{FallocateFlags, fallocate};

pub(crate) const FILE: &str = "reserve";

/// The ballast of a data directory.
#[derive(Clone, Debug)]
pub struct Ballast(PathBuf);

impl Ballast {
    /// The ballast in `directory`, which may not exist yet.
    #[must_use]
    pub fn of(directory: &Path) -> Self {
        Self(directory.join(FILE))
    }

    /// Allocates the file unless it exists. Blocks.
    ///
    /// # Errors
    /// The disk is full, or the file system cannot allocate space in advance.
    pub fn keep(&self, bytes: u64) -> io::Result<()> {
        if self.0.exists() {
            return Ok(());
        }
        // The length stays 0, so that a copy of the directory does not take the space again.
        let (mode, bytes) = (FallocateFlags::FALLOC_FL_KEEP_SIZE, bytes.cast_signed());
        Ok(fallocate(File::create(&self.0)?, mode, 0, bytes)?)
    }

    /// Gives the space back. Blocks.
    ///
    /// # Errors
    /// The file cannot be removed.
    pub fn release(&self) -> io::Result<()> {
        durable::remove(&self.0)
    }
}
