//! Creates, rotates and revokes the key that signs issued documents.

use std::path::Path;

use banyan_document::{KEY_FILE, KEY_SET_FILE, KeySet, SigningKey};
use time::OffsetDateTime;

use crate::certificate::damaged;
use crate::{PkiError, files, node_directory};

/// The document keys after a change.
#[derive(Debug)]
pub struct DocumentKeys {
    /// The id of the key that signs.
    pub current: String,
    pub is_new: bool,
    pub set: KeySet,
    /// Ids to revoke that the set does not have. If there are any, nothing was changed.
    pub unknown: Vec<String>,
}

pub(crate) fn update(
    directory: &Path,
    rotate: bool,
    revoke: &[String],
    dry_run: bool,
) -> Result<DocumentKeys, PkiError> {
    let nodes = Some(directory.join("nodes")).filter(|it| it.exists());
    let nodes = nodes.map_or(Ok(Vec::new()), |it| files::list(&it))?;
    let [key_path, set_path] = [KEY_FILE, KEY_SET_FILE].map(|it| directory.join(it));
    let (mut pem, json) = (
        files::read_optional(&key_path)?,
        files::read_optional(&set_path)?,
    );
    let mut set = match (pem.is_empty(), json.is_empty()) {
        (true, true) => KeySet::default(),
        // A new set would invalidate every document issued so far.
        (false, true) => return Err(damaged(&set_path)("it is missing; copy it from a node")),
        _ => KeySet::parse(&json).map_err(damaged(&set_path))?,
    };
    let now = OffsetDateTime::now_utc().unix_timestamp();
    let unknown: Vec<_> = revoke
        .iter()
        .filter(|id| !set.revoke(id, now))
        .cloned()
        .collect();
    let is_new = rotate || !SigningKey::parse(&pem).is_ok_and(|key| set.trusts(&key));
    if is_new {
        pem = SigningKey::generate().map_err(damaged(&key_path))?;
    }
    let key = SigningKey::parse(&pem).map_err(damaged(&key_path))?;
    if is_new {
        set.add(&key);
    }
    if !dry_run && unknown.is_empty() {
        files::replace(
            directory,
            &[(KEY_SET_FILE, &set.to_json()), (KEY_FILE, &pem)],
        )?;
        let folders = nodes.iter().map(|node| node_directory(directory, node));
        for folder in folders.filter(|it| it.join("peer.pem").exists()) {
            copy(directory, &folder)?;
        }
    }
    Ok(DocumentKeys {
        current: key.id(),
        is_new,
        set,
        unknown,
    })
}

/// Marks the keys of a new directory as those of a local cluster.
pub(crate) fn mark_as_specimen(directory: &Path) -> Result<(), PkiError> {
    let mut set = update(directory, false, &[], true)?.set;
    set.mark_as_specimen();
    files::replace(directory, &[(KEY_SET_FILE, &set.to_json())])?;
    update(directory, false, &[], false).map(drop)
}

/// Copies the key set and then the key, if there is one, into a node's folder.
pub(crate) fn copy(directory: &Path, folder: &Path) -> Result<(), PkiError> {
    for name in [KEY_SET_FILE, KEY_FILE] {
        let text = files::read_optional(&directory.join(name))?;
        if !text.is_empty() {
            files::replace(folder, &[(name, &text)])?;
        }
    }
    Ok(())
}
