//! Encryption at rest: a node's keys, their rotation, and the conversion of its files (ADR 0072).
//!
//! A restore sets the old content aside as a whole data directory with its own key ring. Those
//! directories are converted and rotated together with the node's own.

mod directory;
mod ring;
mod survey;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, PoisonError};

use banyan_encrypted_fs::{FileSystem, Format};

use self::directory::{Directory, check_keys};
use self::ring::Ring;
pub use self::ring::{EphemeralKey, KeyError, MasterKey};
pub(crate) use self::ring::{FILE as KEY_RING, SPARE as SPARE_KEY_RING};
use self::survey::{Found, databases, list, name_of, survey};
use crate::lock::Hold;
use crate::staging::{REPLACED, STAGED};
use crate::{OpenError, Pace, ScrubError, Stores, files};

/// The keys of an open data directory. All methods but [`has_plain`](Self::has_plain) block.
pub struct Encryption {
    own: Directory,
    set_aside: Mutex<BTreeMap<PathBuf, Arc<Directory>>>,
    has_plain_set_aside: AtomicBool,
    /// Whether a conversion has dealt with what restores have left.
    is_surveyed: AtomicBool,
    _hold: Hold,
}

impl std::fmt::Debug for Encryption {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Encryption").finish_non_exhaustive()
    }
}

/// A directory whose keys have been checked, and in which nothing has been changed yet.
pub(crate) struct Unlocked<'a> {
    path: &'a Path,
    master: Option<&'a Arc<dyn MasterKey>>,
    ring: Option<Ring>,
}

pub(crate) fn key_error(path: &Path) -> impl Fn(String) -> KeyError {
    move |cause| KeyError {
        path: path.to_owned(),
        cause,
    }
}

/// Checks that a master key, or the lack of one, opens a data directory. Changes nothing, and works
/// while a node runs.
///
/// # Errors
/// It does not.
pub fn check_master_key(path: &Path, master: Option<&Arc<dyn MasterKey>>) -> Result<(), KeyError> {
    master
        .map(|it| it.id())
        .transpose()
        .map_err(key_error(path))?;
    Unlocked::check(path, master).map(drop)
}

/// Whether a data directory has a key ring.
#[must_use]
pub fn is_encrypted(path: &Path) -> bool {
    Ring::exists(path)
}

/// The keys of a directory that is only read.
pub(crate) fn for_reading(
    path: &Path,
    master: Option<&Arc<dyn MasterKey>>,
) -> Result<FileSystem, KeyError> {
    let files = FileSystem::default();
    if let Some(ring) = Unlocked::check(path, master)?.ring {
        files.set_keys(ring.keys.iter().map(|it| it.0.clone()), ring.allows_plain);
    }
    Ok(files)
}

const NO_KEY: &str = "it is encrypted, but the configuration names no master key";

impl<'a> Unlocked<'a> {
    pub(crate) fn check(
        path: &'a Path,
        master: Option<&'a Arc<dyn MasterKey>>,
    ) -> Result<Self, KeyError> {
        let ring = match master {
            Some(master) => Directory::read(path, master),
            None if Ring::exists(path) || matches!(check_keys(path, None), Ok(Err(_))) => {
                Err(NO_KEY.into())
            }
            None => Ok(None),
        };
        let ring = ring.map_err(key_error(path))?;
        Ok(Self { path, master, ring })
    }

    /// From here on, new files are encrypted if there is a master key.
    pub(crate) fn open(
        self,
        is_new: bool,
        hold: &Hold,
    ) -> Result<Option<Arc<Encryption>>, OpenError> {
        let Some(master) = self.master else {
            return Ok(None);
        };
        let own =
            Directory::open(self.path, self.ring, master, is_new).map_err(key_error(self.path))?;
        let is_plain = |it: &PathBuf| !Ring::exists(it);
        let others = set_aside(self.path).unwrap_or_default();
        let has_plain = others.iter().any(is_plain);
        Ok(Some(Arc::new(Encryption {
            own,
            set_aside: Mutex::default(),
            has_plain_set_aside: has_plain.into(),
            is_surveyed: (others.is_empty() && !self.path.join(STAGED).exists()).into(),
            _hold: hold.clone(),
        })))
    }
}

