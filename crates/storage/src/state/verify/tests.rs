//! Damage from before a manifest was written, which file hashes cannot show.

use std::fs;
use std::path::PathBuf;

use banyan_encrypted_fs::DataKey;
use rocksdb::{DB, SstFileWriter};

use super::*;
use crate::codec::{Kind, seal};
use crate::lock::Hold;
use crate::state::checkpoint::state_files;
use crate::state::digest::hash_paced;
use crate::state::generation::families;
use crate::state::schema::Family;

type Record = (Vec<u8>, Vec<u8>);

/// An encrypted state with chosen tables.
struct State {
    options: StoreOptions,
    shared: Shared,
    root: tempfile::TempDir,
}

#[derive(Clone, Copy)]
enum Writer {
    Flush,
    Compaction,
    Import,
    /// Stamps nothing.
    Release02,
}

/// Records that do not compress, with keys of 3 to 22 bytes.
fn records(tag: u8, count: u16) -> Vec<Record> {
    let record = |number: u16| {
        let key = [
            &[tag][..],
            &number.to_be_bytes(),
            &vec![0; usize::from(number % 20)],
        ]
        .concat();
        let mut plain = [0; 500];
        blake3::Hasher::new()
            .update(&key)
            .finalize_xof()
            .fill(&mut plain);
        let value = seal(Kind::StateValue, &key, &plain);
        (key, value)
    };
    (0..count).map(record).collect()
}

impl State {
    fn new() -> Self {
        let (root, files) = (tempfile::tempdir().unwrap(), FileSystem::default());
        files.set_keys([DataKey::generate().unwrap()], false);
        let options = StoreOptions {
            loading: true,
            ..StoreOptions::default()
        };
        let shared = options
            .share(Hold::take(root.path()).unwrap(), files)
            .unwrap();
        Self {
            options,
            shared,
            root,
        }
    }

    fn directory(&self) -> PathBuf {
        self.root.path().join("state")
    }

    /// Adds a table and returns its path.
    fn add(&self, writer: Writer, family: Family, records: &[Record]) -> PathBuf {
        let database = self.options.state_database(&self.shared);
        let db = DB::open_cf_descriptors(
            &database,
            self.directory(),
            families(&self.options, &self.shared),
        )
        .unwrap();
        let handle = db.cf_handle(family.name()).unwrap();
        let flush = || {
            for (key, value) in records {
                db.put_cf(handle, key, value).unwrap();
            }
            db.flush_cf(handle).unwrap();
        };
        let ingest = |options| {
            let (path, mut table) = (
                self.root.path().join("new.sst"),
                SstFileWriter::create(&options),
            );
            table.open(&path).unwrap();
            for (key, value) in records {
                table.put(key, value).unwrap();
            }
            table.finish().unwrap();
            db.ingest_external_file_cf(handle, vec![path]).unwrap();
        };
        match writer {
            Writer::Flush => flush(),
            Writer::Compaction => {
                flush();
                flush();
                db.compact_range_cf(handle, None::<&[u8]>, None::<&[u8]>);
            }
            Writer::Import => ingest(self.options.state_family(family, &self.shared)),
            Writer::Release02 => ingest(database),
        }
        let newest = db.live_files().unwrap().into_iter().map(|it| it.name).max();
        self.directory().join(&newest.unwrap()[1..])
    }

    /// Hashes the files as they are, and checks them as a receiver does. Counts the sound tables.
    fn receive(&self) -> Result<usize, VerifyError> {
        let (directory, apart) = (self.directory(), Apart::of(&self.options, &self.shared));
        let entry = |name: String| {
            let file = apart.files.open(&directory.join(&name)).unwrap();
            let (size, hash) = (
                file.size().unwrap(),
                files::hash(&file, |_| Ok(())).unwrap(),
            );
            CheckpointFile {
                name,
                size,
                blake3: hash.into(),
            }
        };
        let manifest = CheckpointManifest {
            format: crate::FORMAT_VERSION,
            term: 1,
            index: 1,
            membership: Vec::new(),
            generation: 1,
            digest: None,
            files: state_files(&directory)
                .unwrap()
                .into_iter()
                .map(entry)
                .collect(),
        };
        let is_sound =
            |file: &&CheckpointFile| verify_file(&apart.files, &directory, file).unwrap();
        let sound = manifest
            .files
            .iter()
            .filter(is_sound)
            .map(|it| it.name.as_str())
            .collect();
        verify_records(&directory, &manifest, &apart, &sound).map(|()| sound.len())
    }

