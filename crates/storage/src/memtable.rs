//! A memtable of a few sorted arrays, for families whose keys arrive in no order.
//!
//! RocksDB's skip list misses the processor's caches about ten times for each such key. Here an
//! insert appends the key's first bytes and a pointer. The appended keys become a sorted run when
//! they are read or numerous, and runs of similar length are merged, both in sequential passes.
#![expect(unsafe_code, reason = "RocksDB's memtable interface is C++")]

use std::ffi::c_void;

use rocksdb::{AsRawPtr as _, Options};

unsafe extern "C" {
    fn bny_use_sorted_runs(options: *mut c_void);
}

/// The family must have the default comparator, which orders keys by their bytes.
pub(crate) fn use_sorted_runs(options: &mut Options) {
    // SAFETY: the pointer is valid, and the exclusive borrow permits the change.
    unsafe { bny_use_sorted_runs(options.as_raw_ptr().cast()) }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use rand::{RngExt as _, SeedableRng as _};
    use rand_chacha::ChaCha8Rng;
    use rocksdb::{DB, WriteBatch, WriteOptions};

    use super::*;

    fn open(root: &tempfile::TempDir, name: &str, change: fn(&mut Options)) -> DB {
        let mut options = Options::default();
        options.create_if_missing(true);
        change(&mut options);
        DB::open(&options, root.path().join(name)).unwrap()
    }

    fn write(db: &DB, batch: WriteBatch) {
        let mut unlogged = WriteOptions::default();
        unlogged.disable_wal(true);
        db.write_opt(batch, &unlogged).unwrap();
    }

    /// Many keys repeat, share their first 16 bytes, or differ only in trailing zeros.
    fn key(rng: &mut ChaCha8Rng) -> Vec<u8> {
        let mut key = vec![0; [0, 0, 7, 14][rng.random_range(0..4)]];
        let rest = 0..rng.random_range(0..6);
        key.extend(rest.map(|_| [0, 1, 127, 128, 255][rng.random_range(0..5)]));
        key
    }

    #[test]
    fn reads_equal_those_of_the_skip_list() {
        let root = tempfile::tempdir().unwrap();
        let dbs = [
            open(&root, "runs", use_sorted_runs),
            open(&root, "list", |_| {}),
        ];
        let rng = &mut ChaCha8Rng::seed_from_u64(1);
        let mut snapshots = Vec::new();
        for round in 0..200 {
            let length = if round % 50 == 7 { 9_000 } else { round % 40 };
            let changes: Vec<_> = (0..length)
                .map(|_| (key(rng), rng.random::<[u8; 2]>()))
                .collect();
            for db in &dbs {
                let mut batch = WriteBatch::default();
                for (key, value) in &changes {
                    match value[0] {
                        ..50 => batch.delete(key),
                        _ => batch.put(key, value),
                    }
                }
                write(db, batch);
                if round % 80 == 79 {
                    db.flush().unwrap();
                }
            }
            snapshots.push(dbs.each_ref().map(DB::snapshot));
            let [ours, theirs] = &snapshots[rng.random_range(round / 2..=round)];
            let mut cursors = [ours.raw_iterator(), theirs.raw_iterator()];
            for _ in 0..100 {
                let key = key(rng);
                assert_eq!(ours.get(&key), theirs.get(&key), "round {round}");
                let step = rng.random_range(0..if cursors[1].valid() { 12 } else { 4 });
                for cursor in &mut cursors {
                    match step {
                        0 => cursor.seek(&key),
                        1 => cursor.seek_for_prev(&key),
                        2 => cursor.seek_to_first(),
                        3 => cursor.seek_to_last(),
                        4..8 => cursor.prev(),
                        _ => cursor.next(),
                    }
                }
                assert_eq!(cursors[0].item(), cursors[1].item(), "round {round}");
            }
        }
    }

    #[test]
    fn a_reader_finds_all_that_was_written_before_it_began() {
        const KEYS: u32 = 20_000;
        let root = tempfile::tempdir().unwrap();
        let db = open(&root, "runs", use_sorted_runs);
        let written = AtomicU32::new(0);
        let key = |number: u32| number.reverse_bits().to_be_bytes();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                for first in (0..KEYS).step_by(10) {
                    let mut batch = WriteBatch::default();
                    (first..first + 10).for_each(|number| batch.put(key(number), b""));
                    write(&db, batch);
                    written.store(first + 10, Ordering::SeqCst);
                }
            });
            let mut expected = 0;
            while expected < KEYS {
                expected = written.load(Ordering::SeqCst);
                let found = db.iterator(rocksdb::IteratorMode::Start).count() as u32;
                assert!(found >= expected && found.is_multiple_of(10), "{found}");
            }
        });
    }
}
