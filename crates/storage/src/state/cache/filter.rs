//! One Bloom filter over the index keys of the whole state.
//!
//! RocksDB has a filter in every memtable and table, and must ask one per level to rule a key out.
//! This one takes a single memory access. A background scan adds the stored keys while the apply
//! thread adds those that it writes, and the filter is used only after the scan has succeeded.
//! At its size limit it stays correct, and rules out fewer keys as it fills.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::thread::{self, JoinHandle};

use rocksdb::ReadOptions;

use super::KeyHasher;
use super::rows::place;
use crate::fault::Fault;
use crate::options::COMPACTION_NICE;
use crate::state::core::int_property;
use crate::state::generation::Generation;
use crate::state::schema::Family;

/// Keys per word in a new filter, in one that should grow (about 2% false positives), and in one
/// that is not worth a scan (about 98%).
const LOAD_NEW: usize = 2;
const LOAD_FULL: usize = 6;
const LOAD_MAX: usize = 256;
/// Each growth scans all keys, so it should be rare.
const GROWTH: usize = 16;
/// A filter that rules out a smaller share of the absent keys is too small.
const EFFECTIVE_MIN: f64 = 0.8;
const WORDS_SAMPLED: usize = 256;
const TOO_SMALL: &str = "the key filter is too small, which slows writes: raise \
    storage.memory_budget or storage.block_cache";
const WORDS_MIN: usize = 128 << 10;
/// A state that needs more than the smallest filter is scanned only after a group of this size.
const BUSY_COMMANDS: usize = 64;
/// An iterator pins memtables and tables, so the scan takes a new one after this many keys.
const KEYS_PER_ITERATOR: usize = if cfg!(test) { 7 } else { 100_000 };

/// Each key sets up to four bits of one word.
#[derive(Clone)]
struct Bloom {
    words: Arc<[AtomicU64]>,
    bits_per_key: i32,
    /// The keys that set a new bit through this handle.
    keys: usize,
}

impl Bloom {
    /// A crowded filter does better with fewer bits per key.
    fn new(words: usize, expected_keys: usize) -> Self {
        Self {
            words: (0..words).map(|_| AtomicU64::new(0)).collect(),
            bits_per_key: match expected_keys / words {
                ..12 => 4,
                12..28 => 2,
                _ => 1,
            },
            keys: 0,
        }
    }

    fn effectiveness(&self) -> f64 {
        let sample = &self.words[..self.words.len().min(WORDS_SAMPLED)];
        let fill = |word: &AtomicU64| f64::from(word.load(Relaxed).count_ones()) / 64.0;
        let passed = sample.iter().map(|it| fill(it).powi(self.bits_per_key));
        1.0 - passed.sum::<f64>() / sample.len() as f64
    }

    fn locate(&self, hash: u64) -> (&AtomicU64, u64) {
        let bit = |nth: i32| u64::from(nth < self.bits_per_key) << (hash >> (6 * nth) & 63);
        let word = &self.words[place(hash, self.words.len())];
        (word, bit(0) | bit(1) | bit(2) | bit(3))
    }

    fn excludes(&self, hash: u64) -> bool {
        let (word, bits) = self.locate(hash);
        word.load(Relaxed) & bits != bits
    }

    fn insert(&mut self, hash: u64) {
        if self.excludes(hash) {
            let (word, bits) = self.locate(hash);
            word.fetch_or(bits, Relaxed);
            self.keys += 1;
        }
    }

    /// Only for the last handle. Without branches or locked writes, the cache misses overlap.
    fn insert_unshared(&mut self, hashes: &[u64]) {
        for &hash in hashes {
            let (word, bits) = self.locate(hash);
            let old = word.load(Relaxed);
            word.store(old | bits, Relaxed);
            self.keys += usize::from(old & bits != bits);
        }
    }
}

/// The filter in use, and its successor while that is being built.
pub(super) struct KeyFilter {
    words_max: usize,
    ready: Option<Bloom>,
    building: Option<(Bloom, JoinHandle<Result<usize, Fault>>)>,
    /// Ends the scan, and prevents further ones.
    stopped: Arc<AtomicBool>,
    /// The state was found too large to scan while the load is light.
    awaits_load: bool,
    effectiveness: f64,
    warned: bool,
}

impl KeyFilter {
    pub(super) fn new(bytes_max: usize) -> Self {
        Self {
            words_max: (bytes_max / 8).max(1),
            ready: None,
            building: None,
            stopped: Arc::default(),
            awaits_load: false,
            effectiveness: 0.0,
            warned: false,
        }
    }

    /// The estimated share of absent keys that it rules out.
    pub(super) fn effectiveness(&self) -> f64 {
        self.effectiveness
    }

    pub(super) fn is_effective(&self) -> bool {
        self.effectiveness >= EFFECTIVE_MIN
    }

    /// Whether the state certainly has no index key with this hash.
    pub(super) fn excludes(&self, hash: u64) -> bool {
        self.ready.as_ref().is_some_and(|it| it.excludes(hash))
    }

    pub(super) fn insert(&mut self, hashes: &[u64]) {
        if let Some(bloom) = &mut self.ready {
            // Its scan has been joined.
            bloom.insert_unshared(hashes);
        }
        if let Some((bloom, _)) = &mut self.building {
            hashes.iter().for_each(|hash| bloom.insert(*hash));
        }
    }

