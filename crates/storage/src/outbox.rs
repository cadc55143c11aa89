//! The commands that this node has queued. No other node has a copy.
//!
//! The database is created by the first write. Each write stores its own number, which also goes to
//! `outbox.watermark`, so a lost, truncated or outdated database cannot pass for a shorter queue.
//! All methods block.

mod carry;

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::{fmt, io};

use banyan_domain::FeatureLevel;
use banyan_io::durable;
use banyan_wire::compiled::{Compiled, Reader};
use banyan_wire::record::outbox::StoredOutboxItem;
pub use banyan_wire::record::outbox::is_open;
use rocksdb::{
    DB, DEFAULT_COLUMN_FAMILY_NAME, Direction, IteratorMode, Options, WriteBatch, WriteOptions,
};

pub(crate) use self::carry::read_held;
pub use self::carry::{queued, read, salvage};
use crate::codec::{self, Kind};
use crate::lock::Hold;
use crate::mark::SyncedMark;
use crate::options::Shared;
use crate::{
    DiskFaultInjector, Fault, FaultCell, OpenError, Pace, ScrubError, StoreOptions, identity, scrub,
};

pub(crate) const STORE: &str = "outbox";
pub(crate) const WATERMARK: &str = "outbox.watermark";
/// The key that holds the number of writes. Items start at 1.
const WRITES: u64 = 0;
/// Stored checksums hold this kind. The prefix of the keys tells these values from the journal's.
const KIND: Kind = Kind::JournalRecord;

/// The store. Cheap to clone. Any fault stops the node.
#[derive(Clone)]
pub struct OutboxStore(Arc<Inner>);

struct Inner {
    db: OnceLock<DB>,
    /// The watermark and the number of writes, once the database is open.
    writer: Mutex<Option<(SyncedMark, u64)>>,
    open: Mutex<BTreeSet<u64>>,
    /// The data directory.
    directory: PathBuf,
    options: Options,
    fault: FaultCell,
    disk: DiskFaultInjector,
    /// Dropped after the database has closed.
    _hold: Hold,
}

impl fmt::Debug for OutboxStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_struct("OutboxStore")
            .finish_non_exhaustive()
    }
}

impl OutboxStore {
    /// Checks every item, if the directory has an outbox.
    pub(crate) fn open(
        directory: &Path,
        options: &StoreOptions,
        shared: &Shared,
        fault: FaultCell,
    ) -> Result<Self, OpenError> {
        let store = Self(Arc::new(Inner {
            db: OnceLock::new(),
            writer: Mutex::default(),
            open: Mutex::default(),
            directory: directory.to_owned(),
            options: options.outbox_database(shared),
            fault,
            disk: shared.disk(),
            _hold: shared.hold(),
        }));
        if exists(directory) {
            store.load().map_err(unusable(directory))?;
        }
        Ok(store)
    }

    fn load(&self) -> Result<(), Fault> {
        // Opening it for writing would discard whatever follows damage in the write-ahead log.
        let db = open_checked(&self.0.directory, &self.0.options)?;
        for item in items_after(&db, 0) {
            self.note(&[item?], &[]);
        }
        drop(db);
        *lock(&self.0.writer) = Some(self.start_writing()?);
        Ok(())
    }

    fn start_writing(&self) -> Result<(SyncedMark, u64), Fault> {
        let directory = &self.0.directory;
        // Earlier releases would ignore the outbox.
        let format = FeatureLevel::RELEASE_0_3.storage_format();
        identity::raise_format(directory, format).map_err(io_fault)?;
        let db = DB::open(&self.0.options, directory.join(STORE)).map_err(failed("open"))?;
        // A watermark without a database means loss, so the database becomes durable first.
        durable::sync(directory).map_err(io_fault)?;
        let (mark, _) = SyncedMark::open(&directory.join(WATERMARK)).map_err(io_fault)?;
        durable::sync(directory).map_err(io_fault)?;
        Ok((mark, writes(self.0.db.get_or_init(|| db))?))
    }

    /// The item with this sequence number.
    pub fn get(&self, sequence: u64) -> Result<Option<StoredOutboxItem>, Fault> {
        self.guarded(|| match self.0.db.get() {
            Some(db) if sequence != WRITES => value(db, sequence),
            _ => Ok(None),
        })
    }

    /// Up to `limit` items that follow `sequence`, in order.
    pub fn after(&self, sequence: u64, limit: usize) -> Result<Vec<StoredOutboxItem>, Fault> {
        self.guarded(|| match self.0.db.get() {
            Some(db) => items_after(db, sequence).take(limit).collect(),
            None => Ok(Vec::new()),
        })
    }

    /// Stores and deletes items atomically, and syncs. A write that fails may have taken effect.
    pub fn write(&self, put: &[StoredOutboxItem], delete: &[u64]) -> Result<(), Fault> {
        if delete.contains(&WRITES) || put.iter().any(|it| it.sequence == WRITES) {
            return Err(Fault::new(STORE, "sequence numbers start at 1"));
        }
        let mut batch = WriteBatch::default();
        for item in put {
            store_in(&mut batch, item.sequence, item);
        }
        for sequence in delete {
            batch.delete(key(*sequence));
        }
        let mut writer = lock(&self.0.writer);
        self.guarded(|| {
            if batch.is_empty() {
                return Ok(());
            }
            let injected = self.0.disk.before_write(true);
            injected.map_err(|cause| Fault::new(STORE, cause))?;
            let (mark, writes) = match &mut *writer {
                Some(writer) => writer,
                none => none.insert(self.start_writing()?),
            };
            let db = self.0.db.get().ok_or_else(|| Fault::stopped(STORE))?;
            *writes += 1;
            store_in(&mut batch, WRITES, writes);
            let mut synced = WriteOptions::default();
            synced.set_sync(true);
            db.write_opt(batch, &synced).map_err(failed("write"))?;
            self.note(put, delete);
            mark.advance(*writes).map_err(io_fault)?;
            mark.sync().map_err(io_fault)
        })
    }

