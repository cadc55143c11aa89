//! The files of one card and their storage in a directory.

use std::fmt;
use std::fs::{File, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use banyan_io::durable;

/// The largest file is EF.DG3 with two fingerprints of the maximum size.
const FILE_BYTES_MAX: u64 = 2 * crate::image::BYTES_MAX as u64 + 4_096;

/// Everything the printer needs for one card.
#[derive(Clone)]
pub struct Package {
    pub(crate) files: Vec<(&'static str, Vec<u8>)>,
    pub(crate) digest: [u8; 32],
}

/// Why a package could not be written.
#[derive(Debug, thiserror::Error)]
pub enum WriteError {
    #[error("{0} already exists")]
    Exists(PathBuf),
    #[error("cannot write card package {path}")]
    Io { path: PathBuf, source: io::Error },
}

impl Package {
    /// Returns the SHA-256 of EF.SOD. It differs each time a card is produced.
    pub fn digest(&self) -> [u8; 32] {
        self.digest
    }

    /// Returns the content of a file, such as `qr.txt`.
    pub fn file(&self, name: &str) -> Option<&[u8]> {
        self.files
            .iter()
            .find(|file| file.0 == name)
            .map(|file| file.1.as_slice())
    }

    /// Creates `dir` atomically and durably, with owner-only permissions. Missing parents are
    /// created. A crash can leave a sibling named `.partial-*`, which is safe to delete.
    pub fn write(&self, dir: impl AsRef<Path>) -> Result<(), WriteError> {
        let dir = dir.as_ref();
        if dir.symlink_metadata().is_ok() {
            return Err(WriteError::Exists(dir.into()));
        }
        self.stage_and_rename(dir)
            .map_err(|source| match source.kind() {
                io::ErrorKind::DirectoryNotEmpty => WriteError::Exists(dir.into()),
                _ => WriteError::Io {
                    path: dir.into(),
                    source,
                },
            })
    }

    fn stage_and_rename(&self, dir: &Path) -> io::Result<()> {
        let dir = std::path::absolute(dir)?;
        let parent = dir.parent().ok_or(io::ErrorKind::InvalidInput)?;
        durable::create_directory(parent, 0o700)?;
        let mut staging = tempfile::Builder::new()
            .prefix(".partial-")
            .permissions(Permissions::from_mode(0o700))
            .tempdir_in(parent)?;
        // Writing all files before the first sync lets the file system share journal commits.
        let mut written = Vec::new();
        for (name, bytes) in &self.files {
            let mut file = File::options()
                .write(true)
                .create_new(true)
                .mode(0o600)
                .open(staging.path().join(name))?;
            file.write_all(bytes)?;
            written.push(file);
        }
        written.iter().try_for_each(File::sync_all)?;
        durable::sync(staging.path())?;
        durable::rename(staging.path(), &dir)?;
        staging.disable_cleanup(true);
        Ok(())
    }
}

impl fmt::Debug for Package {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Package").finish_non_exhaustive()
    }
}

pub(crate) fn read_bounded(path: &Path) -> io::Result<Vec<u8>> {
    // Opening a FIFO would block.
    if !path.metadata()?.is_file() {
        return Err(io::Error::other("not a regular file"));
    }
    let mut bytes = Vec::new();
    if File::open(path)?
        .take(FILE_BYTES_MAX + 1)
        .read_to_end(&mut bytes)? as u64
        > FILE_BYTES_MAX
    {
        return Err(io::Error::other(format!(
            "file exceeds {FILE_BYTES_MAX} bytes"
        )));
    }
    Ok(bytes)
}
