//! File and directory helpers of the stores.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::Path;

use banyan_io::durable;

/// Durably creates a directory and its missing ancestors.
pub(crate) fn create_directory(directory: &Path) -> io::Result<()> {
    durable::create_directory(directory, 0o777)
}

/// Makes every plain file of `directory`, and its names, durable.
pub(crate) fn sync_all_in(directory: &Path) -> io::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            durable::sync(&entry.path())?;
        }
    }
    durable::sync(directory)
}

/// BLAKE3 of a whole file, read in pieces of 1 MiB.
pub(crate) fn hash_file(file: &Path) -> io::Result<blake3::Hash> {
    let mut source = File::open(file)?;
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0_u8; 1 << 20];
    loop {
        let count = source.read(&mut buffer)?;
        if count == 0 {
            return Ok(hasher.finalize());
        }
        hasher.update(&buffer[..count]);
    }
}

/// Removes a directory with all that is in it; that it is not there is no error.
pub(crate) fn remove_directory(directory: &Path) -> io::Result<()> {
    match fs::remove_dir_all(directory) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error),
        _ => Ok(()),
    }
}

/// True for a name that stays inside the directory it is joined to: what RocksDB gives its files, and no more.
pub(crate) fn is_plain_name(name: &str) -> bool {
    !name.is_empty()
        && name.len() <= 128
        && !name.starts_with('.')
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"._-".contains(&byte))
}

/// Bytes that the disk under a path has left for this program.
pub(crate) fn free(path: &Path) -> io::Result<u64> {
    let disk = nix::sys::statvfs::statvfs(path)?;
    Ok(disk.blocks_available().saturating_mul(disk.fragment_size()))
}
