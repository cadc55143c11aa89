//! Answers most of apply's look-ups from memory.
//!
//! The apply thread owns the cache and passes every write through it, so it needs no locks and is
//! never stale. Any other write shows in RocksDB's sequence number and empties it.

mod filter;
pub(super) mod rows;
#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::hash::{BuildHasher as _, Hasher as _, RandomState};
use std::sync::Arc;

use banyan_domain::{PersonId, PersonVersion, ViewFault};
use rocksdb::WriteBatch;

use super::ahead::{Ahead, envelopes};
use super::apply::StateEntry;
use super::batch::Changes;
use super::generation::Generation;
use super::records::{Records, Snapshot, open};
use super::schema::{self, Family, search, statistics};
use crate::fault::Fault;
use filter::KeyFilter;
use rows::Rows;

/// Tags of counts, which are read again soon after they are written.
pub(super) const COUNTS: [u8; 7] = [
    schema::META,
    schema::PAGE,
    schema::FULL_PAGES,
    schema::RESIDENTS,
    search::QUALITY,
    statistics::COHORT,
    statistics::EVENTS,
];
/// Tags of large indexes in which apply looks up no single keys.
const UNCACHED: [u8; 8] = [
    schema::tags::REGISTRAR_ENTRY,
    schema::tags::WORK,
    schema::tags::AUDIT_BY_OFFICER,
    schema::tags::BY_AREA,
    schema::NAME,
    schema::DOMICILE,
    schema::TASK,
    search::SEARCH,
];
/// The length of a term with its tag.
const TERM_BYTES: usize = 13;

/// A randomly keyed hash, so that no input can provoke collisions.
#[derive(Clone, Default)]
pub(super) struct KeyHasher(RandomState);

impl KeyHasher {
    /// None for keys that bypass the cache. All further persons of a term share one hash, so that
    /// the filter can tell whether there are any.
    pub(super) fn hash(&self, family: Family, key: &[u8]) -> Option<u64> {
        let mut hasher = self.0.build_hasher();
        match (family, *key.first()?) {
            (Family::Indexes, search::TERM) if key.len() > TERM_BYTES => {
                hasher.write(&key[..TERM_BYTES]);
                hasher.write_u8(0);
            }
            (Family::Indexes, tag) if !UNCACHED.contains(&tag) => hasher.write(key),
            (Family::Markers, schema::META) => hasher.write(key),
            _ => return None,
        }
        Some(hasher.finish())
    }

    /// The hash that all keys of a range share, if it lies within the further persons of a term.
    pub(super) fn hash_range(&self, family: Family, from: &[u8], until: &[u8]) -> Option<u64> {
        match from.split_at_checked(TERM_BYTES)? {
            (term @ [search::TERM, ..], [_, ..]) if until.starts_with(term) => {
                self.hash(family, from)
            }
            _ => None,
        }
    }
}

/// What the apply thread remembers between groups.
pub(super) struct Cache {
    /// The generation and the sequence number that the contents are true for.
    revision: (u64, u64),
    block_cache_bytes: usize,
    hasher: KeyHasher,
    filter: KeyFilter,
    rows: RefCell<Rows>,
}

impl Cache {
    /// Its bounds follow the size of the block cache.
    pub(super) fn new(block_cache_bytes: usize) -> Self {
        Self {
            revision: (0, 0),
            block_cache_bytes,
            hasher: KeyHasher::default(),
            filter: KeyFilter::new(block_cache_bytes / 2),
            rows: RefCell::new(Rows::new(block_cache_bytes / 8)),
        }
    }

    /// Forgets everything, and stops the scan that builds a filter.
    pub(super) fn clear(&mut self) {
        *self = Self::new(self.block_cache_bytes);
    }

    /// The share of absent keys that the filter ruled out when the last group began.
    pub(super) fn filter_effectiveness(&self) -> f64 {
        self.filter.effectiveness()
    }

