//! The cache against an uncached snapshot of the same database.

use std::path::Path;
use std::time::{Duration, Instant};

use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::*;
use crate::lock::Hold;
use crate::options::StoreOptions;

fn generation(root: &Path) -> Arc<Generation> {
    let options = StoreOptions::default();
    let shared = options.share(Hold::take(root).unwrap(), Default::default());
    Arc::new(Generation::open(root, 1, &options, &shared.unwrap()).unwrap())
}

fn any_key(rng: &mut impl RngExt) -> (Family, Vec<u8>) {
    let tags = [schema::PIN, schema::NAME, schema::PAGE, search::TERM, 0xff];
    let Some(&tag) = tags.get(rng.random_range(0..=tags.len())) else {
        return (Family::Markers, vec![schema::META, rng.random_range(0..4)]);
    };
    let mut key = vec![tag; TERM_BYTES];
    // Small numbers come up often enough to be cached when they change.
    key[1] = rng.random::<u8>() >> rng.random_range(0..8);
    key.extend(rng.random_bool(0.5).then(|| rng.random_range(0..3_u8)));
    (Family::Indexes, key)
}

fn any_changes(rng: &mut impl RngExt) -> Changes {
    let mut changes = Changes::default();
    for _ in 0..10 {
        let (family, key) = any_key(rng);
        match [0, 8, 8, 30, 5_000].get(rng.random_range(0..6)) {
            Some(&length) => changes.put(family, &key, &vec![rng.random(); length]),
            None => changes.delete(family, &key),
        }
    }
    changes
}

/// The key's value, and the first key from it on in a narrow and in a wide range.
fn read(records: &impl Records, family: Family, key: &[u8]) -> Vec<Option<Vec<u8>>> {
    let mut found = vec![records.get(family, key, |it| Ok(it.to_vec())).unwrap()];
    for shared in [key.len().min(TERM_BYTES), 1] {
        let until = [&key[..shared], &[0xff; 16]].concat();
        let visit = |key: &[u8], _: &[u8]| {
            found.push(Some(key.to_vec()));
            Ok(false)
        };
        records.scan(family, key, &until, visit).unwrap();
    }
    found
}

fn wait_for_filter(cache: &mut Cache, generation: &Arc<Generation>) {
    let deadline = Instant::now() + Duration::from_secs(120);
    loop {
        cache.records(generation, &[], 0).unwrap();
        if cache.filter.is_effective() {
            return;
        }
        assert!(Instant::now() < deadline, "no filter was built");
        std::thread::sleep(Duration::from_millis(1));
    }
}

#[test]
fn reads_are_those_of_the_database_despite_growth_eviction_and_other_writers() {
    // The smallest filter overflows, the next one grows, and the largest has room.
    for bytes in [256, 8 << 10, 1 << 20] {
        let root = tempfile::tempdir().unwrap();
        let (generation, mut cache) = (generation(root.path()), Cache::new(bytes));
        let rng = &mut ChaCha8Rng::seed_from_u64(bytes as u64);
        for group in 0..600 {
            if group == 0 || bytes > 256 && group % 200 == 10 {
                wait_for_filter(&mut cache, &generation);
            }
            let plain = Snapshot::of(Arc::clone(&generation)).unwrap();
            let cached = cache.records(&generation, &[], 0).unwrap();
            for _ in 0..30 {
                let (family, key) = any_key(rng);
                assert_eq!(read(&cached, family, &key), read(&plain, family, &key));
            }
            let batch = cached.into_batch(any_changes(rng));
            if group % 200 == 199 {
                let other = any_changes(rng).into_batch(plain.reader(), |_, _, _| {});
                generation.db.write(other).unwrap();
            }
            generation.db.write(batch).unwrap();
        }
    }
}

#[test]
fn absent_keys_and_written_counts_need_no_read_even_after_a_flush() {
    let root = tempfile::tempdir().unwrap();
    let (generation, mut cache) = (generation(root.path()), Cache::new(1 << 20));
    wait_for_filter(&mut cache, &generation);
    let mut changes = Changes::default();
    changes.put(Family::Indexes, &[schema::PAGE], b"1");
    let cached = cache.records(&generation, &[], 0).unwrap();
    generation.db.write(cached.into_batch(changes)).unwrap();
    let indexes = generation.family(Family::Indexes).unwrap();
    generation.db.flush_cf(indexes).unwrap();

    cache.records(&generation, &[], 0).unwrap();
    let hash = |tag| cache.hasher.hash(Family::Indexes, &[tag]).unwrap();
    assert!(cache.filter.excludes(hash(schema::PIN)));
    let rows = cache.rows.borrow();
    assert!(rows.get(hash(schema::PAGE), &[schema::PAGE]).is_some());
}

#[test]
fn a_filter_that_outgrows_its_memory_stays_in_use() {
    let root = tempfile::tempdir().unwrap();
    let (generation, mut cache) = (generation(root.path()), Cache::new(4 << 10));
    let mut changes = Changes::default();
    // Two bits for each key.
    for number in 0..8_192_u16 {
        let [high, low] = number.to_be_bytes();
        changes.put(Family::Indexes, &[schema::PIN, high, low], b"1");
    }
    let cached = cache.records(&generation, &[], 0).unwrap();
    generation.db.write(cached.into_batch(changes)).unwrap();
    cache.clear();

    let deadline = Instant::now() + Duration::from_secs(120);
    while cache.filter_effectiveness() < 0.4 {
        assert!(Instant::now() < deadline, "no filter was built");
        std::thread::sleep(Duration::from_millis(1));
        cache.records(&generation, &[], 0).unwrap();
    }
    assert!(!cache.filter.is_effective());
}
