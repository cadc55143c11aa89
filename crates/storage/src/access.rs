//! A voter's copy of the access records of all nodes, with an index (ADR 0064).
//!
//! | family | key, as big-endian 64-bit words | value |
//! |---|---|---|
//! | default | node, chain, the segment's `next` | `AccessSegment` |
//! | heads | node, chain | `ChainHead` |
//! | index | term (2 words), complement of the second, node, chain, the segment's `first` | empty |
//!
//! The database is opened on first use, so learners have none. An error does not stop the node:
//! other voters can refill the store. All methods block.

use std::collections::BTreeSet;
use std::fmt;
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use banyan_wire::record::access::{AccessSegment, ChainHead, ChainId, Heads, StoredAccess};
use bytes::Bytes;
use prost::Message;
use rocksdb::{
    ColumnFamily, DB, DEFAULT_COLUMN_FAMILY_NAME, Direction, IteratorMode, Options, WriteBatch,
    WriteOptions,
};

use crate::codec::{self, Kind};
use crate::fault::{DatabaseError, Fault};
use crate::lock::Hold;
use crate::scrub::{self, Pace, ScrubError};

/// The most records in a new segment. A query decodes a whole segment for each index entry.
pub const SEGMENT_RECORDS_MAX: usize = 256;
const HEADS: &str = "heads";
const INDEX: &str = "index";

/// Why a chain cannot be read or extended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChainError {
    /// The segment that ends before this record does not match its checksum or hash.
    #[error("access chain {0} is damaged before record {1}")]
    Damaged(ChainId, u64),
    /// The segment that ends before this record is gone.
    #[error("access chain {0} lacks records before record {1}")]
    Missing(ChainId, u64),
    /// Two copies have different records before this one.
    #[error("two copies of access chain {0} differ before record {1}")]
    Fork(ChainId, u64),
    /// A file of the store fails its checksum, so reading it again will not help.
    #[error("{0}")]
    Corrupt(String),
    /// A store failed.
    #[error("{0}")]
    Store(String),
}

impl ChainError {
    /// Wraps the failure of a store.
    pub fn store(cause: impl fmt::Display) -> Self {
        Self::Store(cause.to_string())
    }
}

impl From<rocksdb::Error> for ChainError {
    fn from(error: rocksdb::Error) -> Self {
        let cause = DatabaseError::from(&error);
        match error.kind() {
            rocksdb::ErrorKind::Corruption => Self::Corrupt(cause.to_string()),
            _ => Self::store(cause),
        }
    }
}

impl From<Fault> for ChainError {
    fn from(fault: Fault) -> Self {
        Self::store(fault)
    }
}

/// A key of the index. Names are hashed, so callers must check the records that they find.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct AccessTerm([u64; 2]);

impl AccessTerm {
    /// Every record.
    pub const ALL: Self = Self([0, 0]);

    /// The [reads](banyan_wire::record::access::StoredAccess::is_read) of a person, by record id.
    #[must_use]
    pub const fn person(id: u64) -> Self {
        Self([1, id])
    }

    /// The other records about a person. Anybody can cause these, so a citizen's query skips them.
    #[must_use]
    pub const fn mention(id: u64) -> Self {
        Self([4, id])
    }

    /// The records of a caller.
    #[must_use]
    pub fn principal(name: &str) -> Self {
        Self([2, short_hash(name.as_bytes())])
    }

    /// The records of an organisation's callers.
    #[must_use]
    pub fn organisation(name: &str) -> Self {
        Self([3, short_hash(name.as_bytes())])
    }
}

/// The index entries of one second.
#[derive(Debug)]
pub struct AccessHits {
    /// In Unix time.
    pub second: u64,
    /// Each entry's chain and its argument for [`AccessSegment::part`].
    pub parts: BTreeSet<(ChainId, u64)>,
}

/// The store. Cheap to clone.
#[derive(Clone)]
pub struct AccessStore(Arc<Inner>);

struct Inner {
    db: OnceLock<DB>,
    opening: Mutex<()>,
    appending: Mutex<()>,
    directory: PathBuf,
    options: Options,
    /// Dropped after the database has closed.
    _hold: Hold,
}

impl fmt::Debug for AccessStore {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter
            .debug_tuple("AccessStore")
            .field(&self.0.directory)
            .finish()
    }
}

impl AccessStore {
    pub(crate) fn new(directory: PathBuf, options: Options, _hold: Hold) -> Self {
        Self(Arc::new(Inner {
            db: OnceLock::new(),
            opening: Mutex::default(),
            appending: Mutex::default(),
            directory,
            options,
            _hold,
        }))
    }

