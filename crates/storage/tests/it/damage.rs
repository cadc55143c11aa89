//! Tables that rot: found before anybody else gets them, and marked for replacement.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use banyan_domain::{Position, ViewFault};
use banyan_storage::{
    CheckpointFile, CheckpointManifest, EntryKind, InstallError, ManifestDigest, Pace, ScrubError,
    StateEntry, Stores, VerifyError,
};

use crate::fixture::{open, run};
use crate::install::{donor, install, receiver, transfer};
use crate::state::await_digests;
use crate::workload::Workload;

/// Reopens the stores, and returns the damage that they remember.
fn damage_after_restart(stores: Stores, directory: &Path) -> Option<String> {
    assert!(stores.fault().get().is_none(), "the node goes on");
    crate::encryption::close(stores);
    open(directory).fault().state_damage()
}

/// The largest table of the state.
fn largest_table(directory: &Path) -> PathBuf {
    let state = directory.join("state");
    let generation = fs::read_to_string(state.join("CURRENT")).unwrap();
    let files = fs::read_dir(state.join(generation.trim())).unwrap();
    files
        .map(|file| file.unwrap().path())
        .filter(|path| path.extension().is_some_and(|name| name == "sst"))
        .max_by_key(|path| fs::metadata(path).unwrap().len())
        .unwrap()
}

#[test]
fn a_checkpoint_that_is_doubted_is_proven_or_replaced() {
    let directory = tempfile::tempdir().unwrap();
    let (stores, checkpoint) = donor(directory.path());
    checkpoint.prove().unwrap();
    // A later one of the same files, whose checksums are known by now; one of them rots.
    let next = StateEntry {
        position: Position {
            term: checkpoint.manifest().term,
            index: 121,
        },
        kind: EntryKind::Blank,
    };
    run(&stores, &[next]);
    let later = stores.state.checkpoint().wait().unwrap();
    let table = |file: &&CheckpointFile| file.name.ends_with(".sst");
    let name = &later.manifest().files.iter().find(table).unwrap().name;
    let path = later.directory().join(name);
    let mut bytes = fs::read(&path).unwrap();
    bytes[10] ^= 1;
    // Not through the link: the state's own file stays as it is.
    fs::remove_file(&path).unwrap();
    fs::write(&path, bytes).unwrap();
    let fault = later.prove().unwrap_err();
    assert!(
        fault.to_string().contains("does not match its checksum"),
        "{fault}"
    );
    drop((checkpoint, later));
    // A leader that finds no checkpoint to send stops, so the replacement must leave no gap.
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let newest = stores.state.newest_checkpoint().unwrap();
        assert_eq!(newest.manifest().index, 121);
        if newest.prove().is_ok() {
            break;
        }
        assert!(Instant::now() < deadline, "it was not replaced");
        std::thread::yield_now();
    }
    assert_eq!(damage_after_restart(stores, directory.path()), None);
}

#[test]
fn a_table_that_rots_before_its_first_checkpoint_is_installed_nowhere() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let stores = open(one.path());
    let mut workload = Workload::new(42);
    let entries: Vec<_> = (0..60).map(|_| workload.entry(6).0).collect();
    run(&stores, &entries);
    let closed = stores.closed();
    drop(stores);
    assert!(closed.wait(Duration::from_secs(60)));
    let table = largest_table(one.path());
    let mut bytes = fs::read(&table).unwrap();
    bytes[10] ^= 1;
    fs::write(&table, bytes).unwrap();

    // The manifest says what is there: every file matches it, here and where it is received.
    let stores = open(one.path());
    let checkpoint = stores.state.checkpoint().wait().unwrap();
    let receiver = receiver(two.path());
    let error = transfer(&receiver, &checkpoint).verified().unwrap_err();
    assert!(
        matches!(
            error,
            InstallError::Verify(VerifyError::Record(ViewFault::Damaged(_)))
        ),
        "{error:?}"
    );
    assert!(receiver.fault().get().is_none(), "the receiver goes on");
    let fault = checkpoint.prove().unwrap_err();
    assert!(fault.damaged, "{fault}");
    drop(checkpoint);
    assert_eq!(
        damage_after_restart(stores, one.path()),
        Some(fault.to_string())
    );
}

#[test]
fn a_checkpoint_at_a_digests_mark_is_held_against_the_digest() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (donor, before) = donor(one.path());
    assert!(
        before
            .manifest()
            .digest
            .is_none_or(|known| known.index <= 120)
    );
    let position = Position {
        term: before.manifest().term,
        index: 121,
    };
    let kind = EntryKind::DigestMark;
    run(&donor, &[StateEntry { position, kind }]);
    await_digests(&donor);
    let checkpoint = donor.state.checkpoint().wait().unwrap();
    let known = checkpoint.manifest().digest.unwrap();
    assert_eq!((known.index, known.blake3, known.entries), {
        let (digest, entries) = donor.state.digest_now().unwrap();
        (121, digest, entries)
    });

    let stores = receiver(two.path());
    // As if the same tables stood for another state.
    let wrong = CheckpointManifest {
        digest: Some(ManifestDigest {
            entries: known.entries + 1,
            ..known
        }),
        ..checkpoint.manifest().clone()
    };
    let incoming = stores.state.begin_install(wrong.clone()).unwrap();
    for (file, _) in incoming.needs().unwrap() {
        let size = usize::try_from(checkpoint.manifest().files[file].size).unwrap();
        let data = checkpoint.read(file, 0, size).unwrap();
        incoming.write(file, 0, &data).unwrap();
    }
    let error = install(&stores, incoming).unwrap_err();
    assert!(
        matches!(
            error,
            InstallError::Verify(VerifyError::Digest { index: 121 })
        ),
        "{error}"
    );
    let incoming = transfer(&stores, &checkpoint);
    install(&stores, incoming).unwrap();
    assert_eq!(
        stores.state.digest_now().unwrap(),
        donor.state.digest_now().unwrap()
    );

    // A backup relies on the scrub to make the same comparison.
    let scrub = |stores: &Stores| {
        let checkpoint = stores.state.newest_checkpoint().unwrap();
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        runtime
            .unwrap()
            .block_on(Pace::run(u64::MAX, move |pace| checkpoint.scrub(pace)))
    };
    scrub(&donor).unwrap();
    fs::write(
        checkpoint.directory().join("banyan-manifest.json"),
        wrong.encode(),
    )
    .unwrap();
    let closed = donor.closed();
    drop(donor);
    assert!(closed.wait(Duration::from_secs(60)));
    assert!(matches!(
        scrub(&open(one.path())),
        Err(ScrubError::Damaged(_))
    ));
}
