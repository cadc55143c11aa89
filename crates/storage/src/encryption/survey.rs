//! Finds the files of a data directory's databases, and how each is encrypted.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::{fs, io};

use banyan_encrypted_fs::{Format, Inode, format_of};

/// Databases that lie directly in the data directory. Each may be a mount point.
pub(super) const STORES: [&str; 4] = ["log", "journal", "access", crate::outbox::STORE];
/// Directories of databases.
pub(super) const GROUPS: [&str; 4] = ["state", "checkpoints", "incoming", crate::repair::SET_ASIDE];
pub(super) const SCRATCH: &str = "converting.tmp";

/// One file with all its links.
pub(super) struct Found {
    pub(super) paths: Vec<PathBuf>,
    pub(super) inode: Inode,
    pub(super) bytes: u64,
    pub(super) format: io::Result<Format>,
}

/// The entries of a directory, which may have vanished.
pub(super) fn list(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let entries =
        fs::read_dir(directory).and_then(|it| it.map(|entry| Ok(entry?.path())).collect());
    Ok(unless_gone(entries)?.unwrap_or_default())
}

pub(super) fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        result => result.map(Some),
    }
}

pub(super) fn name_of(path: &Path) -> &str {
    path.file_name()
        .and_then(|it| it.to_str())
        .unwrap_or_default()
}

fn subdirectories(directory: &Path) -> io::Result<impl Iterator<Item = PathBuf>> {
    Ok(list(directory)?.into_iter().filter(|it| it.is_dir()))
}

/// The databases that a node opens when it starts.
pub(super) fn in_use(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::from(STORES.map(|it| directory.join(it)));
    found.extend(subdirectories(&directory.join(GROUPS[0]))?);
    Ok(found)
}

/// All databases that depend on the directory's key ring, also those that an operator has renamed.
pub(super) fn databases(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for path in list(directory)? {
        if STORES.contains(&name_of(&path)) || path.join("IDENTITY").exists() {
            found.push(path);
        } else if GROUPS.contains(&name_of(&path)) || path.join("CURRENT").exists() {
            found.extend(subdirectories(&path)?);
        }
    }
    Ok(found)
}

/// The files of some databases, except for those in `known`.
pub(super) fn survey(databases: &[PathBuf], known: &BTreeSet<Inode>) -> io::Result<Vec<Found>> {
    let mut found = BTreeMap::<Inode, Found>::new();
    for database in databases {
        for path in list(database)? {
            // Closing LOCK would release RocksDB's lock on it. The others hold no content.
            let name = name_of(&path);
            if name == "LOCK" || name.ends_with(".json") || name.starts_with(SCRATCH) {
                continue;
            }
            let Some(metadata) = unless_gone(fs::metadata(&path))?.filter(fs::Metadata::is_file)
            else {
                continue;
            };
            let inode = (metadata.dev(), metadata.ino());
            if let Some(file) = found.get_mut(&inode) {
                file.paths.push(path);
            } else if !known.contains(&inode)
                && let Some(format) = unless_gone(format_of(&path)).transpose()
            {
                let (paths, bytes) = (vec![path], metadata.len());
                found.insert(
                    inode,
                    Found {
                        paths,
                        inode,
                        bytes,
                        format,
                    },
                );
            }
        }
    }
    Ok(found.into_values().collect())
}