fn set_aside(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = list(directory)?;
    found.retain(|it| name_of(it).starts_with(REPLACED) && it.is_dir());
    // Undoing a restore leaves an empty one.
    found.retain(|it| !list(it).is_ok_and(|entries| entries.is_empty()));
    Ok(found)
}

impl Encryption {
    pub(crate) fn files(&self) -> FileSystem {
        self.own.files.clone()
    }

    /// Whether plain files may remain.
    #[must_use]
    pub fn has_plain(&self) -> bool {
        self.own.ring().allows_plain || self.has_plain_set_aside.load(Relaxed)
    }

    /// Whether [`convert`](Self::convert) has nothing to do.
    #[must_use]
    pub fn is_settled(&self) -> bool {
        let opened = self
            .set_aside
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let mut others = opened.values().filter(|it| Ring::exists(&it.path));
        self.is_surveyed.load(Relaxed) && self.own.is_settled() && others.all(|it| it.is_settled())
    }

    /// The master key in use.
    #[must_use]
    pub fn master_key(&self) -> Arc<dyn MasterKey> {
        self.own.ring().master
    }

    /// The id of the master key that wraps the stored ring.
    #[must_use]
    pub fn master_key_id(&self) -> String {
        self.own.ring().master_id
    }

    /// Gives new files a new data key. [`convert`](Self::convert) rewrites the others.
    ///
    /// # Errors
    /// A key ring cannot be written.
    pub fn rotate_data_key(&self) -> Result<(), KeyError> {
        self.change_all(&Ring::add_key)
    }

    /// Wraps the key rings with the master key that is configured now.
    ///
    /// # Errors
    /// That key cannot be used, or a key ring cannot be written.
    pub fn rotate_master_key(&self) -> Result<(), KeyError> {
        let master = self
            .master_key()
            .reload()
            .map_err(key_error(&self.own.path))?;
        self.change_all(&|ring| {
            ring.master = Arc::clone(&master);
            Ok(())
        })
    }

    /// The node's own ring comes last, so that its master key opens the others until then.
    fn change_all(&self, edit: &dyn Fn(&mut Ring) -> io::Result<()>) -> Result<(), KeyError> {
        let others = self
            .others()
            .map_err(|it| key_error(&self.own.path)(it.to_string()))?;
        let mut all = others.iter().map(|it| &**it).chain([&self.own]);
        all.try_for_each(|it| it.change(edit).map_err(key_error(&it.path)))
    }

    /// The directories that restores have set aside, except for those under another master key.
    fn others(&self) -> io::Result<Vec<Arc<Directory>>> {
        let mut opened = self
            .set_aside
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        opened.retain(|path, _| Ring::exists(path));
        let master = self.master_key();
        for path in set_aside(&self.own.path)? {
            if !opened.contains_key(&path)
                && let Ok(ring) = Directory::read(&path, &master)
            {
                let directory = Directory::open(&path, ring, &master, false);
                opened.insert(path, Arc::new(directory.map_err(io::Error::other)?));
            }
        }
        Ok(opened.values().cloned().collect())
    }

    /// Rewrites all files under the active data key, drops the other keys, and refuses plain files
    /// from then on. An interrupted conversion loses only its work on one file.
    ///
    /// # Errors
    /// A file cannot be rewritten, or `pace` was cancelled.
    pub fn convert(&self, pace: &mut Pace) -> Result<(), ScrubError> {
        let mut pace = |bytes| {
            let cancelled = |_| io::Error::new(io::ErrorKind::Interrupted, "cancelled");
            pace.spend(bytes).map_err(cancelled)
        };
        let mut convert = || {
            let others = self.others()?;
            let has_plain = others.iter().any(|it| it.ring().allows_plain);
            self.has_plain_set_aside.fetch_or(has_plain, Relaxed);
            // Left by a restore that was killed.
            files::remove_directory(&self.own.path.join(STAGED))?;
            if !self.own.is_settled() {
                self.own.convert(&mut pace)?;
            }
            for other in others.iter().filter(|it| !it.is_settled()) {
                let _hold = Hold::take(&other.path).map_err(io::Error::other)?;
                other.convert(&mut pace)?;
            }
            for path in set_aside(&self.own.path)? {
                let is_plain = |it: &Found| matches!(it.format, Ok(Format::Plain));
                if others.iter().all(|it| it.path != path)
                    && survey(&databases(&path)?, &BTreeSet::new())?
                        .iter()
                        .any(is_plain)
                {
                    self.has_plain_set_aside.store(true, Relaxed);
                    return Err(io::Error::other(format!(
                        "{} has plain files and another master key: delete it, or restart with \
                         that key as encryption.previous",
                        name_of(&path)
                    )));
                }
            }
            self.has_plain_set_aside.store(false, Relaxed);
            self.is_surveyed.store(true, Relaxed);
            Ok(())
        };
        convert().map_err(|error: io::Error| ScrubError::Failed(error.to_string()))
    }
}

