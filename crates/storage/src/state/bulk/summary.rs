//! What an import keeps in memory about the whole state: counts, family links and a key filter.
//!
//! A miss costs far more here than in the [cache](crate::state::cache) of a running node, because
//! tables are rarely merged. So counts are never evicted, and the filter is more precise.

use std::hint::black_box;

use rocksdb::ReadOptions;

use super::links::{self, Id, Links};
use super::segment::Change;
use super::table::{Room, Table};
use crate::fault::Fault;
use crate::state::batch::head;
use crate::state::cache::{COUNTS, KeyHasher};
use crate::state::generation::Generation;
use crate::state::schema::Family;

/// When a filter is full, the next one is added, as far as memory allows. The last takes all
/// further keys, and gradually loses precision.
const FILTER_SIZES: [usize; 3] = [64, 512, 1_536];
/// Those sizes are in MiB.
const BLOCKS_PER_SIZE: usize = if cfg!(test) { 1 } else { 1 << 14 };
/// 21 bits per key, for 0.02% false positives.
const KEYS_PER_BLOCK: usize = 24;
/// Turns the hash of a term into that of all its further persons, which lies in the same block.
const OTHERS: u64 = 0x85eb_ca6b;
/// Changes whose memory is fetched together.
const PREFETCHED: usize = 64;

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

/// Where the summary looks for an index key.
#[derive(PartialEq)]
pub(super) enum Probe {
    /// The key, padded and followed by its length.
    Count([u8; 16]),
    /// The hash for the filters, and the key if it could be a link.
    Filter(u64, Option<Id>),
}

impl Probe {
    /// None for keys that the summary ignores.
    pub(super) fn of(hasher: &KeyHasher, key: &[u8]) -> Option<Self> {
        if key.len() < 16 && COUNTS.contains(key.first()?) {
            return Some(Self::Count((head(key) | key.len() as u128).to_be_bytes()));
        }
        Some(match links::term_of(key) {
            Some(term) => Self::Filter(hasher.hash(Family::Indexes, term)? ^ OTHERS, None),
            None => Self::Filter(hasher.hash(Family::Indexes, key)?, links::id(key)),
        })
    }
}

/// A sealed value, which is empty once deleted.
#[derive(Default)]
enum Count {
    /// It did not fit.
    #[default]
    Unknown,
    Short(u8, [u8; 22]),
    Long(Box<[u8]>),
}

impl Count {
    fn set(&mut self, value: &[u8], room: &mut Room) {
        let allocated = |value: &[u8]| value.len().next_multiple_of(16);
        if let Self::Long(old) = self {
            room.0 += allocated(old);
        }
        let mut short = [0; _];
        *self = if value.len() <= short.len() {
            short[..value.len()].copy_from_slice(value);
            Self::Short(value.len() as u8, short)
        } else if room.take(allocated(value)).is_some() {
            Self::Long(value.into())
        } else {
            Self::Unknown
        };
    }

    fn get(&self) -> Option<&[u8]> {
        match self {
            Self::Unknown => None,
            Self::Short(length, bytes) => Some(&bytes[..usize::from(*length)]),
            Self::Long(bytes) => Some(bytes),
        }
    }
}

pub(super) struct Summary {
    pub(super) links: Links,
    pub(super) hasher: KeyHasher,
    /// Counts that do not fit go into the filter.
    counts: Table<16, Count>,
    /// For counts and links.
    room: Room,
    /// No link is added once so little room is left, because counts are read more often.
    reserve: usize,
    filters: Vec<Vec<Block>>,
    /// Blocks that further filters may take.
    blocks_left: usize,
    /// Keys that the last filter can still take.
    keys_left: usize,
    /// The tags of the keys in the filters.
    tags: [bool; 256],
}

impl Summary {
    /// A quarter of the bytes are for the filters.
    fn new(hasher: KeyHasher, bytes: usize) -> Self {
        Self {
            links: Links::default(),
            hasher,
            counts: Table::default(),
            room: Room(bytes / 4 * 3),
            reserve: bytes / 32,
            filters: Vec::new(),
            blocks_left: (bytes / 4 / size_of::<Block>()).max(1),
            keys_left: 0,
            tags: [false; 256],
        }
    }

