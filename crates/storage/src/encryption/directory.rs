//! One encrypted data directory: opens its keys, rewrites its files, and drops unused keys.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::{fs, io};

use banyan_encrypted_fs::{FileSystem, Format, HEADER_BYTES, Inode, freeze_names};
use banyan_io::durable;

use super::ring::{FILE, MasterKey, Ring};
use super::survey::{
    Found, GROUPS, SCRATCH, STORES, databases, in_use, list, name_of, survey, unless_gone,
};
use crate::identity;
use crate::repair::note_file_repaired;

/// Files can change while they are copied, and are then left for the next pass.
const PASSES: usize = 20;

pub(super) struct Directory {
    pub(super) path: PathBuf,
    pub(super) files: FileSystem,
    ring: Mutex<Ring>,
    /// Held while the ring is replaced, which can wait for a token.
    changing: Mutex<()>,
}

/// Fails if a store has a file under a key that the ring lacks. RocksDB might call that corruption.
pub(super) fn check_keys(directory: &Path, ring: Option<&Ring>) -> io::Result<Result<(), PathBuf>> {
    for file in survey(&in_use(directory)?, &BTreeSet::new())? {
        if let Ok(Format::Encrypted(id)) = file.format
            && ring.is_none_or(|it| it.keys.iter().all(|key| key.0.id() != id))
        {
            return Ok(Err(file.paths[0].clone()));
        }
    }
    Ok(Ok(()))
}

impl Directory {
    /// Reads the key ring, and checks it against the files. Changes nothing.
    pub(super) fn read(path: &Path, master: &Arc<dyn MasterKey>) -> Result<Option<Ring>, String> {
        let ring = Ring::read(path, master)?;
        // A directory that cannot be listed is reported when its store is opened.
        match (check_keys(path, ring.as_ref()), &ring) {
            (Ok(Err(_)), None) => {
                Err("its files are encrypted, but keyring.json is missing".into())
            }
            (Ok(Err(file)), Some(_)) => Err(format!(
                "keyring.json lacks the key of {}; one of them is from another directory or time",
                file.display()
            )),
            _ => Ok(ring),
        }
    }

    /// Starts a ring if there is none, and wraps it with the current master key.
    pub(super) fn open(
        path: &Path,
        ring: Option<Ring>,
        master: &Arc<dyn MasterKey>,
        is_new: bool,
    ) -> Result<Self, String> {
        let text = |error: io::Error| error.to_string();
        let mut ring = ring.unwrap_or_else(|| Ring {
            keys: Vec::new(),
            allows_plain: !is_new,
            master: Arc::clone(master),
            master_id: String::new(),
            json: Vec::new(),
        });
        if ring.keys.is_empty() {
            // An unusable key must not prevent a rollback.
            master.wrap(&[0; 32])?;
            unless_gone(identity::raise_format(path, identity::FORMAT_ENCRYPTED)).map_err(text)?;
            ring.add_key().map_err(text)?;
        }
        if ring.master_id != master.id()? {
            ring.write(path)?;
        } else if ring.write_copies(path).is_ok_and(|it| it.contains(&FILE)) {
            // A missing spare is no damage: earlier releases wrote none.
            note_file_repaired(path, FILE);
        }
        // A process that was killed may not have synced the ring's name.
        durable::sync(path).map_err(text)?;
        let files = FileSystem::default();
        files.set_keys(ring.keys.iter().map(|it| it.0.clone()), ring.allows_plain);
        Ok(Self {
            path: path.to_owned(),
            files,
            ring: Mutex::new(ring),
            changing: Mutex::new(()),
        })
    }