/// The files of one directory under one key.
#[derive(Debug)]
pub struct KeyUsage {
    /// Empty, or the name of a directory that a restore has set aside.
    pub directory: String,
    /// The data key's id; empty for plain and unreadable files.
    pub key: String,
    /// `active`, `retiring`, `plain`, `unreadable` or `unknown`.
    pub state: String,
    /// When the key was created, or 0.
    pub created_ms: i64,
    /// The number of files.
    pub files: u64,
    /// Their size on disk.
    pub bytes: u64,
}

impl Stores {
    /// The directory's keys, if it is encrypted.
    #[must_use]
    pub fn encryption(&self) -> Option<&Arc<Encryption>> {
        self.encryption.as_ref()
    }

    /// The bytes under each key. Reads the header of every file; blocks.
    ///
    /// # Errors
    /// A directory cannot be listed.
    pub fn key_usage(&self) -> io::Result<Vec<KeyUsage>> {
        let mut rows = Vec::new();
        for path in [self.directory.clone()]
            .into_iter()
            .chain(set_aside(&self.directory)?)
        {
            let ring = self.encryption.as_ref().and_then(|it| {
                let opened = it.set_aside.lock().unwrap_or_else(PoisonError::into_inner);
                let own = (path == self.directory).then_some(&it.own);
                own.or(opened.get(&path).map(|it| &**it))
                    .map(Directory::ring)
            });
            let refuses_plain = ring.as_ref().is_some_and(|it| !it.allows_plain);
            let keys = ring.map(|it| it.keys).unwrap_or_default();
            let mut usage =
                BTreeMap::from_iter(keys.iter().map(|it| (Format::Encrypted(it.0.id()), (0, 0))));
            for file in survey(&databases(&path)?, &BTreeSet::new())? {
                // After the conversion, a file without a header has lost it.
                let format = file
                    .format
                    .ok()
                    .filter(|it| !refuses_plain || *it != Format::Plain);
                let (files, bytes) = usage.entry(format.unwrap_or(Format::Damaged)).or_default();
                (*files, *bytes) = (*files + 1, *bytes + file.bytes);
            }
            for (format, (files, bytes)) in usage {
                let at = keys
                    .iter()
                    .position(|it| Format::Encrypted(it.0.id()) == format);
                let (key, state) = match (format, at) {
                    (Format::Empty, _) => continue,
                    (Format::Plain, _) => (String::new(), "plain"),
                    (Format::Damaged, _) => (String::new(), "unreadable"),
                    (Format::Encrypted(id), Some(0)) => (id.to_string(), "active"),
                    (Format::Encrypted(id), Some(_)) => (id.to_string(), "retiring"),
                    (Format::Encrypted(id), None) => (id.to_string(), "unknown"),
                };
                let directory = if path == self.directory {
                    ""
                } else {
                    name_of(&path)
                };
                rows.push(KeyUsage {
                    directory: directory.into(),
                    key,
                    state: state.into(),
                    created_ms: at.map_or(0, |at| keys[at].1),
                    files,
                    bytes,
                });
            }
        }
        Ok(rows)
    }

    /// Compares both copies of the key ring with the ring in memory, and rewrites a bad one.
    /// Blocks.
    ///
    /// # Errors
    /// It cannot be written.
    pub fn repair_key_ring(&self) -> Result<(), String> {
        self.encryption().map_or(Ok(()), |it| it.own.repair())
    }
}
