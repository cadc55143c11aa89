//! Access chains: from the journal to the access store, through pruning, restarts and damage.

use banyan_storage::{AccessTerm, ChainError, Stores};
use banyan_wire::internal_v1::StoredAccess;
use prost::Message as _;
use rand::{RngExt as _, SeedableRng as _};
use rocksdb::{DB, IteratorMode, Options};

use crate::fixture::open;

/// Record `n` is about person `n % 7`, in second `n / 10`.
fn write(stores: &Stores, count: u64) {
    let next = stores.journal.sequences().end;
    let appends = Vec::from_iter((next..next + count).map(|n| {
        let record = StoredAccess {
            time_ms: n as i64 * 100,
            person_ids: vec![n % 7],
            position: n,
            ..Default::default()
        };
        stores.journal.append_access(record.encode_to_vec())
    }));
    for append in appends {
        append.wait().unwrap();
    }
}

#[test]
fn repeated_and_overlapping_segments_store_each_record_once() {
    let directory = tempfile::tempdir().unwrap();
    let mut rng = rand_chacha::ChaCha8Rng::seed_from_u64(1);
    for _ in 0..3 {
        let stores = open(directory.path());
        write(&stores, 600);
        let id = stores.journal.chain().unwrap().unwrap();
        let mut head = stores.access.heads().unwrap().of(id);
        while head.next < stores.journal.sequences().end {
            let from = (head.next + 50).saturating_sub(rng.random_range(0..400));
            head = stores
                .access
                .append(Vec::from_iter(stores.journal.segment(from).unwrap()))
                .unwrap()
                .of(id);
            if rng.random_ratio(1, 4) {
                stores.journal.prune(&head).unwrap();
            }
        }
        stores.journal.prune(&head).unwrap();
        assert_eq!(stores.journal.metrics().bytes, 0);
    }
    let store = open(directory.path()).access;
    let (mut found, mut newest) = (Vec::new(), u64::MAX);
    while let Some(hits) = store
        .latest(&[2, 5].map(AccessTerm::person), 1..=newest)
        .unwrap()
    {
        for (id, first) in hits.parts {
            let segment = store.segment(id, first).unwrap().unwrap();
            found.extend(
                segment
                    .part(first)
                    .map(|(_, it)| it.position)
                    .filter(|n| n / 10 == hits.second && matches!(n % 7, 2 | 5)),
            );
        }
        newest = hits.second - 1;
    }
    found.sort_unstable();
    assert_eq!(
        found,
        Vec::from_iter((10..=1_800).filter(|n| matches!(n % 7, 2 | 5)))
    );
}

#[test]
fn changed_records_are_neither_stored_nor_pruned_nor_read() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    write(&stores, 3);
    let good = stores.journal.segment(1).unwrap().unwrap();
    let (id, mut changed) = (good.id(), good.clone());
    changed.records.swap(0, 1);
    let fork = id.start().extend(changed.records.clone()).end();
    assert_eq!(
        stores.access.append(vec![changed]),
        Err(ChainError::Damaged(id, 4))
    );
    stores.access.append(vec![good.clone()]).unwrap();
    assert_eq!(
        stores
            .access
            .append(vec![fork.extend(good.records.clone())]),
        Err(ChainError::Fork(id, 4))
    );
    assert_eq!(stores.journal.prune(&fork), Err(ChainError::Fork(id, 4)));
    assert_eq!(stores.access.is_indexed(&good), Ok(true));
    drop(stores);
    {
        let db = DB::open_cf(
            &Options::default(),
            directory.path().join("access"),
            ["heads", "index"],
        )
        .unwrap();
        let (key, mut value) = db.iterator(IteratorMode::Start).next().unwrap().unwrap();
        value[20] ^= 1;
        db.put(key, value).unwrap();
        let index = db.cf_handle("index").unwrap();
        let (key, _) = db
            .iterator_cf(index, IteratorMode::End)
            .next()
            .unwrap()
            .unwrap();
        db.delete_cf(index, key).unwrap();
    }
    let stores = open(directory.path());
    assert_eq!(
        stores.access.segment(id, 1),
        Err(ChainError::Damaged(id, 4))
    );
    assert_eq!(stores.access.is_indexed(&good), Ok(false));
    assert!(stores.fault().get().is_none());
}

#[test]
fn a_damaged_file_is_told_from_a_store_that_fails() {
    let directory = tempfile::tempdir().unwrap();
    let stores = open(directory.path());
    write(&stores, 3);
    let segment = stores.journal.segment(1).unwrap().unwrap();
    let id = segment.id();
    stores.access.append(vec![segment]).unwrap();
    drop(stores);
    let folder = directory.path().join("access");
    let db = DB::open_cf(&Options::default(), &folder, ["heads", "index"]).unwrap();
    db.flush().unwrap();
    drop(db);
    for entry in folder.read_dir().unwrap() {
        let path = entry.unwrap().path();
        if path.extension().is_some_and(|it| it == "sst") {
            let mut bytes = std::fs::read(&path).unwrap();
            bytes[10] ^= 1;
            std::fs::write(&path, bytes).unwrap();
        }
    }
    let read = open(directory.path()).access.segment(id, 1);
    assert!(matches!(read, Err(ChainError::Corrupt(_))), "{read:?}");
}