    /// The number of [open](is_open) items. Does not block.
    #[must_use]
    pub fn open_items(&self) -> u64 {
        lock(&self.0.open).len() as u64
    }

    fn note(&self, put: &[StoredOutboxItem], delete: &[u64]) {
        let mut open = lock(&self.0.open);
        for item in put {
            match is_open(item) {
                true => open.insert(item.sequence),
                false => open.remove(&item.sequence),
            };
        }
        for sequence in delete {
            open.remove(sequence);
        }
    }

    /// Damage does not condemn the whole directory, because the next start finds it again.
    fn guarded<T>(&self, work: impl FnOnce() -> Result<T, Fault>) -> Result<T, Fault> {
        self.0.fault.check()?;
        work().map_err(|fault| self.0.fault.set(Fault::new(STORE, fault.cause)))
    }

    pub(crate) fn scrub(&self, pace: &mut Pace) -> Result<(), ScrubError> {
        let Some(db) = self.0.db.get() else {
            return Ok(());
        };
        if !self.0.directory.join(STORE).exists() {
            return Err(missing().into());
        }
        // A small queue would stay in the write-ahead log, which no scrub reads.
        self.guarded(|| db.flush().map_err(failed("flush")))?;
        scrub::database(STORE, db, &[DEFAULT_COLUMN_FAMILY_NAME], pace)
    }
}

/// Whether a data directory has or had an outbox. An interrupted creation does not count.
pub(crate) fn exists(directory: &Path) -> bool {
    let holds_data = |path: PathBuf| {
        path.extension()
            .is_some_and(|it| it == "log" || it == "sst")
    };
    directory.join(WATERMARK).exists()
        || match directory.join(STORE).read_dir() {
            Ok(mut files) => files.any(|file| file.map_or(true, |it| holds_data(it.path()))),
            Err(error) => error.kind() != io::ErrorKind::NotFound,
        }
}

fn open_read_only(directory: &Path, options: &Options) -> Result<DB, Fault> {
    let (path, mut options) = (directory.join(STORE), options.clone());
    if !path.try_exists().map_err(io_fault)? {
        return Err(missing());
    }
    options.create_if_missing(false);
    DB::open_for_read_only(&options, path, false).map_err(failed("open"))
}

/// Opens the database for reading, unless it lacks a synced write.
fn open_checked(directory: &Path, options: &Options) -> Result<DB, Fault> {
    let db = open_read_only(directory, options)?;
    let synced = SyncedMark::read(&directory.join(WATERMARK)).map_err(io_fault)?;
    let found = writes(&db)?;
    if found < synced {
        let cause = format!("it ends at write {found}, but write {synced} had been synced");
        return Err(Fault::damage(STORE, cause));
    }
    Ok(db)
}

fn items_after(db: &DB, sequence: u64) -> impl Iterator<Item = Result<StoredOutboxItem, Fault>> {
    let from = [key(sequence), vec![0]].concat();
    let entries = db.iterator(IteratorMode::From(&from, Direction::Forward));
    entries.map(|entry| {
        let (key, sealed) = entry.map_err(failed("read"))?;
        decode(&key, &sealed)
    })
}

fn writes(db: &DB) -> Result<u64, Fault> {
    Ok(value(db, WRITES)?.unwrap_or(0))
}

fn value<T: Compiled>(db: &DB, sequence: u64) -> Result<Option<T>, Fault> {
    let key = key(sequence);
    let sealed = db.get_pinned(&key).map_err(failed("read"))?;
    sealed.map(|it| decode(&key, &it)).transpose()
}

fn key(sequence: u64) -> Vec<u8> {
    [STORE.as_bytes(), &sequence.to_be_bytes()].concat()
}

fn store_in(batch: &mut WriteBatch, sequence: u64, value: &impl Compiled) {
    let key = key(sequence);
    batch.put(&key, codec::seal(KIND, &key, &value.encoded()));
}

fn decode<T: Compiled>(key: &[u8], sealed: &[u8]) -> Result<T, Fault> {
    let plain = codec::open(KIND, key, sealed).ok();
    let value = plain.and_then(|it| T::decoded(Reader::copying(it)).ok());
    value.ok_or_else(|| Fault::damage(STORE, "an item is damaged"))
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn missing() -> Fault {
    Fault::damage(STORE, "outbox/ is missing")
}

fn failed(what: &'static str) -> impl Fn(rocksdb::Error) -> Fault {
    move |error| Fault::of_rocksdb(STORE, what, &error)
}

fn io_fault(error: impl fmt::Display) -> Fault {
    Fault::new(STORE, error.to_string())
}

fn unusable(directory: &Path) -> impl Fn(Fault) -> OpenError {
    move |fault| OpenError::Outbox {
        path: directory.to_owned(),
        cause: fault.cause.to_string(),
    }
}
