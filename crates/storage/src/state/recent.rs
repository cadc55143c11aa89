//! Records that were recently looked up by PIN.
//!
//! The contents are true for exactly one of RocksDB's sequence numbers, and only snapshots with
//! that number read or add to them. Apply carries them over each of its writes by removing what it
//! changed. After any other write they are unused, and apply's next write drops them.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Mutex, MutexGuard};

use rocksdb::{DB, WriteBatch, WriteBatchIteratorCf, WriteOptions};

use super::cache::rows::Rows;
use super::schema;
use crate::codec::{self, Kind};

/// The length of a version's key without the version number.
const PERSON_KEY_BYTES: usize = 9;

pub(super) struct Recent {
    bytes: usize,
    hasher: RandomState,
    contents: Mutex<Contents>,
}

struct Contents {
    sequence: u64,
    /// Allocated by the first look-up.
    rows: Option<Rows>,
}

/// The row that depends on a stored key. All versions of a person share one.
fn row_of(key: &[u8]) -> Option<&[u8]> {
    match *key.first()? {
        schema::PIN => Some(key),
        schema::VERSION => key.get(..PERSON_KEY_BYTES),
        _ => None,
    }
}

impl Recent {
    pub(super) fn new(db: &DB, bytes: usize) -> Self {
        Self {
            bytes,
            hasher: RandomState::new(),
            contents: Mutex::new(Contents {
                sequence: db.latest_sequence_number(),
                rows: None,
            }),
        }
    }

    /// A poisoned lock turns the cache off.
    fn at(&self, sequence: u64) -> Option<MutexGuard<'_, Contents>> {
        self.contents
            .lock()
            .ok()
            .filter(|it| it.sequence == sequence)
    }

    /// What was put for `key`, if it is true for a snapshot at `sequence`.
    pub(super) fn get<T>(
        &self,
        sequence: u64,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Option<T>,
    ) -> Option<T> {
        let row = row_of(key)?;
        let hash = self.hasher.hash_one(row);
        let contents = self.at(sequence)?;
        let sealed = contents.rows.as_ref()?.get(hash, row)??;
        decode(codec::open(Kind::StateValue, row, sealed).ok()?)
    }

    /// Remembers what a snapshot at `sequence` found for `key`.
    pub(super) fn put(&self, sequence: u64, key: &[u8], plain: &[u8]) {
        let Some(row) = row_of(key) else { return };
        let hash = self.hasher.hash_one(row);
        let sealed = codec::seal(Kind::StateValue, row, plain);
        if let Some(mut contents) = self.at(sequence) {
            let rows = contents.rows.get_or_insert_with(|| Rows::new(self.bytes));
            rows.put(hash, row, Some(&sealed));
        }
    }

    /// Writes a batch, and keeps the rows that it does not change.
    pub(super) fn write(
        &self,
        db: &DB,
        batch: WriteBatch,
        options: &WriteOptions,
    ) -> Result<(), rocksdb::Error> {
        let mut changed = Changed {
            hasher: &self.hasher,
            rows: Vec::new(),
            keys: 0,
        };
        if self.contents.lock().is_ok_and(|it| it.rows.is_some()) {
            batch.iterate_cf(&mut changed);
        }
        db.write_opt(batch, options)?;
        if let Ok(mut contents) = self.contents.lock() {
            let sequence = db.latest_sequence_number();
            // Each written key takes one number, so a difference is a change that was not seen.
            if contents.sequence + changed.keys != sequence {
                contents.rows = None;
            }
            if let Some(rows) = &mut contents.rows {
                for hash in changed.rows {
                    rows.forget(hash);
                }
            }
            contents.sequence = sequence;
        }
        Ok(())
    }
}

/// Collects the hashes of the rows that a batch changes, and counts its keys.
struct Changed<'a> {
    hasher: &'a RandomState,
    rows: Vec<u64>,
    keys: u64,
}

impl WriteBatchIteratorCf for Changed<'_> {
    fn delete_cf(&mut self, _: u32, key: &[u8]) {
        self.keys += 1;
        self.rows
            .extend(row_of(key).map(|row| self.hasher.hash_one(row)));
    }

    fn put_cf(&mut self, family: u32, key: &[u8], _: &[u8]) {
        self.delete_cf(family, key);
    }

    fn merge_cf(&mut self, family: u32, key: &[u8], _: &[u8]) {
        self.delete_cf(family, key);
    }
}

#[cfg(test)]
mod tests {
    use banyan_domain::{PersonId, VersionNumber};

    use super::*;

    #[test]
    fn a_row_is_served_only_while_it_is_true() {
        let root = tempfile::tempdir().unwrap();
        let db = DB::open_default(root.path()).unwrap();
        let recent = Recent::new(&db, 1 << 20);
        let version = |person, number| schema::version_key(PersonId(person), VersionNumber(number));
        let (key, pin) = (version(1, 1), [schema::PIN, 1]);
        let now = || db.latest_sequence_number();
        let has = |at, key: &[u8]| recent.get(at, key, |it| Some(it == b"row")) == Some(true);
        let write = |change: &dyn Fn(&mut WriteBatch)| {
            let mut batch = WriteBatch::default();
            change(&mut batch);
            recent.write(&db, batch, &WriteOptions::default()).unwrap();
        };

        let old = now();
        recent.put(old, &key, b"row");
        write(&|it| it.put(version(2, 1), b""));
        assert!(has(now(), &key), "another person changed");
        assert!(!has(old, &key), "an older snapshot reads nothing");
        write(&|it| it.put(version(1, 2), b""));
        assert!(!has(now(), &key), "a new version");
        recent.put(old, &key, b"row");
        assert!(!has(now(), &key), "an older snapshot adds nothing");

        recent.put(now(), &pin, b"row");
        assert!(has(now(), &pin));
        write(&|it| it.delete(pin));
        assert!(!has(now(), &pin), "a deleted PIN");

        recent.put(now(), &key, b"row");
        db.put(version(1, 3), b"").unwrap();
        assert!(!has(now(), &key), "a write that bypassed the cache");
        write(&|it| it.put(version(2, 2), b""));
        assert!(!has(now(), &key), "the write after it");
    }
}
