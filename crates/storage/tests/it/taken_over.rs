//! What a transfer need not bring: tables that are here already, from another transfer or in this node's own state.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use banyan_storage::{
    Checkpoint, CheckpointFile, CheckpointManifest, InstallError, StoreOptions, Stores,
};

use crate::fixture::{open, open_with, options, run};
use crate::install::{damage, donor, incoming_directory, install, receiver, transfer};
use crate::workload::Workload;

/// A newer checkpoint of the donor, which has most of its tables in common with the first.
fn newer(donor: &Stores) -> Checkpoint {
    let mut workload = Workload::new(42);
    let entries: Vec<_> = (0..130).map(|_| workload.entry(6).0).collect();
    run(donor, &entries[120..]);
    donor.state.checkpoint().wait().unwrap()
}

fn tables(manifest: &CheckpointManifest) -> Vec<&CheckpointFile> {
    let files = manifest.files.iter();
    files.filter(|file| file.name.ends_with(".sst")).collect()
}

/// Numbers of the files that are not, with the same content, in `known`.
fn unknown(manifest: &CheckpointManifest, known: &CheckpointManifest) -> Vec<usize> {
    let known: BTreeSet<_> = tables(known).into_iter().map(|file| file.blake3).collect();
    let files = manifest.files.iter().enumerate();
    files
        .filter(|(_, file)| !known.contains(&file.blake3))
        .map(|(number, _)| number)
        .collect()
}

fn numbers(needs: &[(usize, u64)]) -> Vec<usize> {
    needs.iter().map(|(number, _)| *number).collect()
}

fn assert_equal(stores: &Stores, donor: &Stores) {
    assert_eq!(stores.state.applied(), donor.state.applied());
    assert_eq!(
        stores.state.digest_now().unwrap(),
        donor.state.digest_now().unwrap()
    );
}

#[test]
fn a_newer_checkpoint_goes_on_where_an_older_one_broke_off_even_after_a_restart() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (donor, first) = donor(one.path());
    let stores = receiver(two.path());
    let incoming = stores
        .state
        .begin_install(first.manifest().clone())
        .unwrap();
    // Every file but the largest common table, and that one up to its middle. A compaction may
    // replace a table between the two checkpoints.
    let second = newer(&donor);
    let largest = tables(first.manifest())
        .into_iter()
        .filter(|file| second.manifest().files.contains(file))
        .max_by_key(|file| file.size)
        .unwrap();
    for (number, file) in first.manifest().files.iter().enumerate() {
        let whole = file.size;
        let length = if file == largest { whole / 2 } else { whole };
        let data = first.read(number, 0, usize::try_from(length).unwrap());
        incoming.write(number, 0, &data.unwrap()).unwrap();
    }
    drop(incoming);
    drop(stores);

    let stores = open(two.path());
    let incoming = stores
        .state
        .begin_install(second.manifest().clone())
        .unwrap();
    let needs = incoming.needs().unwrap();
    let mut expected = unknown(second.manifest(), first.manifest());
    assert!(
        expected.len() < second.manifest().files.len(),
        "they have something in common"
    );
    let again = second.manifest().files.iter();
    let again = again
        .enumerate()
        .find(|(_, file)| file.blake3 == largest.blake3);
    let (again, _) = again.expect("the largest table is in both");
    expected.push(again);
    expected.sort_unstable();
    assert_eq!(numbers(&needs), expected);
    assert!(needs.contains(&(again, largest.size / 2)));
    drop(incoming);
    let incoming = transfer(&stores, &second);
    install(&stores, incoming).unwrap();
    assert_equal(&stores, &donor);
}

/// A receiver that has installed the first checkpoint and taken one of its own, and what the donor offers next.
fn installed(one: &Path, two: &Path) -> (Stores, Stores, Checkpoint, Checkpoint) {
    let (donor, first) = donor(one);
    let stores = receiver(two);
    let incoming = transfer(&stores, &first);
    install(&stores, incoming).unwrap();
    let own = stores.state.checkpoint().wait().unwrap();
    let second = newer(&donor);
    (donor, stores, own, second)
}

#[test]
fn tables_of_this_nodes_own_state_are_not_received() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (donor, stores, own, second) = installed(one.path(), two.path());
    let incoming = stores
        .state
        .begin_install(second.manifest().clone())
        .unwrap();
    let needs = incoming.needs().unwrap();
    assert_eq!(
        numbers(&needs),
        unknown(second.manifest(), own.manifest()),
        "only what is new"
    );
    let bytes: u64 = needs
        .iter()
        .map(|(number, _)| second.manifest().files[*number].size)
        .sum();
    assert_eq!(incoming.lacking().unwrap(), bytes);
    drop(incoming);
    let incoming = transfer(&stores, &second);
    install(&stores, incoming).unwrap();
    assert_equal(&stores, &donor);
    own.verify().unwrap();
}

#[test]
fn a_linked_table_is_not_written_to_even_if_it_is_too_short() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (_donor, stores, own, second) = installed(one.path(), two.path());
    let manifest = second.manifest();
    let incoming = stores.state.begin_install(manifest.clone()).unwrap();
    let needs = numbers(&incoming.needs().unwrap());
    let linked = (0..manifest.files.len()).find(|file| !needs.contains(file));
    let linked = linked.unwrap();
    let mut same = tables(own.manifest()).into_iter();
    let same = same.find(|file| file.blake3 == manifest.files[linked].blake3);
    let path = own.directory().join(&same.unwrap().name);
    let table = fs::File::options().write(true).open(&path).unwrap();
    table.set_len(100).unwrap();
    assert!(incoming.needs().unwrap().contains(&(linked, 100)));
    assert!(incoming.write(linked, 100, b"x").is_err());
    assert_eq!(fs::metadata(path).unwrap().len(), 100);
}

