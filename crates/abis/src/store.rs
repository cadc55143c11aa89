//! The data directory: one encrypted file for each encounter, replaced atomically.
//!
//! ```text
//! format                       sealed: the format version and the cluster's name
//! encounters/PERSON+ENCOUNTER  length (4 bytes) | sealed encounter, as JSON | sealed images
//! enrolled/PERSON+ENCOUNTER    empty: marks that the encounter's file must exist
//! ```
//!
//! The two parts are sealed separately, so that a start does not read the images. Callers must
//! not write concurrently.

#![expect(clippy::disallowed_methods, reason = "in the data directory")]

use std::collections::BTreeSet;
use std::fs::{self, DirBuilder, File, TryLockError};
use std::io::{self, ErrorKind, Read as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use banyan_abis_client::{Ids, Sample, check_id};
use banyan_io::durable;
use banyan_objects::Keys;

use crate::encounter::Encounter;

const FORMAT: &str = "format";
const ENCOUNTERS: &str = "encounters";
const ENROLLED: &str = "enrolled";
const STAGED: &str = "staged";

pub(crate) struct Store {
    root: PathBuf,
    keys: Keys,
    lock: File,
}

impl Store {
    pub(crate) fn open(root: &Path, keys: Keys, cluster: &str) -> io::Result<Self> {
        DirBuilder::new()
            .recursive(true)
            .mode(0o700)
            .create(root.join(ENCOUNTERS))?;
        let lock = File::open(root)?;
        lock.try_lock().map_err(|error| match error {
            TryLockError::WouldBlock => io::Error::other("another banyan-abis is using it"),
            TryLockError::Error(error) => error,
        })?;
        let store = Self {
            root: root.into(),
            keys,
            lock,
        };
        store.claim(&format!("format 1 of cluster {cluster}"))?;
        durable::create_directory(&root.join(ENROLLED), 0o700)?;
        Ok(store)
    }

    /// Returns every encounter, including those whose file is lost. Adds the marks that a crash or
    /// an earlier release has left out.
    pub(crate) fn inventory(&self) -> io::Result<BTreeSet<Ids>> {
        let mut all = self.list(ENROLLED)?;
        for ids in self.list(ENCOUNTERS)? {
            if !all.contains(&ids) {
                File::create(self.mark(&ids))?;
                all.insert(ids);
            }
        }
        durable::sync(&self.root.join(ENROLLED))?;
        Ok(all)
    }

    fn list(&self, directory: &str) -> io::Result<BTreeSet<Ids>> {
        let parse = |entry: io::Result<fs::DirEntry>| {
            let name = entry?.file_name();
            match name.to_str().and_then(|it| it.split_once('+')) {
                Some((person, encounter)) if check_id(person).and(check_id(encounter)).is_ok() => {
                    Ok(Ids {
                        person_id: person.into(),
                        encounter_id: encounter.into(),
                    })
                }
                _ => Err(io::Error::other(format!(
                    "{name:?} does not belong in {directory}/"
                ))),
            }
        };
        fs::read_dir(self.root.join(directory))?
            .map(parse)
            .collect()
    }

    /// Returns the encounter, and whether it is encrypted with the current key.
    pub(crate) fn read(&self, ids: &Ids) -> io::Result<(Encounter, bool)> {
        self.read_head(ids, &mut File::open(self.root.join(name(ids)))?)
    }

    pub(crate) fn read_images(&self, ids: &Ids) -> io::Result<Vec<Sample>> {
        let mut file = File::open(self.root.join(name(ids)))?;
        let (encounter, _) = self.read_head(ids, &mut file)?;
        let mut sealed = Vec::new();
        file.read_to_end(&mut sealed)?;
        let images = self.keys.unseal(&(name(ids) + "/images"), &sealed)?;
        let mut rest = &images[..];
        let samples = encounter.items.iter().map(|item| {
            let image = rest
                .split_off(..item.image_bytes)
                .ok_or(ErrorKind::UnexpectedEof)?;
            Ok(Sample {
                kind: item.kind,
                image: image.into(),
            })
        });
        samples.collect()
    }

    /// Writes and syncs the file that [`Store::commit`] puts in place.
    pub(crate) fn stage(
        &self,
        ids: &Ids,
        encounter: &Encounter,
        samples: &[Sample],
    ) -> io::Result<()> {
        let head = self
            .keys
            .seal(&name(ids), &serde_json::to_vec(encounter)?)?;
        let images = Vec::from_iter(samples.iter().map(|it| &it.image[..])).concat();
        let images = self.keys.seal(&(name(ids) + "/images"), &images)?;
        self.write_staged(&[&(head.len() as u32).to_be_bytes(), &head, &images])
    }

    pub(crate) fn commit(&self, ids: &Ids) -> io::Result<()> {
        durable::rename(&self.root.join(STAGED), &self.root.join(name(ids)))?;
        // The mark needs no sync, because the next start adds it again.
        File::create(self.mark(ids)).map(drop)
    }

    pub(crate) fn delete(&self, ids: &Ids) -> io::Result<()> {
        // The mark goes first, so that a crash does not make the file look lost.
        durable::remove(&self.mark(ids))?;
        durable::remove(&self.root.join(name(ids)))
    }

    fn mark(&self, ids: &Ids) -> PathBuf {
        self.root.join(ENROLLED).join(file_name(ids))
    }

    /// Refuses another cluster's data, and a wrong key, which would make all files look damaged.
    fn claim(&self, expected: &str) -> io::Result<()> {
        let path = self.root.join(FORMAT);
        if path.try_exists()? {
            let sealed = fs::read(&path)?;
            let found = self
                .keys
                .unseal(FORMAT, &sealed)
                .map_err(|it| io::Error::other(format!("key_file does not decrypt it: {it}")))?;
            let found = String::from_utf8_lossy(&found);
            if found != expected {
                return Err(io::Error::other(format!("it has {found}, not {expected}")));
            }
            if self.keys.is_current(&sealed) {
                // The last process may have died between a rename and its sync.
                return durable::sync(&self.root.join(ENCOUNTERS));
            }
        }
        self.write_staged(&[&self.keys.seal(FORMAT, expected.as_bytes())?])?;
        durable::rename(&self.root.join(STAGED), &path)?;
        durable::sync(&self.root.join(".."))
    }

    fn read_head(&self, ids: &Ids, file: &mut File) -> io::Result<(Encounter, bool)> {
        let (mut length, mut sealed) = ([0; 4], Vec::new());
        file.read_exact(&mut length)?;
        file.take(u32::from_be_bytes(length).into())
            .read_to_end(&mut sealed)?;
        let json = self.keys.unseal(&name(ids), &sealed)?;
        let encounter = serde_json::from_slice(&json).map_err(|_| ErrorKind::InvalidData)?;
        Ok((encounter, self.keys.is_current(&sealed)))
    }

    fn write_staged(&self, parts: &[&[u8]]) -> io::Result<()> {
        durable::stage(&self.root.join(STAGED), 0o600, parts)
    }
}

impl Drop for Store {
    fn drop(&mut self) {
        // Closing is not enough while a child process that is being started shares the descriptor.
        let _ = self.lock.unlock();
    }
}

/// The path of an encounter's file within the data directory.
pub(crate) fn name(ids: &Ids) -> String {
    format!("{ENCOUNTERS}/{}", file_name(ids))
}

fn file_name(ids: &Ids) -> String {
    format!("{}+{}", ids.person_id, ids.encounter_id)
}