    /// Adopts a finished filter, or starts one. All earlier groups must have been written.
    pub(super) fn maintain(
        &mut self,
        generation: &Arc<Generation>,
        hasher: &KeyHasher,
        commands: usize,
    ) {
        let result = self.adopt();
        if let Err(error) = result.and_then(|()| self.grow(generation, hasher, commands)) {
            tracing::warn!(%error, "writes continue more slowly, without the key filter");
            self.ready = None;
            self.stopped.store(true, Relaxed);
        }
        self.effectiveness = self.ready.as_ref().map_or(0.0, Bloom::effectiveness);
        let words = self.ready.as_ref().map(|bloom| bloom.words.len());
        if words == Some(self.words_max) && !self.is_effective() && !self.warned {
            self.warned = true;
            tracing::warn!("{TOO_SMALL}");
        }
    }

    fn adopt(&mut self) -> Result<(), Fault> {
        if let Some((mut bloom, scan)) = self.building.take_if(|(_, scan)| scan.is_finished()) {
            let panicked = |_| Fault::new("state", "the scan of index keys panicked");
            bloom.keys += scan.join().map_err(panicked)??;
            self.ready = Some(bloom);
        }
        Ok(())
    }

    fn grow(
        &mut self,
        generation: &Arc<Generation>,
        hasher: &KeyHasher,
        commands: usize,
    ) -> Result<(), Fault> {
        let is_quiet = commands < BUSY_COMMANDS;
        if self.building.is_some() || self.stopped.load(Relaxed) || self.awaits_load && is_quiet {
            return Ok(());
        }
        let (keys, present) = match &self.ready {
            Some(bloom) => (bloom.keys, bloom.words.len()),
            None => {
                let indexes = Some(generation.family(Family::Indexes)?);
                let all = int_property(&generation.db, indexes, "rocksdb.estimate-num-keys");
                // About a third of the keys bypass the cache.
                (all as usize / 3 * 2, 0)
            }
        };
        if keys > self.words_max * LOAD_MAX {
            return Err(Fault::new("state", TOO_SMALL));
        }
        if keys < present * LOAD_FULL || present == self.words_max {
            return Ok(());
        }
        let smallest = WORDS_MIN.min(self.words_max.div_ceil(32));
        let mut words = (keys / LOAD_NEW).max(smallest).max(present * GROWTH);
        if words > self.words_max / 2 {
            words = self.words_max;
        }
        self.awaits_load = words > WORDS_MIN && is_quiet;
        if self.awaits_load {
            return Ok(());
        }
        let bloom = Bloom::new(words, keys);
        let (generation, stopped) = (Arc::clone(generation), Arc::clone(&self.stopped));
        let (hasher, shared) = (hasher.clone(), bloom.clone());
        let scan = thread::Builder::new()
            .name("state-filter".into())
            .spawn(move || scan(&generation, &hasher, shared, &stopped))
            .map_err(|error| Fault::new("state", format!("starting a thread: {error}")))?;
        self.building = Some((bloom, scan));
        Ok(())
    }
}

impl Drop for KeyFilter {
    fn drop(&mut self) {
        self.stopped.store(true, Relaxed);
        // The scan keeps the database open.
        if let Some((_, scan)) = self.building.take() {
            let _ = scan.join();
        }
    }
}

/// Adds the stored keys, and returns their number. It needs no snapshot: a key that it misses was
/// either deleted, or written later and added by the apply thread.
fn scan(
    generation: &Generation,
    hasher: &KeyHasher,
    mut bloom: Bloom,
    stopped: &AtomicBool,
) -> Result<usize, Fault> {
    let _ = rustix::process::nice(COMPACTION_NICE);
    let indexes = generation.family(Family::Indexes)?;
    let mut next = Some(vec![0]);
    while let Some(from) = next {
        let mut options = ReadOptions::default();
        options.fill_cache(false);
        let mut keys = generation.db.raw_iterator_cf_opt(indexes, options);
        keys.seek(from);
        for _ in 0..KEYS_PER_ITERATOR {
            let Some(key) = keys.key() else { break };
            if stopped.load(Relaxed) {
                return Err(Fault::new("state", "the scan of index keys was stopped"));
            }
            if let Some(hash) = hasher.hash(Family::Indexes, key) {
                bloom.insert(hash);
                keys.next();
            } else {
                let next_tag = [key[0] + 1];
                keys.seek(next_tag);
            }
        }
        keys.status()
            .map_err(|error| Fault::of_rocksdb("state", "scan of index keys", &error))?;
        next = keys.key().map(<[u8]>::to_vec);
    }
    Ok(bloom.keys)
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn a_crowded_filter_degrades_gradually_and_knows_by_how_much() {
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        for (load, expected) in [(6, 0.98), (16, 0.84), (32, 0.61), (64, 0.37), (128, 0.14)] {
            let hashes: Vec<u64> = (0..1_000 * load).map(|_| rng.random()).collect();
            let mut bloom = Bloom::new(1_000, hashes.len());
            bloom.insert_unshared(&hashes);
            assert!(!hashes.iter().any(|hash| bloom.excludes(*hash)));
            let excluded = (0..10_000).filter(|_| bloom.excludes(rng.random())).count();
            for share in [excluded as f64 / 1e4, bloom.effectiveness()] {
                assert!((share - expected).abs() < 0.03, "{load}: {share}");
            }
        }
    }
}
