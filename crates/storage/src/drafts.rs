//! The console's unfinished forms, in a database that the first one creates.
//!
//! Drafts are not part of the registry, so a failure here never stops the node, and a damaged
//! database is discarded. A node without encryption stores none. All methods block.

use std::collections::BTreeMap;
use std::io;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use rocksdb::{DB, ErrorKind, IteratorMode, Options, WriteBatch, WriteOptions};

use crate::lock::Hold;
use crate::{Stores, files};

pub(crate) const STORE: &str = "drafts";

/// New values by key. `None` deletes a key.
pub type DraftChanges = BTreeMap<String, Option<Vec<u8>>>;

/// The store. Cheap to clone.
#[derive(Clone)]
pub struct DraftStore(Arc<Inner>);

struct Inner {
    db: Mutex<Option<DB>>,
    path: PathBuf,
    options: Options,
    /// Dropped after the database has closed.
    _hold: Hold,
}

impl std::fmt::Debug for DraftStore {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("DraftStore").finish_non_exhaustive()
    }
}

impl Stores {
    /// The drafts of an encrypted data directory.
    #[must_use]
    pub fn draft_store(&self) -> Option<DraftStore> {
        self.encryption().map(|_| self.drafts.clone())
    }
}

impl DraftStore {
    pub(crate) fn new(path: PathBuf, options: Options, hold: Hold) -> Self {
        Self(Arc::new(Inner {
            db: Mutex::default(),
            path,
            options,
            _hold: hold,
        }))
    }

    /// Returns every value.
    ///
    /// # Errors
    /// The database cannot be read.
    pub fn read(&self) -> io::Result<Vec<Box<[u8]>>> {
        if !self.0.path.try_exists()? {
            return Ok(Vec::new());
        }
        self.with_db(|db| {
            let entries = db.iterator(IteratorMode::Start);
            entries.map(|entry| Ok(entry?.1)).collect()
        })
    }

    /// Applies changes atomically, and syncs them.
    ///
    /// # Errors
    /// The database cannot be written.
    pub fn write(&self, changes: &DraftChanges) -> io::Result<()> {
        let mut batch = WriteBatch::default();
        for (key, value) in changes {
            match value {
                Some(value) => batch.put(key, value),
                None => batch.delete(key),
            }
        }
        let mut synced = WriteOptions::default();
        synced.set_sync(true);
        self.with_db(|db| db.write_opt(batch, &synced))
    }

    /// A failure closes the database, so that the next call opens it again.
    fn with_db<T>(&self, work: impl FnOnce(&DB) -> Result<T, rocksdb::Error>) -> io::Result<T> {
        let mut slot = self.0.db.lock().unwrap_or_else(PoisonError::into_inner);
        let db = slot
            .take()
            .map_or_else(|| DB::open(&self.0.options, &self.0.path), Ok);
        match db.and_then(|db| Ok((work(&db)?, db))) {
            Ok((result, db)) => {
                *slot = Some(db);
                Ok(result)
            }
            Err(error) => {
                // RocksDB reports an unreadable CURRENT file as a fault of the options.
                if matches!(
                    error.kind(),
                    ErrorKind::Corruption | ErrorKind::InvalidArgument
                ) {
                    files::remove_directory(&self.0.path)?;
                }
                Err(io::Error::other(error))
            }
        }
    }
}