    pub(super) fn ring(&self) -> Ring {
        self.ring
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    /// No file uses a key before the ring that holds it is durable.
    pub(super) fn change(
        &self,
        edit: impl FnOnce(&mut Ring) -> io::Result<()>,
    ) -> Result<(), String> {
        let _changing = self.changing.lock().unwrap_or_else(PoisonError::into_inner);
        let mut ring = self.ring();
        edit(&mut ring).map_err(|it| it.to_string())?;
        ring.write(&self.path)?;
        self.files
            .set_keys(ring.keys.iter().map(|it| it.0.clone()), ring.allows_plain);
        *self.ring.lock().unwrap_or_else(PoisonError::into_inner) = ring;
        Ok(())
    }

    /// Rewrites from memory a copy of the ring that is damaged or missing.
    pub(super) fn repair(&self) -> Result<(), String> {
        let _changing = self.changing.lock().unwrap_or_else(PoisonError::into_inner);
        for file in self.ring().write_copies(&self.path)? {
            note_file_repaired(&self.path, file);
        }
        Ok(())
    }

    /// Whether the ring has only its active key, and refuses plain files.
    pub(super) fn is_settled(&self) -> bool {
        let ring = self.ring();
        ring.keys.len() == 1 && !ring.allows_plain
    }

    /// Rewrites every file under the active key, then drops the others.
    pub(super) fn convert(&self, pace: &mut dyn FnMut(usize) -> io::Result<()>) -> io::Result<()> {
        for database in databases(&self.path)? {
            // RocksDB's own log, from before encryption.
            for log in list(&database)?
                .iter()
                .filter(|it| name_of(it).starts_with("LOG"))
            {
                unless_gone(fs::remove_file(log))?;
            }
            let scratch = self.scratch(&database);
            FileSystem::remove_scratch(&scratch)
                .map_err(|error| io::Error::other(format!("{}: {error}", scratch.display())))?;
        }
        for _ in 0..PASSES {
            let ring = self.ring();
            let (mut current, mut failure) = (BTreeSet::new(), None);
            for file in survey(&databases(&self.path)?, &current)? {
                if matches!(file.format, Ok(Format::Encrypted(id)) if id == ring.keys[0].0.id()) {
                    current.insert(file.inode);
                } else if is_outdated(&file, &ring) {
                    let scratch = self.scratch(file.paths[0].parent().unwrap_or(&self.path));
                    match unless_gone(self.files.rewrite(&file.paths, &scratch, pace)) {
                        Err(error) if error.kind() == io::ErrorKind::Interrupted => {
                            return Err(error);
                        }
                        Err(error) => {
                            failure = Some(format!("{}: {error}", file.paths[0].display()))
                        }
                        Ok(_) => {}
                    }
                }
            }
            if let Some(cause) = failure {
                return Err(io::Error::other(cause));
            }
            if self.retire(&ring, &current)? {
                return Ok(());
            }
        }
        Err(io::Error::other(
            "files kept changing while they were rewritten",
        ))
    }

    fn scratch(&self, database: &Path) -> PathBuf {
        let is_store = STORES.iter().any(|it| self.path.join(it) == database);
        if is_store { database } else { &self.path }.join(SCRATCH)
    }

    /// Drops what `ring` allows beyond its active key, unless a file still needs it.
    fn retire(&self, ring: &Ring, current: &BTreeSet<Inode>) -> io::Result<bool> {
        // No file can move out of the way of this survey.
        let Some(frozen) = freeze_names() else {
            return Ok(false);
        };
        let databases = databases(&self.path)?;
        if survey(&databases, current)?
            .iter()
            .any(|it| is_outdated(it, ring))
        {
            return Ok(false);
        }
        drop(frozen);
        // A power loss must bring back neither a deleted file nor a recycled one's old header.
        for database in databases
            .into_iter()
            .chain(GROUPS.map(|it| self.path.join(it)))
        {
            let logs = list(&database)?
                .into_iter()
                .filter(|it| name_of(it).ends_with(".log"));
            for path in logs.chain([database]) {
                unless_gone(durable::sync(&path))?;
            }
        }
        let outdated = Vec::from_iter(ring.keys[1..].iter().map(|it| it.0.id()));
        let changed = self.change(|ring| {
            ring.keys.retain(|it| !outdated.contains(&it.0.id()));
            ring.allows_plain = false;
            Ok(())
        });
        changed.map_err(io::Error::other)?;
        Ok(self.is_settled())
    }
}

/// A damaged or foreign file is unreadable with any key of the ring, so it keeps none alive.
fn is_outdated(file: &Found, ring: &Ring) -> bool {
    match file.format {
        Ok(Format::Plain) => ring.allows_plain,
        Ok(Format::Encrypted(id)) => ring.keys[1..].iter().any(|it| it.0.id() == id),
        // It may be a plain file whose first page was lost.
        Ok(Format::Empty) => ring.allows_plain && file.bytes > HEADER_BYTES as u64,
        Ok(Format::Damaged) => false,
        Err(_) => true,
    }
}
