//! Conversion, rotation and refusal of encrypted directories.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use banyan_storage::{
    EphemeralKey, MasterKey, OpenError, Pace, Staging, StoreOptions, Stores, needs_repair,
};

use crate::fixture::{open_with, options, run};
use crate::install::{install, transfer};
use crate::workload::Workload;

const MAGIC: &[u8] = b"\x89BNYF";

pub(crate) fn encrypted() -> StoreOptions {
    StoreOptions {
        master_key: Some(Arc::new(EphemeralKey::default())),
        ..options()
    }
}

fn write(stores: &Stores, workload: &mut Workload, entries: usize) {
    for _ in 0..entries {
        run(stores, &[workload.entry(10).0]);
        stores
            .journal
            .append_access(b"a purpose".to_vec())
            .wait()
            .unwrap();
    }
}

pub(crate) fn close(stores: Stores) {
    let closed = stores.closed();
    drop(stores);
    assert!(closed.wait(Duration::from_secs(30)));
}

/// A closed directory with tables, a checkpoint and unflushed writes.
fn fill(path: &Path, options: &StoreOptions) -> Workload {
    let (stores, mut workload) = (open_with(path, options).unwrap(), Workload::new(3));
    write(&stores, &mut workload, 100);
    stores.state.checkpoint().wait().unwrap();
    write(&stores, &mut workload, 5);
    stores.state.flush().wait().unwrap();
    close(stores);
    workload
}

pub(crate) fn convert(stores: &Stores) {
    try_convert(stores).unwrap();
}

fn try_convert(stores: &Stores) -> Result<(), String> {
    let encryption = Arc::clone(stores.encryption().unwrap());
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .unwrap();
    runtime
        .block_on(Pace::run(1 << 30, move |pace| encryption.convert(pace)))
        .map_err(|it| it.to_string())
}

pub(crate) fn states(stores: &Stores) -> String {
    let mut states = Vec::from_iter(stores.key_usage().unwrap().into_iter().map(|it| it.state));
    states.sort();
    states.join(" ")
}

pub(crate) fn contents(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(directory)
        .unwrap()
        .map(|it| it.unwrap().path());
    let read = |it: PathBuf| match it.is_dir() {
        true => contents(&it),
        false => BTreeMap::from([(it.clone(), fs::read(it).unwrap())]),
    };
    paths.flat_map(read).collect()
}

/// The names of the files that have content and no encryption header.
fn plain(directory: &Path) -> String {
    let mut files = contents(directory);
    files.retain(|_, it| !it.is_empty() && !it.starts_with(MAGIC));
    let mut names = Vec::from_iter(
        files
            .keys()
            .map(|it| it.file_name().unwrap().to_str().unwrap()),
    );
    names.sort_unstable();
    names.dedup();
    names.join(" ")
}

const PLAIN: &str = "CURRENT banyan-manifest.json identity.json journal.watermark keyring.json keyring.spare.json log.watermark";

fn file_in(directory: &Path, extension: &str) -> PathBuf {
    let files = contents(directory)
        .into_iter()
        .filter(|it| it.0.extension().is_some_and(|it| it == extension));
    files.max_by_key(|it| it.1.len()).unwrap().0
}

#[test]
fn a_plain_directory_is_converted_and_rotated_under_writes_and_checkpoints() {
    let (root, keyed) = (tempfile::tempdir().unwrap(), encrypted());
    let mut workload = fill(root.path(), &options());
    let stores = open_with(root.path(), &keyed).unwrap();
    let (encryption, old) = (
        stores.encryption().unwrap(),
        stores.state.newest_checkpoint().unwrap(),
    );
    assert!(encryption.has_plain());
    assert_eq!(states(&stores), "active plain");
    for _ in 0..4 {
        std::thread::scope(|scope| {
            let converting = scope.spawn(|| convert(&stores));
            while !converting.is_finished() {
                write(&stores, &mut workload, 2);
                stores.state.checkpoint().wait().unwrap();
            }
        });
        assert!(!encryption.has_plain() && encryption.is_settled());
        assert_eq!(states(&stores), "active");
        encryption.rotate_data_key().unwrap();
        assert_eq!(states(&stores), "active retiring");
    }
    convert(&stores);
    write(&stores, &mut workload, 2);
    old.verify().unwrap();
    drop(old);
    stores.state.flush().wait().unwrap();
    let summary = |it: &Stores| {
        (
            it.state.digest_now().unwrap(),
            it.log.bounds().last,
            it.journal.metrics().bytes,
        )
    };
    let before = summary(&stores);
    close(stores);

    assert_eq!(plain(root.path()), PLAIN);
    assert_eq!(summary(&open_with(root.path(), &keyed).unwrap()), before);
}