    /// The synced head of every chain.
    pub fn heads(&self) -> Result<Heads, ChainError> {
        if self.0.db.get().is_none() && !self.0.directory.exists() {
            return Ok(Heads::default());
        }
        let stored = self
            .db()?
            .iterator_cf(self.family(HEADS)?, IteratorMode::Start);
        let heads = stored.map(|item| -> Result<ChainHead, ChainError> {
            let (key, value) = item?;
            decode(&key, &value)
                .ok_or_else(|| ChainError::store("the head of an access chain is damaged"))
        });
        heads.collect()
    }

    /// Appends and syncs the records that continue their chains, and returns the new heads. It
    /// ignores records that it has, and segments that would leave an undeclared gap.
    ///
    /// # Errors
    /// A segment is damaged or contradicts the store. Nothing is appended then.
    pub fn append(&self, segments: Vec<AccessSegment>) -> Result<Heads, ChainError> {
        let _appending = self
            .0
            .appending
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let (mut heads, mut batch, mut index) = (self.heads()?, WriteBatch::default(), Vec::new());
        for segment in segments {
            let (id, head) = (segment.id(), heads.of(segment.id()));
            if !segment.is_intact() {
                return Err(ChainError::Damaged(id, segment.next));
            }
            if !(segment.first - segment.lost..segment.next).contains(&head.next) {
                continue;
            }
            let segment = segment.starting_at(head.next);
            if segment.first == head.next && segment.start() != head {
                return Err(ChainError::Fork(id, head.next));
            }
            let (key, head_key) = (segment_key(id, segment.next), words(&[id.node, id.chain]));
            batch.put(&key, encode(&key, &segment));
            batch.put_cf(
                self.family(HEADS)?,
                &head_key,
                encode(&head_key, &segment.end()),
            );
            index.extend(index_entries(&segment));
            heads.0.insert(id, segment.end());
        }
        if !batch.is_empty() {
            // A memtable inserts sorted keys faster.
            index.sort_unstable();
            index.dedup();
            let family = self.family(INDEX)?;
            for entry in index {
                batch.put_cf(family, entry.map(u64::to_be_bytes).as_flattened(), b"");
            }
            self.write(batch)?;
        }
        Ok(heads)
    }

    /// The segment that holds a record, or else the next one. It may be archived.
    pub fn segment(&self, id: ChainId, sequence: u64) -> Result<Option<AccessSegment>, ChainError> {
        let from = segment_key(id, sequence.saturating_add(1));
        let found = self
            .db()?
            .iterator(IteratorMode::From(&from, Direction::Forward))
            .next()
            .transpose()?;
        let Some((key, value)) = found.filter(|(key, _)| key.starts_with(&from[..16])) else {
            return Ok(None);
        };
        let next = word(&key, 2);
        let segment =
            decode::<AccessSegment>(&key, &value).filter(|it| (it.id(), it.next) == (id, next));
        segment.map(Some).ok_or(ChainError::Damaged(id, next))
    }

    /// The entries of the latest second in a range that has any for one of the terms.
    pub fn latest(
        &self,
        terms: &[AccessTerm],
        seconds: RangeInclusive<u64>,
    ) -> Result<Option<AccessHits>, ChainError> {
        let (mut floor, mut parts) = (*seconds.start(), BTreeSet::new());
        for AccessTerm([kind, term]) in terms {
            let from = words(&[*kind, *term, !*seconds.end()]);
            for item in self.db()?.iterator_cf(
                self.family(INDEX)?,
                IteratorMode::From(&from, Direction::Forward),
            ) {
                let (key, _) = item?;
                let second = !word(&key, 2);
                if !key.starts_with(&from[..16]) || second < floor {
                    break;
                }
                if second > floor {
                    (floor, parts) = (second, BTreeSet::new());
                }
                parts.insert((
                    ChainId {
                        node: word(&key, 3),
                        chain: word(&key, 4),
                    },
                    word(&key, 5),
                ));
            }
        }
        Ok((!parts.is_empty()).then_some(AccessHits {
            second: floor,
            parts,
        }))
    }