    /// Reads what earlier imports have stored. The summary never grows beyond `bytes`.
    pub(super) fn of(
        generation: &Generation,
        hasher: KeyHasher,
        bytes: usize,
    ) -> Result<Self, Fault> {
        let (mut summary, family) = (Self::new(hasher, bytes), Family::Indexes);
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        let indexes = generation.family(family)?;
        let mut stored = generation.db.raw_iterator_cf_opt(indexes, options);
        stored.seek_to_first();
        // Stored terms do not say whether they are a family's, so they must leave room for new ones.
        let half = summary.room.0 / 2;
        while let Some((key, value)) = stored.item() {
            let value = Some(value);
            if let Some(probe) = Probe::of(&summary.hasher, key) {
                summary.note(Change { family, key, value }, &probe, summary.room.0 > half);
            }
            stored.next();
        }
        let status = stored.status();
        status.map_err(|error| Fault::of_rocksdb("state", "scan of the indexes", &error))?;
        Ok(summary)
    }

    /// Takes every change of the indexes, in the order in which they were made.
    pub(super) fn extend<'a>(
        &mut self,
        mut changes: impl Iterator<Item = Change<'a>>,
        is_link: impl Fn(&Id) -> bool,
    ) {
        let mut chunk = Vec::with_capacity(PREFETCHED);
        loop {
            let probed = changes.by_ref().filter_map(|change| {
                let probe = Probe::of(&self.hasher, change.key)?;
                let is_link = matches!(&probe, Probe::Filter(_, Some(id)) if is_link(id));
                Some((change, probe, is_link))
            });
            chunk.extend(probed.take(PREFETCHED));
            if chunk.is_empty() {
                return;
            }
            for (_, probe, is_link) in &chunk {
                self.prefetch_one(probe);
                if let (Probe::Filter(_, Some(id)), true) = (probe, is_link) {
                    self.links.prefetch(id);
                }
            }
            for (change, probe, is_link) in chunk.drain(..) {
                self.note(change, &probe, is_link);
            }
        }
    }

    /// Loads what these look-ups will read. In short loops the processor overlaps the cache misses.
    pub(super) fn prefetch(&self, probes: &[Probe]) {
        probes.iter().for_each(|it| self.prefetch_one(it));
        for probe in probes {
            if let Probe::Filter(hash, Some(id)) = probe
                && !excludes(&self.filters, *hash)
            {
                self.links.prefetch(id);
            }
        }
    }

    fn prefetch_one(&self, probe: &Probe) {
        match probe {
            Probe::Count(id) => self.counts.prefetch(id),
            Probe::Filter(hash, _) => {
                for filter in &self.filters {
                    black_box(filter[locate(*hash, filter.len()).0].0[0]);
                }
            }
        }
    }

    fn note(&mut self, change: Change<'_>, probe: &Probe, is_link: bool) {
        match probe {
            Probe::Count(id) => {
                if let Some(count) = self.counts.entry(id, &mut self.room) {
                    count.set(change.value.unwrap_or_default(), &mut self.room);
                } else if let Some(hash) = self.hasher.hash(Family::Indexes, change.key) {
                    self.insert(change.key[0], hash);
                }
            }
            Probe::Filter(hash, id) => {
                let is_new = self.insert(change.key[0], *hash);
                if let Some(id) = id {
                    let fits = self.room.0 > self.reserve;
                    if is_link && fits && excludes(&self.filters, hash ^ OTHERS) {
                        self.links.keep(id, &mut self.room);
                    } else if is_new {
                        // It was never written, so there is no copy to update.
                        return;
                    }
                }
                self.links.note(change, &mut self.room);
            }
        }
    }

    /// Adds a key to the filters. Returns whether it is certainly new.
    fn insert(&mut self, tag: u8, hash: u64) -> bool {
        self.tags[usize::from(tag)] = true;
        if !excludes(&self.filters, hash) {
            return false;
        }
        if self.keys_left == 0
            && self.blocks_left > 0
            && let Some(size) = FILTER_SIZES.get(self.filters.len())
        {
            let mut blocks = size * BLOCKS_PER_SIZE;
            // A small last filter would soon be overloaded.
            if self.blocks_left < 3 * blocks {
                blocks = self.blocks_left;
            }
            self.filters.push(vec![Block::default(); blocks]);
            self.blocks_left -= blocks;
            self.keys_left = blocks * KEYS_PER_BLOCK;
        }
        self.keys_left = self.keys_left.saturating_sub(1);
        if let Some(filter) = self.filters.last_mut() {
            let (block, bits) = locate(hash, filter.len());
            for (word, bit) in filter[block].0.iter_mut().zip(bits) {
                *word |= bit;
            }
        }
        true
    }

    /// None if the key must be searched for, `Some(None)` if it is known to be absent.
    pub(super) fn get(&self, family: Family, key: &[u8]) -> Option<Option<&[u8]>> {
        if family != Family::Indexes {
            return None;
        }
        let hash = match Probe::of(&self.hasher, key)? {
            Probe::Filter(hash, _) => hash,
            Probe::Count(id) => match self.counts.get(&id) {
                Some(count) => return count.get().map(|it| (!it.is_empty()).then_some(it)),
                None => self.hasher.hash(family, key)?,
            },
        };
        (!self.tags[usize::from(key[0])] || excludes(&self.filters, hash)).then_some(None)
    }

    /// Whether a range certainly holds no key.
    pub(super) fn excludes_range(&self, family: Family, from: &[u8], until: &[u8]) -> bool {
        // All further persons of a term share one hash.
        links::term_of_range(from, until).is_some() && self.get(family, from) == Some(None)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::codec::{Kind, seal};
    use crate::state::schema::search::TERM;
    use crate::state::schema::{NAME, PAGE, PIN};

    fn key(tag: u8, number: u32) -> Vec<u8> {
        [&[tag, 0][..], &number.to_be_bytes()].concat()
    }

    fn put(summary: &mut Summary, key: &[u8], value: Option<&[u8]>, is_link: bool) {
        let family = Family::Indexes;
        summary.extend([Change { family, key, value }].into_iter(), |_| is_link);
    }

    #[test]
    fn beyond_its_memory_it_knows_less_but_nothing_wrong() {
        for bytes in [0, 100_000] {
            let mut summary = Summary::new(KeyHasher::default(), bytes);
            let keys = || (0..8_000).flat_map(|it| [PIN, PAGE, NAME].map(|tag| key(tag, it)));
            let [one, two] = [1, 2].map(u64::to_be_bytes);
            for plain in [Some(&one[..]), None, Some(&[7; 40]), Some(&two)] {
                let sealed = |key: &[u8]| plain.map(|it| seal(Kind::StateValue, key, it));
                for key in keys() {
                    put(
                        &mut summary,
                        &key,
                        sealed(&key).as_deref(),
                        plain == Some(&one),
                    );
                }
                let mut used = 64 * summary.filters.iter().map(Vec::len).sum::<usize>();
                for key in keys() {
                    if let Some(known) = summary.get(Family::Indexes, &key) {
                        assert_eq!(known, sealed(&key).as_deref());
                        used += 40;
                    }
                    if let Some(known) = summary.links.get(&key) {
                        assert_eq!(Some(&known[..]), plain);
                        used += 10;
                    }
                }
                assert!(used <= bytes.max(64), "{used}");
                assert!(plain != Some(&two) || used > bytes / 2, "{used}");
            }
        }
    }

    #[test]
    fn a_term_is_not_kept_after_its_further_persons() {
        let mut summary = Summary::new(KeyHasher::default(), 1 << 20);
        let other = |person: u64| [&[TERM; 13][..], &person.to_be_bytes()].concat();
        assert!(summary.excludes_range(Family::Indexes, &other(0), &other(9)));
        put(&mut summary, &other(2), Some(b"a"), true);
        put(&mut summary, &[TERM; 13], Some(b"a"), true);
        assert!(!summary.excludes_range(Family::Indexes, &other(0), &other(9)));
        assert_eq!(summary.links.range(&other(0), &other(9)), None);
    }

    #[test]
    fn absent_keys_rarely_need_a_search() {
        let mut summary = Summary::new(KeyHasher::default(), 1 << 20);
        (0..20_000).for_each(|it| put(&mut summary, &key(PIN, it), Some(b"a"), false));
        let is_unknown = |it: &u32| summary.get(Family::Indexes, &key(PIN, *it)).is_none();
        assert!((20_000..120_000).filter(is_unknown).count() < 300);
    }
}