#[test]
fn a_conversion_keeps_the_links_between_state_and_checkpoints() {
    let root = tempfile::tempdir().unwrap();
    fill(root.path(), &options());
    let stores = open_with(root.path(), &encrypted()).unwrap();
    let checkpoint = stores.state.checkpoint().wait().unwrap();
    convert(&stores);
    let tables = checkpoint
        .manifest()
        .files
        .iter()
        .filter(|it| it.name.ends_with(".sst"));
    let mut paths = tables.map(|it| checkpoint.directory().join(&it.name));
    assert!(paths.any(|it| it.metadata().unwrap().nlink() > 1));
}

#[test]
fn a_snapshot_passes_between_plain_nodes_and_nodes_with_different_keys() {
    let roots = [(); 4].map(|()| tempfile::tempdir().unwrap());
    fill(roots[0].path(), &options());
    let mut donor = open_with(roots[0].path(), &options()).unwrap();
    let digest = donor.state.digest_now().unwrap();
    for (root, options) in roots[1..].iter().zip([encrypted(), encrypted(), options()]) {
        let stores = open_with(root.path(), &options).unwrap();
        let incoming = transfer(&stores, &donor.state.checkpoint().wait().unwrap());
        assert_eq!(
            plain(&root.path().join("incoming")).contains(".sst"),
            options.master_key.is_none()
        );
        install(&stores, incoming).unwrap();
        assert_eq!(stores.state.digest_now().unwrap(), digest);
        donor = stores;
    }
}

#[test]
fn a_missing_or_wrong_key_changes_no_file_and_starts_no_repair() {
    let ([root, other], keyed) = ([(); 2].map(|()| tempfile::tempdir().unwrap()), encrypted());
    fill(root.path(), &keyed);
    fill(other.path(), &keyed);
    let refused = |options: &StoreOptions, expected: &str| {
        let before = contents(root.path());
        let error = open_with(root.path(), options).unwrap_err();
        error.mark_for_repair(root.path());
        banyan_storage::check_master_key(root.path(), options.master_key.as_ref()).unwrap_err();
        assert!(
            matches!(error, OpenError::Key(_)) && error.to_string().contains(expected),
            "{error}"
        );
        assert!(contents(root.path()) == before);
    };
    let ring = root.path().join("keyring.json");
    let own = fs::read_to_string(&ring).unwrap();
    fs::remove_file(root.path().join("keyring.spare.json")).unwrap();
    refused(&options(), "no master key");
    refused(&encrypted(), "does not open keyring.json");
    fs::write(&ring, own.replace("\"wrapped\": \"", "\"wrapped\": \"00")).unwrap();
    refused(&keyed, "has been altered");
    fs::copy(other.path().join("keyring.json"), &ring).unwrap();
    refused(&keyed, "lacks the key of");
    fs::remove_file(&ring).unwrap();
    refused(&keyed, "keyring.json is missing");
    refused(&options(), "no master key");
    fs::write(&ring, own).unwrap();
    open_with(root.path(), &keyed).unwrap();
}

#[test]
fn a_bad_copy_of_the_key_ring_is_rewritten_from_the_other_or_from_memory() {
    let (root, keyed) = (tempfile::tempdir().unwrap(), encrypted());
    fill(root.path(), &keyed);
    let copies = ["keyring.json", "keyring.spare.json"].map(|it| root.path().join(it));
    let good = fs::read(&copies[0]).unwrap();
    let flip = |copy: &Path, at: usize| {
        let mut bytes = good.clone();
        bytes[at] ^= 1 << (at % 8);
        fs::write(copy, bytes).unwrap();
    };
    let are_equal = || fs::read(&copies[0]).unwrap() == fs::read(&copies[1]).unwrap();
    for at in (0..good.len()).step_by(23) {
        fs::write(&copies[1 - at % 2], &good).unwrap();
        flip(&copies[at % 2], at);
        close(open_with(root.path(), &keyed).unwrap());
        assert!(are_equal(), "byte {at}");
    }
    let stores = open_with(root.path(), &keyed).unwrap();
    flip(&copies[0], good.len() / 2);
    fs::remove_file(&copies[1]).unwrap();
    stores.repair_key_ring().unwrap();
    close(stores);
    assert!(are_equal() && banyan_storage::last_repair(root.path()).is_some());
    open_with(root.path(), &keyed).unwrap();
}

#[test]
fn a_damaged_header_and_a_plain_file_are_damage() {
    let [plain_root, keyed_root] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    fill(plain_root.path(), &options());
    let (path, keyed) = (keyed_root.path(), encrypted());
    fill(path, &keyed);
    let refusal = |file: &Path, damage: &dyn Fn()| {
        let before = fs::read(file).unwrap();
        damage();
        let error = open_with(path, &keyed).unwrap_err();
        fs::write(file, before).unwrap();
        error
    };
    let flip = |file: &Path| {
        let file = fs::File::options().write(true).open(file).unwrap();
        file.write_all_at(b"\x88", 0).unwrap();
    };
    let log = file_in(&path.join("journal"), "log");
    let error = format!("{:?}", refusal(&log, &|| flip(&log)));
    assert!(error.contains("header is damaged"), "{error}");

    let table = file_in(&path.join("state"), "sst");
    let plain = file_in(&plain_root.path().join("state"), "sst");
    fs::copy(plain, table).unwrap();
    // RocksDB opens some tables at once, and the others when they are first read.
    let error = match open_with(path, &keyed) {
        Ok(stores) => format!("{:?}", stores.state.digest_now().unwrap_err()),
        Err(error) => {
            error.mark_for_repair(path);
            format!("{error:?}")
        }
    };
    assert!(error.contains("not encrypted"), "{error}");
    assert!(needs_repair(path));
}

