//! File and directory helpers of the stores.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::{fs, io};

use banyan_encrypted_fs::{File, lock_names};
use banyan_io::durable;

/// Durably creates a directory and its missing ancestors.
pub(crate) fn create_directory(directory: &Path) -> io::Result<()> {
    durable::create_directory(directory, 0o777)
}

/// Closes a directory, and so all that is in it, to everybody but its owner.
pub(crate) fn make_private(directory: &Path) -> io::Result<()> {
    let mode = fs::metadata(directory)?.permissions().mode();
    let private = mode & !0o077;
    // Only the owner may do this, and a container's volume can belong to another user.
    if private != mode
        && let Err(error) = fs::set_permissions(directory, fs::Permissions::from_mode(private))
    {
        tracing::warn!(%error, "cannot close the data directory to other users");
    }
    Ok(())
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

/// BLAKE3 of a file's content. `pace` is told the size of each piece.
pub(crate) fn hash(
    file: &File,
    pace: impl FnMut(usize) -> io::Result<()>,
) -> io::Result<blake3::Hash> {
    hash_rest(&mut blake3::Hasher::new(), file, pace)
}

/// Like [`hash`], with a `hasher` that has the start of the file already.
pub(crate) fn hash_rest(
    hasher: &mut blake3::Hasher,
    file: &File,
    mut pace: impl FnMut(usize) -> io::Result<()>,
) -> io::Result<blake3::Hash> {
    let mut buffer = vec![0; 128 << 10];
    while let count @ 1.. = file.read_at(&mut buffer, hasher.count())? {
        hasher.update(&buffer[..count]);
        pace(count)?;
    }
    Ok(hasher.finalize())
}

/// Renames a store's file or directory.
pub(crate) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    let _names = lock_names();
    fs::rename(from, to)
}

/// Links to a store's file.
pub(crate) fn hard_link(from: &Path, to: &Path) -> io::Result<()> {
    let _names = lock_names();
    fs::hard_link(from, to)
}

/// Removes a directory with all that is in it; that it is not there is no error.
pub(crate) fn remove_directory(directory: &Path) -> io::Result<()> {
    let _names = lock_names();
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