    /// The current state, for deciding the first group of `entries`.
    pub(super) fn records(
        &mut self,
        generation: &Arc<Generation>,
        entries: &[StateEntry],
        commands_max: usize,
    ) -> Result<Cached<'_>, Fault> {
        let revision = || (generation.number, generation.db.latest_sequence_number());
        let before = revision();
        let snapshot = Snapshot::of(Arc::clone(generation))?;
        snapshot.set_reuse(true);
        if revision() != self.revision {
            self.clear();
            // A write that raced with the snapshot empties the cache once more.
            self.revision = before;
        }
        let envelopes = envelopes(entries, commands_max);
        self.filter
            .maintain(generation, &self.hasher, envelopes.len());
        let mut ahead = Ahead::of(snapshot.reader(), &envelopes);
        if !self.filter.is_effective() {
            let rows = self.rows.get_mut();
            ahead.fetch_keys(snapshot.reader(), &envelopes, |key| {
                let hash = self.hasher.hash(Family::Indexes, key);
                hash.is_none_or(|it| !self.filter.excludes(it) && rows.get(it, key).is_none())
            });
        }
        Ok(Cached {
            cache: self,
            snapshot,
            ahead,
        })
    }
}

/// A snapshot that is read through the cache.
pub(super) struct Cached<'a> {
    cache: &'a mut Cache,
    snapshot: Snapshot,
    ahead: Ahead,
}

impl Cached<'_> {
    /// Updates the cache, and returns the batch that must be written next.
    pub(super) fn into_batch(self, changes: Changes) -> WriteBatch {
        let cache = self.cache;
        // Handled afterwards in tight loops, in which their cache misses overlap.
        let (mut added, mut outdated) = (Vec::new(), Vec::new());
        let batch = changes.into_batch(self.snapshot.reader(), |family, key, value| {
            let Some(hash) = cache.hasher.hash(family, key) else {
                return;
            };
            if value.is_some() {
                added.push(hash);
            }
            if COUNTS.contains(&key[0]) {
                cache.rows.get_mut().put(hash, key, value);
            } else {
                outdated.push(hash);
            }
        });
        cache.filter.insert(&added);
        for hash in outdated {
            cache.rows.get_mut().forget(hash);
        }
        cache.revision.1 += batch.len() as u64;
        batch
    }
}

impl Records for Cached<'_> {
    fn get<T>(
        &self,
        family: Family,
        key: &[u8],
        decode: impl FnOnce(&[u8]) -> Result<T, ViewFault>,
    ) -> Result<Option<T>, ViewFault> {
        let Some(hash) = self.cache.hasher.hash(family, key) else {
            return self.snapshot.get(family, key, decode);
        };
        if family == Family::Indexes && self.cache.filter.excludes(hash) {
            return Ok(None);
        }
        let answer = |found: Option<&[u8]>| found.map(|it| decode(open(key, it)?)).transpose();
        if let Some(found) = self.cache.rows.borrow().get(hash, key) {
            return answer(found);
        }
        if let Some(found) = self.ahead.get(key) {
            return answer(found);
        }
        let found = self.snapshot.sealed(family, key)?;
        // The rows are borrowed if this is called from another look-up's `decode`.
        if let Ok(mut rows) = self.cache.rows.try_borrow_mut() {
            rows.put(hash, key, found.as_deref());
        }
        answer(found.as_deref())
    }

    fn scan(
        &self,
        family: Family,
        from: &[u8],
        until: &[u8],
        visit: impl FnMut(&[u8], &[u8]) -> Result<bool, ViewFault>,
    ) -> Result<(), ViewFault> {
        if let Some(hash) = self.cache.hasher.hash_range(family, from, until)
            && self.cache.filter.excludes(hash)
        {
            return Ok(());
        }
        self.snapshot.scan(family, from, until, visit)
    }

    fn read_ahead(&self, person: PersonId) -> Option<&PersonVersion> {
        self.ahead.record(person)
    }
}
