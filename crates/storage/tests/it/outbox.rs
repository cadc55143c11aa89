//! The outbox through everything that happens to a data directory.

use std::fs;
use std::path::{Path, PathBuf};

use banyan_storage::outbox::{read, salvage};
use banyan_storage::{Fault, OpenError, Pace, ScrubError, Staging, StoreOptions, Stores};
use banyan_wire::internal_v1::StoredOutboxItem;
use banyan_wire::v1::OutboxState;
use tempfile::tempdir;

use crate::encryption::{close, contents, convert, encrypted, states};
use crate::fixture::{identity, open, open_with, options, run};
use crate::install::{install, transfer};
use crate::workload::Workload;

const SECRET: &str = "Xuqzvwkjy";

fn items() -> Vec<StoredOutboxItem> {
    Vec::from_iter((1..=20).map(|sequence| StoredOutboxItem {
        sequence,
        state: OutboxState::Waiting.into(),
        note: SECRET.repeat(1_000),
        ..Default::default()
    }))
}

fn filled(path: &Path, options: &StoreOptions) -> Stores {
    let stores = open_with(path, options).unwrap();
    for pair in items().chunks(2) {
        stores.outbox().write(pair, &[]).unwrap();
    }
    stores
}

fn is_whole(stores: &Stores) -> bool {
    stores.outbox().after(0, 99).unwrap() == items() && stores.outbox().open_items() == 20
}

fn scrub(stores: &Stores) -> Result<(), ScrubError> {
    let runtime = tokio::runtime::Builder::new_current_thread().build();
    let stores = stores.clone();
    runtime
        .unwrap()
        .block_on(Pace::run(1 << 30, move |pace| stores.scrub_local(pace)))
}

fn largest_file(path: &Path) -> (PathBuf, Vec<u8>) {
    let files = contents(&path.join("outbox")).into_iter();
    files.max_by_key(|it| it.1.len()).unwrap()
}

fn flip_bit(path: &Path) {
    let (file, mut bytes) = largest_file(path);
    bytes[50_000] ^= 1;
    fs::write(file, bytes).unwrap();
}

#[test]
fn it_is_created_by_the_first_write_and_counts_open_items() {
    let root = tempdir().unwrap();
    let stores = open(root.path());
    stores.outbox().write(&[], &[]).unwrap();
    assert!(stores.outbox().after(0, 9).unwrap().is_empty());
    assert!(stores.outbox().write(&[], &[0]).is_err());
    scrub(&stores).unwrap();
    close(stores);
    // This also stands for a creation that was interrupted.
    fs::create_dir(root.path().join("outbox")).unwrap();

    let (stores, mut items) = (filled(root.path(), &options()), items());
    items[0].set_state(OutboxState::Accepted);
    items[1].set_state(OutboxState::Withdrawn);
    items[1].withdrawal_pending = true;
    stores.outbox().write(&items[..2], &[3]).unwrap();
    assert_eq!(stores.outbox().open_items(), 18);
    close(stores);
    let stores = open(root.path());
    assert_eq!(stores.outbox().open_items(), 18);
    assert!(stores.outbox().after(2, 2).unwrap() == items[3..5]);
    assert!(stores.outbox().after(u64::MAX, 2).unwrap().is_empty());
    let found = [0, 1, 3].map(|it| stores.outbox().get(it).unwrap());
    assert!(found == [None, Some(items[0].clone()), None]);
    close(stores);
}

#[test]
fn it_is_encrypted_and_rotated_with_the_directory() {
    let (root, keyed) = (tempdir().unwrap(), encrypted());
    let is_exposed = || {
        let mut files = contents(root.path()).into_values();
        files.any(|it| String::from_utf8_lossy(&it).contains(SECRET))
    };
    close(filled(root.path(), &options()));
    assert!(is_exposed());
    let stores = filled(root.path(), &keyed);
    convert(&stores);
    stores.encryption().unwrap().rotate_data_key().unwrap();
    convert(&stores);
    assert_eq!(states(&stores), "active");
    stores.outbox().write(&items()[..1], &[]).unwrap();
    close(stores);
    assert!(!is_exposed());
    assert!(read(root.path(), "test", &keyed).unwrap() == items());
    for wrong in [options(), encrypted()] {
        assert!(matches!(
            read(root.path(), "test", &wrong),
            Err(OpenError::Key(_))
        ));
    }
}