#[test]
fn directories_set_aside_by_a_repair_or_a_restore_are_converted_and_still_open() {
    let (root, keyed) = (tempfile::tempdir().unwrap(), encrypted());
    fill(root.path(), &options());
    let staging = Staging::begin(root.path()).unwrap();
    fill(&staging.path(), &options());
    // An earlier swap was interrupted.
    let replaced = root.path().join("replaced-0");
    fs::create_dir(&replaced).unwrap();
    fs::rename(
        root.path().join("identity.json"),
        replaced.join("identity.json"),
    )
    .unwrap();
    assert_eq!(staging.commit("1").unwrap().unwrap(), replaced);
    let renamed = root.path().join("access.damaged");
    fs::create_dir(&renamed).unwrap();
    fs::write(renamed.join("IDENTITY"), "id").unwrap();
    fs::write(
        renamed.join("000001.sst"),
        [[0; 4096], [b'a'; 4096]].concat(),
    )
    .unwrap();
    let damaged = root.path().join("damaged-state/1");
    fs::create_dir_all(&damaged).unwrap();
    fs::copy(file_in(&replaced, "sst"), damaged.join("000007.sst")).unwrap();

    let stores = open_with(root.path(), &keyed).unwrap();
    convert(&stores);
    stores.encryption().unwrap().rotate_data_key().unwrap();
    assert_eq!(states(&stores), "active active retiring retiring");
    convert(&stores);
    assert_eq!(states(&stores), "active active");
    let digest = stores.state.digest_now().unwrap();
    close(stores);
    assert_eq!(plain(root.path()), PLAIN);
    let old = open_with(&replaced, &keyed).unwrap();
    assert_eq!(old.state.digest_now().unwrap(), digest);
}

#[test]
fn plain_files_set_aside_under_a_lost_key_are_reported() {
    let (root, keyed) = (tempfile::tempdir().unwrap(), encrypted());
    fill(root.path(), &options());
    close(open_with(root.path(), &encrypted()).unwrap());
    let staging = Staging::begin(root.path()).unwrap();
    fill(&staging.path(), &keyed);
    let replaced = staging.commit("1").unwrap().unwrap();

    let stores = open_with(root.path(), &keyed).unwrap();
    assert!(
        try_convert(&stores)
            .unwrap_err()
            .contains("replaced-1 has plain files")
    );
    assert!(stores.encryption().unwrap().has_plain());
    fs::remove_dir_all(replaced).unwrap();
    convert(&stores);
    assert!(!stores.encryption().unwrap().has_plain());
}

/// The current key and the earlier ones, all with one id, as in tokens with the same labels.
#[derive(Debug)]
struct Namesakes(Vec<Arc<EphemeralKey>>);

impl MasterKey for Namesakes {
    fn id(&self) -> Result<String, String> {
        Ok("token".into())
    }
    fn wrap(&self, secret: &[u8]) -> Result<Vec<u8>, String> {
        self.0.first().ok_or("wrong PIN")?.wrap(secret)
    }
    fn unwrap(&self, wrapped: &[u8]) -> Result<Vec<u8>, String> {
        self.0
            .iter()
            .find_map(|it| it.unwrap(wrapped).ok())
            .ok_or_else(String::new)
    }
    fn needs_earlier_key(&self, wrapped: &[u8]) -> bool {
        self.0[0].unwrap(wrapped).is_err()
    }
    fn reload(&self) -> Result<Arc<dyn MasterKey>, String> {
        Err(String::new())
    }
}

#[test]
fn an_unusable_key_changes_no_file_and_a_new_key_may_have_the_old_id() {
    let root = tempfile::tempdir().unwrap();
    let open = |keys: &[Arc<EphemeralKey>]| {
        let master_key = Some(Arc::new(Namesakes(keys.to_vec())) as _);
        open_with(
            root.path(),
            &StoreOptions {
                master_key,
                ..options()
            },
        )
    };
    fill(root.path(), &options());
    let before = contents(root.path());
    assert!(matches!(open(&[]), Err(OpenError::Key(_))));
    assert!(contents(root.path()) == before);

    let keys = [Arc::default(), Arc::default()];
    for configured in [&keys[1..], &keys, &keys[..1]] {
        close(open(configured).unwrap());
    }
}

#[test]
fn a_file_without_a_header_is_listed_as_unreadable_after_the_conversion() {
    let root = tempfile::tempdir().unwrap();
    let stores = open_with(root.path(), &encrypted()).unwrap();
    fs::write(root.path().join("journal/garbled"), [7; 8192]).unwrap();
    assert_eq!(states(&stores), "active unreadable");
}