    /// Whether the index has every entry of a segment.
    pub fn is_indexed(&self, segment: &AccessSegment) -> Result<bool, ChainError> {
        let (db, family) = (self.db()?, self.family(INDEX)?);
        for entry in BTreeSet::from_iter(index_entries(segment)) {
            if db.get_pinned_cf(family, words(&entry))?.is_none() {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Drops the records of joined segments, which must be in the object store. Their hashes and
    /// index entries stay.
    pub fn mark_archived(&self, mut joined: AccessSegment) -> Result<(), ChainError> {
        let mut batch = WriteBatch::default();
        for next in &joined.joins {
            batch.delete(segment_key(joined.id(), *next));
        }
        joined.records.clear();
        let key = segment_key(joined.id(), joined.next);
        batch.put(&key, encode(&key, &joined));
        self.write(batch)
    }

    /// Reads every record of the database, if there is one.
    pub(crate) fn scrub(&self, pace: &mut Pace) -> Result<(), ScrubError> {
        if !self.0.directory.exists() {
            return Ok(());
        }
        let failed = |error: ChainError| ScrubError::Failed(error.to_string());
        let families = [DEFAULT_COLUMN_FAMILY_NAME, HEADS, INDEX];
        scrub::database("access", self.db().map_err(failed)?, &families, pace)
    }

    fn write(&self, batch: WriteBatch) -> Result<(), ChainError> {
        let mut synced = WriteOptions::default();
        synced.set_sync(true);
        Ok(self.db()?.write_opt(batch, &synced)?)
    }

    fn db(&self) -> Result<&DB, ChainError> {
        let Inner {
            db,
            opening,
            directory,
            options,
            ..
        } = &*self.0;
        let _opening = opening.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(db) = db.get() {
            return Ok(db);
        }
        crate::files::create_directory(directory).map_err(ChainError::store)?;
        let families =
            [DEFAULT_COLUMN_FAMILY_NAME, HEADS, INDEX].map(|name| (name, options.clone()));
        let opened = DB::open_cf_with_opts(options, directory, families)?;
        Ok(db.get_or_init(|| opened))
    }

    fn family(&self, name: &str) -> Result<&ColumnFamily, ChainError> {
        self.db()?
            .cf_handle(name)
            .ok_or_else(|| ChainError::store("a column family is not open"))
    }
}

/// The index keys of a segment. Some may repeat.
fn index_entries(segment: &AccessSegment) -> Vec<[u64; 6]> {
    let mut entries = Vec::new();
    // Every voter does this for every read, so two records take turns and keep their buffers.
    let (mut record, mut previous) = (StoredAccess::default(), StoredAccess::default());
    let mut previous_slot = None;
    for (sequence, bytes) in (segment.first..segment.next).zip(&segment.records) {
        record.clear();
        if record.merge(&bytes[..]).is_err() {
            record.clear();
        }
        let joins = &segment.joins[..segment.joins.partition_point(|it| *it <= sequence)];
        let first = joins.last().copied().unwrap_or(segment.first);
        let second = record.time_ms.max(0) as u64 / 1_000;
        let mut add = |AccessTerm([kind, term])| {
            entries.push([kind, term, !second, segment.node, segment.chain, first]);
        };
        let term = if record.is_read() {
            AccessTerm::person
        } else {
            AccessTerm::mention
        };
        for person in &record.person_ids {
            add(term(*person));
        }
        if previous_slot.replace((first, second)) != Some((first, second))
            || record.principal != previous.principal
            || record.organisation != previous.organisation
        {
            add(AccessTerm::ALL);
            add(AccessTerm::principal(&record.principal));
            if !record.organisation.is_empty() {
                add(AccessTerm::organisation(&record.organisation));
            }
            std::mem::swap(&mut record, &mut previous);
        }
    }
    entries
}

pub(crate) fn short_hash(bytes: &[u8]) -> u64 {
    word(blake3::hash(bytes).as_bytes(), 0)
}

fn segment_key(id: ChainId, next: u64) -> Vec<u8> {
    words(&[id.node, id.chain, next])
}

fn words(words: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(8 * words.len());
    for word in words {
        bytes.extend_from_slice(&word.to_be_bytes());
    }
    bytes
}

fn word(bytes: &[u8], at: usize) -> u64 {
    bytes
        .as_chunks()
        .0
        .get(at)
        .copied()
        .map_or(0, u64::from_be_bytes)
}

fn encode(key: &[u8], message: &impl Message) -> Vec<u8> {
    codec::seal(Kind::AccessValue, key, &message.encode_to_vec())
}

fn decode<M: Message + Default>(key: &[u8], value: &[u8]) -> Option<M> {
    M::decode(Bytes::copy_from_slice(
        codec::open(Kind::AccessValue, key, value).ok()?,
    ))
    .ok()
}