#[test]
fn loss_is_refused_without_changing_what_is_left() {
    let losses: [fn(&Path); 5] = [
        |it| fs::remove_dir_all(it.join("outbox")).unwrap(),
        |it| fs::remove_file(it.join("outbox/CURRENT")).unwrap(),
        |it| fs::remove_file(largest_file(it).0).unwrap(),
        |it| {
            let (file, bytes) = largest_file(it);
            fs::write(file, &bytes[..bytes.len() - 1]).unwrap();
        },
        flip_bit,
    ];
    for (case, lose) in losses.iter().enumerate() {
        let (root, keyed) = (tempdir().unwrap(), encrypted());
        close(filled(root.path(), &keyed));
        lose(root.path());
        let before = contents(root.path());
        for error in [
            open_with(root.path(), &keyed).err(),
            read(root.path(), "test", &keyed).err(),
        ] {
            assert!(
                matches!(error, Some(OpenError::Outbox { .. })),
                "{case}: {error:?}"
            );
        }
        assert!(contents(root.path()) == before, "{case}");
    }
}

#[test]
fn a_scrub_finds_damage_and_a_salvage_reads_past_it() {
    for in_table in [false, true] {
        let (root, mut keyed) = (tempdir().unwrap(), encrypted());
        keyed.compression = false;
        let stores = filled(root.path(), &keyed);
        if in_table {
            scrub(&stores).unwrap();
        }
        flip_bit(root.path());
        if in_table {
            assert!(matches!(scrub(&stores), Err(ScrubError::Damaged(it)) if it.store == "outbox"));
        }
        close(stores);
        assert!(open_with(root.path(), &keyed).is_err());
        let saved = salvage(root.path(), "test", &keyed).unwrap();
        assert!((14..20).contains(&saved.len()), "{}", saved.len());
        assert!(
            saved
                .iter()
                .all(|it| it.state() == OutboxState::NeedsReview)
        );
    }
}

#[test]
fn it_outlasts_a_snapshot_a_full_disk_a_repair_and_the_end_of_its_node() {
    let (root, other, keyed) = (tempdir().unwrap(), tempdir().unwrap(), encrypted());
    let (stores, donor) = (filled(root.path(), &keyed), open(other.path()));
    run(&donor, &[Workload::new(1).entry(10).0]);
    install(
        &stores,
        transfer(&stores, &donor.state.checkpoint().wait().unwrap()),
    )
    .unwrap();
    close(donor);
    assert!(is_whole(&stores));

    stores.disk().fill();
    assert!(stores.outbox().write(&[], &[1]).is_err());
    assert!(stores.fault().get().unwrap().cause.contains("No space"));
    stores.fault().set(Fault::damage("state", "a test"));
    close(stores);
    let stores = Stores::open_for_repair(root.path(), &identity(), &keyed, 1).unwrap();
    assert!(is_whole(&stores));

    assert!(matches!(
        read(root.path(), "test", &keyed),
        Err(OpenError::Locked { .. })
    ));
    stores.mark_rolled_back().unwrap();
    stores.refuse_from_now_on();
    close(stores);
    assert!(read(root.path(), "another", &keyed).is_err());
    assert!(read(&root.path().join("outbox"), "test", &keyed).is_err());
    // An unfinished first start would erase the directory.
    fs::rename(
        root.path().join("identity.json"),
        root.path().join("identity.forming"),
    )
    .unwrap();
    assert!(open_with(root.path(), &keyed).is_err());
    assert!(read(root.path(), "test", &keyed).unwrap() == items());
}

#[test]
fn a_restore_finds_it_wherever_an_earlier_one_was_interrupted() {
    let names = [
        "identity.json",
        "outbox.watermark",
        "outbox",
        "keyring.json",
        "keyring.spare.json",
        "log",
    ];
    let leaving = names.map(|it| (".", "replaced-1", it));
    let arriving = names.map(|it| ("restoring", ".", it));
    let moves = Vec::from_iter(leaving.iter().chain(arriving.iter().rev()));
    for done in 0..=moves.len() {
        let (root, keyed) = (tempdir().unwrap(), encrypted());
        let path = |name| root.path().join(name);
        close(filled(root.path(), &keyed));
        close(filled(&path("restoring"), &keyed));
        fs::remove_dir_all(path("state")).unwrap();
        fs::remove_dir_all(path("journal")).unwrap();
        fs::create_dir(path("replaced-1")).unwrap();
        for (from, to, name) in &moves[..done] {
            fs::rename(path(from).join(name), path(to).join(name)).unwrap();
        }
        let found = Staging::begin(root.path()).unwrap().outbox("test", &keyed);
        assert!(found.unwrap() == items(), "after {done} moves");
    }
}
