//! What an import keeps in memory about the whole state: counts, family links and a key filter.
//!
//! A miss costs far more here than in the [cache](crate::state::cache) of a running node, because
//! tables are rarely merged. So counts are never evicted, and the filter is more precise.

use std::collections::HashMap;

use rocksdb::ReadOptions;

use super::links::Links;
use super::segment::Change;
use crate::fault::Fault;
use crate::state::batch::head;
use crate::state::cache::{COUNTS, KeyHasher};
use crate::state::generation::Generation;
use crate::state::schema::Family;

/// About twice the nation's PIN pages and statistics rows. Further counts go into the filter.
const COUNTS_MAX: usize = if cfg!(test) { 100 } else { 7_000_000 };
/// When a filter is full, the next one is added. The last takes all further keys, and loses
/// precision beyond 800 million in total.
const FILTER_SIZES: [usize; 3] = [64, 512, 1_536];
/// Those sizes are in MiB.
const BLOCKS_PER_SIZE: usize = if cfg!(test) { 1 } else { 1 << 14 };
/// 21 bits per key, for 0.02% false positives.
const KEYS_PER_BLOCK: usize = 24;

/// One cache line of a Bloom filter. A key sets one bit in each word.
#[derive(Clone, Default)]
#[repr(align(64))]
struct Block([u64; 8]);

/// The block of a hash, and its bits.
fn locate(hash: u64, blocks: usize) -> (usize, [u64; 8]) {
    let mixed = hash.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 16;
    let bits = std::array::from_fn(|word| 1 << (mixed >> (6 * word) & 63));
    ((((hash >> 32) * blocks as u64) >> 32) as usize, bits)
}

fn excludes(filters: &[Vec<Block>], hash: u64) -> bool {
    // Without an early exit, the filters are fetched from memory at the same time.
    let mut excluded = true;
    for filter in filters {
        let (block, bits) = locate(hash, filter.len());
        let words = filter[block].0.iter().zip(bits);
        excluded &= words.fold(0, |missing, (word, bit)| missing | bit & !word) != 0;
    }
    excluded
}

/// The key of a count as a number; none for any other key.
fn count_id(key: &[u8]) -> Option<u128> {
    (key.len() < 16 && COUNTS.contains(key.first()?)).then(|| head(key) | key.len() as u128)
}

pub(super) struct Summary {
    pub(super) links: Links,
    hasher: KeyHasher,
    /// Sealed values; none once deleted.
    counts: HashMap<u128, Option<Box<[u8]>>>,
    filters: Vec<Vec<Block>>,
    /// Keys that the last filter can still take.
    room: usize,
    /// The tags of the keys in the filters.
    tags: [bool; 256],
}

impl Summary {
    fn new() -> Self {
        Self {
            links: Links::default(),
            hasher: KeyHasher::default(),
            counts: HashMap::new(),
            filters: Vec::new(),
            room: 0,
            tags: [false; 256],
        }
    }

    /// Reads what earlier imports have stored.
    pub(super) fn of(generation: &Generation) -> Result<Self, Fault> {
        let (mut summary, family) = (Self::new(), Family::Indexes);
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        let indexes = generation.family(family)?;
        let mut stored = generation.db.raw_iterator_cf_opt(indexes, options);
        stored.seek_to_first();
        while let Some((key, value)) = stored.item() {
            let value = Some(value);
            if let Some(hash) = summary.note(Change { family, key, value }) {
                summary.insert(hash);
            }
            stored.next();
        }
        let status = stored.status();
        status.map_err(|error| Fault::of_rocksdb("state", "scan of the indexes", &error))?;
        Ok(summary)
    }

    pub(super) fn extend<'a>(&mut self, changes: impl Iterator<Item = Change<'a>>) {
        // A separate, short loop lets the processor overlap the cache misses.
        let hashes: Vec<u64> = changes.filter_map(|it| self.note(it)).collect();
        hashes.into_iter().for_each(|hash| self.insert(hash));
    }

    /// Keeps a count, or returns the hash that the filter needs.
    fn note(&mut self, change: Change<'_>) -> Option<u64> {
        let Change { family, key, value } = change;
        if family != Family::Indexes {
            return None;
        }
        if let Some(id) = count_id(key)
            && (self.counts.len() < COUNTS_MAX || self.counts.contains_key(&id))
        {
            match (self.counts.entry(id).or_default(), value) {
                (Some(old), Some(new)) if old.len() == new.len() => old.copy_from_slice(new),
                (old, new) => *old = new.map(Box::from),
            }
            return None;
        }
        self.links.note(change, || {
            let others = self.hasher.hash(family, &[key, &[0]].concat());
            others.is_some_and(|hash| excludes(&self.filters, hash))
        });
        self.tags[usize::from(*key.first()?)] = true;
        self.hasher.hash(family, key)
    }

    fn insert(&mut self, hash: u64) {
        if self.room == 0
            && let Some(size) = FILTER_SIZES.get(self.filters.len())
        {
            let blocks = size * BLOCKS_PER_SIZE;
            self.filters.push(vec![Block::default(); blocks]);
            self.room = blocks * KEYS_PER_BLOCK;
        }
        self.room = self.room.saturating_sub(1);
        if let Some(filter) = self.filters.last_mut() {
            let (block, bits) = locate(hash, filter.len());
            for (word, bit) in filter[block].0.iter_mut().zip(bits) {
                *word |= bit;
            }
        }
    }

    /// None if the key must be searched for, `Some(None)` if it is known to be absent.
    pub(super) fn get(&self, family: Family, key: &[u8]) -> Option<Option<&[u8]>> {
        if family != Family::Indexes {
            return None;
        }
        if let Some(count) = count_id(key).and_then(|id| self.counts.get(&id)) {
            return Some(count.as_deref());
        }
        let has_tag = self.tags[usize::from(*key.first()?)];
        (!has_tag || excludes(&self.filters, self.hasher.hash(family, key)?)).then_some(None)
    }

    /// Whether a range certainly holds no key.
    pub(super) fn excludes_range(&self, family: Family, from: &[u8], until: &[u8]) -> bool {
        let hash = self.hasher.hash_range(family, from, until);
        hash.is_some_and(|hash| excludes(&self.filters, hash))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::schema::{NAME, PAGE, PIN};

    fn key(tag: u8, number: u32) -> Vec<u8> {
        [&[tag][..], &number.to_be_bytes()].concat()
    }

    fn put(summary: &mut Summary, key: &[u8], value: Option<&[u8]>) {
        let family = Family::Indexes;
        summary.extend([Change { family, key, value }].into_iter());
    }

    #[test]
    fn beyond_its_bounds_it_knows_less_but_nothing_wrong() {
        let mut summary = Summary::new();
        let keys = || (0..30_000).flat_map(|it| [PIN, PAGE, NAME].map(|tag| key(tag, it)));
        for value in [Some(&b"a"[..]), Some(b"b"), None, Some(b"cd")] {
            keys().for_each(|key| put(&mut summary, &key, value));
            let known = keys().filter_map(|key| summary.get(Family::Indexes, &key));
            assert_eq!(Vec::from_iter(known), [value; COUNTS_MAX]);
        }
        assert_eq!((summary.filters.len(), summary.room), (3, 0));
    }

    #[test]
    fn absent_keys_rarely_need_a_search() {
        let mut summary = Summary::new();
        (0..20_000).for_each(|it| put(&mut summary, &key(PIN, it), Some(b"a")));
        let is_unknown = |it: &u32| summary.get(Family::Indexes, &key(PIN, *it)).is_none();
        assert!((20_000..120_000).filter(is_unknown).count() < 300);
    }
}