#[test]
fn a_table_of_a_known_checksum_and_another_size_is_not_taken_for_it() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (_donor, stores, own, _second) = installed(one.path(), two.path());
    let mut manifest = own.manifest().clone();
    for file in &mut manifest.files {
        file.size += 1;
    }
    let count = manifest.files.len();
    let incoming = stores.state.begin_install(manifest).unwrap();
    assert_eq!(incoming.needs().unwrap().len(), count);
    assert!(incoming.verified().is_err());
    assert!(stores.fault().get().is_none(), "the node goes on");
}

#[test]
fn a_transfer_goes_on_after_another_donor_has_tried() {
    let folders = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let (donor, first) = donor(folders[0].path());
    let other = {
        let stores = open(folders[1].path());
        let mut workload = Workload::new(9);
        let entries: Vec<_> = (0..125).map(|_| workload.entry(4).0).collect();
        run(&stores, &entries);
        stores.state.checkpoint().wait().unwrap()
    };
    let stores = receiver(folders[2].path());
    drop(transfer(&stores, &first));
    // Leadership moves, and home again.
    let incoming = stores.state.begin_install(other.manifest().clone());
    assert_eq!(
        incoming.unwrap().needs().unwrap().len(),
        other.manifest().files.len()
    );
    let second = newer(&donor);
    let incoming = stores.state.begin_install(second.manifest().clone());
    let incoming = incoming.unwrap();
    let expected = unknown(second.manifest(), first.manifest());
    assert_eq!(numbers(&incoming.needs().unwrap()), expected);
    drop(incoming);
    install(&stores, transfer(&stores, &second)).unwrap();
    assert_equal(&stores, &donor);
}

#[test]
fn an_own_table_that_could_not_be_read_is_received() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (donor, stores, own, second) = installed(one.path(), two.path());
    let begin = |checkpoint: &Checkpoint| {
        let incoming = stores.state.begin_install(checkpoint.manifest().clone());
        incoming.unwrap().needs().unwrap()
    };
    let lacking = numbers(&begin(&second));
    let linked = (0..second.manifest().files.len()).find(|file| !lacking.contains(file));
    let linked = &second.manifest().files[linked.unwrap()];
    // What is left in the place of a link whose content cannot be read.
    let place = incoming_directory(two.path()).join(&linked.name);
    fs::remove_file(&place).unwrap();
    fs::File::create(place).unwrap();

    let mut workload = Workload::new(42);
    let entries: Vec<_> = (0..140).map(|_| workload.entry(6).0).collect();
    run(&donor, &entries[130..]);
    let third = donor.state.checkpoint().wait().unwrap();
    let mut files = third.manifest().files.iter();
    let again = files.position(|file| file.blake3 == linked.blake3);
    let again = again.expect("it is in the newest one, too");
    assert!(begin(&third).contains(&(again, 0)));
    install(&stores, transfer(&stores, &third)).unwrap();
    assert_equal(&stores, &donor);
    own.verify().unwrap();
}

#[test]
fn an_own_table_that_has_rotted_is_not_taken_over_again() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (donor, stores, own, second) = installed(one.path(), two.path());
    let shared = tables(own.manifest())
        .into_iter()
        .find(|file| {
            tables(second.manifest())
                .iter()
                .any(|other| other.blake3 == file.blake3)
        })
        .unwrap();
    damage(&own.directory().join(&shared.name));
    let incoming = transfer(&stores, &second);
    let error = install(&stores, incoming).unwrap_err();
    assert!(matches!(&error, InstallError::Verify(_)), "{error}");
    let damage = || stores.fault().state_damage();
    assert!(damage().is_some() && stores.fault().get().is_none());
    install(&stores, transfer(&stores, &second)).unwrap();
    assert_eq!(damage(), None);
    assert_equal(&stores, &donor);
}

#[test]
fn a_checkpoint_that_does_not_fit_on_the_disk_is_refused_before_its_first_byte() {
    let (one, two) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (_donor, checkpoint) = donor(one.path());
    let stores = receiver(two.path());
    let mut manifest = checkpoint.manifest().clone();
    manifest.files[0].size = 1 << 60;
    let error = stores.state.begin_install(manifest).unwrap_err();
    assert!(matches!(error, InstallError::Space { .. }), "{error}");
    assert!(stores.fault().get().is_none(), "the node goes on");
    // The next one is not held up by it.
    install(&stores, transfer(&stores, &checkpoint)).unwrap();
}

#[test]
fn checkpoints_beside_the_newest_go_when_it_is_old_unless_they_are_held() {
    let directory = tempfile::tempdir().unwrap();
    let options = StoreOptions {
        checkpoints_kept: 3,
        checkpoints_kept_for: Duration::from_millis(1),
        ..options()
    };
    let stores = open_with(directory.path(), &options).unwrap();
    let mut workload = Workload::new(7);
    run(&stores, &[workload.entry(3).0]);
    let held = stores.state.checkpoint().wait().unwrap();
    for _ in 0..2 {
        run(&stores, &[workload.entry(3).0]);
        stores.state.checkpoint().wait().unwrap();
    }
    let left = || {
        let left = fs::read_dir(directory.path().join("checkpoints")).unwrap();
        let mut left: Vec<_> = left.map(|entry| entry.unwrap().file_name()).collect();
        left.sort();
        left
    };
    let deadline = Instant::now() + Duration::from_secs(20);
    let until = |expected: &[&str]| {
        while left() != expected {
            assert!(Instant::now() < deadline, "{:?} are left", left());
            std::thread::sleep(Duration::from_millis(5));
        }
    };
    until(&["1", "3"]);
    held.verify().unwrap();
    drop(held);
    until(&["3"]);
}
