//! Reads and writes the files of a PKI directory with the right permissions.

use std::fs;
use std::io::{self, Write as _};
use std::os::unix::fs::{
    DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _, lchown,
};
use std::path::Path;

use banyan_io::durable;
use rcgen::KeyPair;

use crate::{DIRECTORY_MODE, PkiError};

pub(crate) fn refuse_if_used(directory: &Path) -> Result<(), PkiError> {
    match fs::read_dir(directory) {
        Ok(mut entries) => match entries.next() {
            None => Ok(()),
            Some(_) => Err(PkiError::NotEmpty {
                path: directory.to_owned(),
            }),
        },
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(source) => Err(PkiError::Write {
            path: directory.to_owned(),
            source,
        }),
    }
}

/// Makes a directory that only its owner may enter; one that is there already is made so.
pub(crate) fn make_directory(path: &Path) -> Result<(), PkiError> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(DIRECTORY_MODE)
        .create(path)
        .and_then(|()| fs::set_permissions(path, fs::Permissions::from_mode(DIRECTORY_MODE)))
        .map_err(|source| PkiError::Write {
            path: path.to_owned(),
            source,
        })
}

pub(crate) fn write_pair(
    folder: &Path,
    name: &str,
    pem: &str,
    key: &KeyPair,
) -> Result<(), PkiError> {
    write_file(&folder.join(format!("{name}.pem")), pem.as_bytes(), 0o644)?;
    write_file(
        &folder.join(format!("{name}.key")),
        key.serialize_pem().as_bytes(),
        0o600,
    )
}

/// Writes a file that must not exist yet, with its final permissions from the first byte.
pub(crate) fn write_file(path: &Path, bytes: &[u8], mode: u32) -> Result<(), PkiError> {
    fs::OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(mode)
        .open(path)
        .and_then(|mut file| file.write_all(bytes))
        .map_err(|source| PkiError::Write {
            path: path.to_owned(),
            source,
        })
}

pub(crate) fn unreadable(path: &Path) -> impl Fn(io::Error) -> PkiError {
    move |source| PkiError::Read {
        path: path.to_owned(),
        source,
    }
}

/// A missing file reads as empty.
pub(crate) fn read_optional(path: &Path) -> Result<String, PkiError> {
    match fs::read_to_string(path) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        result => result.map_err(unreadable(path)),
    }
}

/// The names in a directory, sorted.
pub(crate) fn list(directory: &Path) -> Result<Vec<String>, PkiError> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory).map_err(unreadable(directory))? {
        names.extend(
            entry
                .map_err(unreadable(directory))?
                .file_name()
                .into_string(),
        );
    }
    names.sort();
    Ok(names)
}

/// Replaces files of one directory durably. All are written before the first is renamed, so a
/// full disk cannot separate a certificate from its key.
pub(crate) fn replace(directory: &Path, files: &[(&str, &str)]) -> Result<(), PkiError> {
    let staged = |name| directory.join(format!("{name}.new"));
    let commit = || {
        let owner = directory.metadata()?;
        for (name, text) in files {
            let mode = if name.ends_with(".key") { 0o600 } else { 0o644 };
            durable::stage(&staged(name), mode, &[text.as_bytes()])?;
            // Only root can do this, and only root needs to: a node must read what it writes.
            if lchown(staged(name), Some(owner.uid()), Some(owner.gid())).is_ok() {
                durable::sync(&staged(name))?;
            }
        }
        // No sync comes between the renames, so that a node rarely sees half of a pair.
        for (name, _) in files {
            fs::rename(staged(name), directory.join(name))?;
        }
        durable::sync(directory)
    };
    commit().map_err(|source| PkiError::Write {
        path: directory.to_owned(),
        source,
    })
}
