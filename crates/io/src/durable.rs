//! File operations whose result survives a power loss once they return.

use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::Path;

use tempfile::NamedTempFile;

/// Replaces a file, so that a reader or a crash finds either the old or the new content. The
/// content is staged as `<name>.new`, so only one writer may replace a file at a time.
///
/// # Errors
/// Any I/O error. The old content remains unless only the final sync failed.
pub fn replace(target: &Path, content: &[u8]) -> io::Result<()> {
    let staged = target.with_added_extension("new");
    stage(&staged, 0o666, &[content])?;
    rename(&staged, target)
}

/// The first half of [`replace`]: writes and syncs a new file with this mode, less the umask.
///
/// # Errors
/// Any I/O error.
pub fn stage(path: &Path, mode: u32, parts: &[&[u8]]) -> io::Result<()> {
    // After a power loss, a leftover may be a second link to the file that it was renamed to.
    remove_if_present(path)?;
    let mut file = File::options()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path)?;
    parts.iter().try_for_each(|part| file.write_all(part))?;
    file.sync_all()
}

/// The second half of [`replace`]: renames a synced file or directory.
///
/// # Errors
/// Any I/O error.
pub fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_parent(to)
}

/// Gives a temporary file its final name, replacing any file of that name. Unlike [`replace`],
/// this allows concurrent writers.
///
/// # Errors
/// Any I/O error.
pub fn publish(file: NamedTempFile, target: &Path) -> io::Result<()> {
    file.as_file().sync_all()?;
    file.persist(target)?;
    sync_parent(target)
}

/// Like [`publish`], but never replaces a file.
///
/// # Errors
/// The target exists, or any other I/O error.
pub fn publish_new(file: NamedTempFile, target: &Path) -> io::Result<()> {
    file.as_file().sync_all()?;
    file.persist_noclobber(target)?;
    sync_parent(target)
}

/// Removes a file if it exists.
///
/// # Errors
/// Any other I/O error.
pub fn remove(path: &Path) -> io::Result<()> {
    // An earlier removal may not have been synced, so a missing file needs the sync too.
    remove_if_present(path)?;
    match sync_parent(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

/// Creates a directory and its missing ancestors with this mode, less the umask.
///
/// # Errors
/// Any I/O error.
pub fn create_directory(path: &Path, mode: u32) -> io::Result<()> {
    let path = std::path::absolute(path)?;
    let missing = path.ancestors().take_while(|it| !it.exists()).count();
    DirBuilder::new().recursive(true).mode(mode).create(&path)?;
    path.ancestors().take(missing).try_for_each(sync_parent)
}

/// Syncs a file's content, or the names in a directory.
///
/// # Errors
/// Any I/O error.
pub fn sync(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn sync_parent(path: &Path) -> io::Result<()> {
    let parent = path.parent().filter(|it| !it.as_os_str().is_empty());
    sync(parent.unwrap_or(Path::new(".")))
}

fn remove_if_present(path: &Path) -> io::Result<()> {
    match fs::remove_file(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        result => result,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leftover_link_to_the_target_is_not_written_through() {
        let folder = tempfile::tempdir().unwrap();
        let [target, staged] = ["a.json", "a.json.new"].map(|name| folder.path().join(name));
        replace(&target, b"old").unwrap();
        fs::hard_link(&target, &staged).unwrap();
        stage(&staged, 0o600, &[b"n", b"ew"]).unwrap();
        assert_eq!(fs::read(&target).unwrap(), b"old");
        rename(&staged, &target).unwrap();
        assert_eq!(fs::read(&target).unwrap(), b"new");
    }

    #[test]
    fn publish_new_keeps_an_existing_file() {
        let folder = tempfile::tempdir().unwrap();
        let target = folder.path().join("a/b/key");
        create_directory(target.parent().unwrap(), 0o700).unwrap();
        replace(&target, b"old").unwrap();
        let file = NamedTempFile::new_in(folder.path()).unwrap();
        let error = publish_new(file, &target).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&target).unwrap(), b"old");
        remove(&target).unwrap();
        remove(&target).unwrap();
        assert!(!target.exists());
    }
}