    #[track_caller]
    fn refuses(&self, cause: &str) {
        let error = self.receive().unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn new_tables_are_sound_and_those_of_an_older_release_are_accepted() {
    let state = State::new();
    state.add(Writer::Compaction, Family::Indexes, &records(1, 2_000));
    state.add(Writer::Import, Family::Versions, &records(2, 2_000));
    state.add(Writer::Release02, Family::Versions, &records(3, 2_000));
    for family in Family::ALL {
        state.add(Writer::Flush, family, &records(4, 1));
    }
    assert_eq!(state.receive().unwrap(), 2 + Family::ALL.len());
}

#[test]
fn a_bad_value_in_an_intact_block_is_refused_whoever_wrote_the_table() {
    let mut records = records(1, 100);
    let good = records[60].1.clone();
    for (value, cause) in [
        ([&good[..], b"!"].concat(), "does not match its checksum"),
        (records[59].1.clone(), "does not match its checksum"),
        (Vec::new(), "fewer than its header"),
        ([&[99], &good[1..]].concat(), "codec version 99"),
    ] {
        records[60].1 = value;
        for writer in [
            Writer::Flush,
            Writer::Compaction,
            Writer::Import,
            Writer::Release02,
        ] {
            let state = State::new();
            state.add(writer, Family::Versions, &records);
            state.refuses(cause);
        }
    }
}

#[test]
fn a_flipped_bit_in_any_part_of_a_table_is_refused() {
    let state = State::new();
    let table = state.add(Writer::Flush, Family::Versions, &records(1, 12_000));
    let good = fs::read(&table).unwrap();
    // Data blocks of several spans, then the index, the properties and the footer.
    let data = (50_000..good.len()).step_by(1_400_000);
    for offset in data.chain([5_000, 500, 1].map(|it| good.len() - it)) {
        let mut bytes = good.clone();
        bytes[offset] ^= 1;
        fs::write(&table, bytes).unwrap();
        state.refuses("Corruption");
    }
}

#[test]
fn a_table_that_is_replaced_cut_short_or_missing_is_refused() {
    // More tables than RocksDB opens at its start.
    let state = State::new();
    let add = |tag| state.add(Writer::Import, Family::Versions, &records(tag, 1));
    let tables = Vec::from_iter((1..=24).map(add));
    for pair in tables.windows(2) {
        let own = fs::read(&pair[0]).unwrap();
        fs::copy(&pair[1], &pair[0]).unwrap();
        state.refuses("Corruption");
        fs::write(&pair[0], own).unwrap();
    }
    assert_eq!(state.receive().unwrap(), 24);
    let own = fs::read(&tables[12]).unwrap();
    fs::write(&tables[12], &own[..own.len() - 1]).unwrap();
    state.refuses("Corruption");
    fs::remove_file(&tables[12]).unwrap();
    state.refuses("No such file");
}

#[test]
fn the_digest_does_not_depend_on_the_spans_and_can_be_stopped() {
    let (state, mut expected) = (State::new(), blake3::Hasher::new());
    for (family, tag) in [
        (Family::Versions, 0),
        (Family::Indexes, 7),
        (Family::Indexes, 255),
    ] {
        let records = records(tag, 2_000);
        state.add(Writer::Flush, family, &records);
        for part in records
            .iter()
            .flat_map(|(key, value)| [&key[..], &value[5..]])
        {
            expected
                .update(&(part.len() as u32).to_le_bytes())
                .update(part);
        }
    }
    let check = |view: &ReadView| {
        for (bytes, spans_min) in [(4_000, 100), (300_000, 12), (u64::MAX, 7)] {
            assert!(Span::all(view.reader(), bytes).len() >= spans_min);
            let found = hash_paced(view.reader(), bytes, |_| Ok(()))?;
            assert_eq!(found, (expected.finalize().into(), 6_000));
            let stop = |_| Err(ViewFault::Unreadable("stop".into()));
            assert!(hash_paced(view.reader(), bytes, stop).is_err());
        }
        Ok(())
    };
    read_apart(&state.options, &state.shared, &state.directory(), check).unwrap();
}
