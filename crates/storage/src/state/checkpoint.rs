//! Checkpoints: hard links to the state's files at one position, with a manifest that says what they are.
//!
//! A checkpoint is read-only and stays as long as someone holds a [`Checkpoint`] of it, or it is among the newest
//! ([`StoreOptions::checkpoints_kept`](crate::StoreOptions::checkpoints_kept)).

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use banyan_domain::{FeatureLevel, Position, Timestamp, View as _, ViewFault};
use banyan_encrypted_fs::FileSystem;
use banyan_io::durable;
use bytes::Bytes;
use rocksdb::DB;
use serde::{Deserialize, Serialize};

use super::core::Core;
use super::digest::ManifestDigest;
use super::generation::{Generation, families, generation_directory};
use super::records::unread;
use super::verify::{Apart, VerifyError, verify};
use super::view::{Applied, ReadView};
use crate::fault::{Fault, FaultCell};
use crate::files;
use crate::identity::{self, FormatField};
use crate::options::{Shared, StoreOptions};

const MANIFEST: &str = "banyan-manifest.json";
/// Files of one checkpoint at most: bounds what a peer can make us keep in memory.
const FILES_MAX: usize = 100_000;
/// What the system is asked to read beyond the part of a file that is wanted now.
const READ_AHEAD: i64 = 4 << 20;

/// One file of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckpointFile {
    /// Its name: plain, without folders.
    pub name: String,
    /// Its size in bytes.
    pub size: u64,
    /// BLAKE3 of its content.
    #[serde(with = "hex")]
    pub blake3: [u8; 32],
}

/// What a checkpoint holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckpointManifest {
    /// Format of the state, which follows from its feature level.
    pub format: u32,
    /// Term of the position.
    pub term: u64,
    /// Index of the position: everything through it is in the checkpoint, nothing after it.
    pub index: u64,
    /// Membership at the position, in the bytes of the consensus crate; empty if there was none.
    #[serde(with = "hex")]
    pub membership: Vec<u8>,
    /// Number of the generation it was taken from; means something to the node that took it only.
    pub generation: u64,
    /// The last digest that this node had computed by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub digest: Option<ManifestDigest>,
    /// The files, by name.
    pub files: Vec<CheckpointFile>,
}

impl CheckpointManifest {
    /// The position of the state in the checkpoint.
    #[must_use]
    pub fn position(&self) -> Position {
        Position {
            term: self.term,
            index: self.index,
        }
    }

    /// Sum of the file sizes, in bytes.
    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.files
            .iter()
            .fold(0, |sum, file| sum.saturating_add(file.size))
    }

    /// The manifest as JSON.
    #[must_use]
    pub fn encode(&self) -> Vec<u8> {
        // A struct of numbers, strings and lists cannot fail to become JSON.
        serde_json::to_vec_pretty(self).unwrap_or_default()
    }

    /// Reads JSON and checks what does not need the files: format, names, count.
    ///
    /// # Errors
    /// [`ManifestError`].
    pub fn decode(json: &[u8]) -> Result<Self, ManifestError> {
        let FormatField { format } = serde_json::from_slice(json).map_err(ManifestError::Json)?;
        if !identity::is_supported(format) {
            return Err(ManifestError::Format { found: format });
        }
        let manifest: Self = serde_json::from_slice(json).map_err(ManifestError::Json)?;
        manifest.check()?;
        Ok(manifest)
    }

    /// Checks format, names and number of the files.
    ///
    /// # Errors
    /// [`ManifestError`].
    pub fn check(&self) -> Result<(), ManifestError> {
        if !identity::is_supported(self.format) {
            return Err(ManifestError::Format { found: self.format });
        }
        if self.files.len() > FILES_MAX {
            return Err(ManifestError::Files {
                count: self.files.len(),
            });
        }
        let mut names = std::collections::BTreeSet::new();
        for file in &self.files {
            if !is_state_file(&file.name) || !names.insert(&file.name) {
                return Err(ManifestError::Name {
                    name: file.name.chars().take(128).collect(),
                });
            }
        }
        if !names.iter().any(|name| *name == "CURRENT") {
            return Err(ManifestError::Name {
                name: "CURRENT".to_owned(),
            });
        }
        Ok(())
    }
}

/// Why a manifest was refused.
#[derive(Debug, thiserror::Error)]
pub enum ManifestError {
    /// Not the JSON of a manifest.
    #[error("checkpoint manifest cannot be read")]
    Json(#[source] serde_json::Error),
    /// Another format.
    #[error("checkpoint {}", identity::unsupported(*found))]
    Format {
        /// The format in the manifest.
        found: u32,
    },
    /// More than 100,000 files.
    #[error("checkpoint of {count} files exceeds the maximum of {FILES_MAX}")]
    Files {
        /// Files in the manifest.
        count: usize,
    },
    /// A file that does not belong into a checkpoint, or stands there twice, or is needed and absent.
    #[error("checkpoint manifest is wrong about file {name:?}")]
    Name {
        /// The name.
        name: String,
    },
}

/// A checkpoint on disk. While one of its clones lives, its files stay.
#[derive(Clone, Debug)]
pub struct Checkpoint(Arc<Pinned>);

#[derive(Debug)]
struct Pinned {
    directory: PathBuf,
    manifest: CheckpointManifest,
    fault: FaultCell,
    apart: Apart,
    /// Whether every file was found to match the manifest after a receiver had doubted one.
    proven: Mutex<bool>,
    /// Whether a file that only the checkpoint has is damaged. The store then takes a new one.
    is_spoiled: AtomicBool,
    since: Instant,
}

impl Checkpoint {
    /// What it holds.
    #[must_use]
    pub fn manifest(&self) -> &CheckpointManifest {
        &self.0.manifest
    }

    /// Where it lies.
    #[must_use]
    pub fn directory(&self) -> &Path {
        &self.0.directory
    }

    /// Reads up to `length` bytes of file number `file` of the manifest, from `offset` on; fewer at the end of the file. Blocks.
    ///
    /// # Errors
    /// `InvalidInput` if there is no such file; `UnexpectedEof` if it is shorter than the manifest says; the error of the system.
    pub fn read(&self, file: usize, offset: u64, length: usize) -> io::Result<Bytes> {
        let entry = self
            .0
            .manifest
            .files
            .get(file)
            .ok_or(io::ErrorKind::InvalidInput)?;
        let left = usize::try_from(entry.size.saturating_sub(offset)).unwrap_or(usize::MAX);
        let mut bytes = vec![0; length.min(left)];
        let file = self.0.apart.files.open(&self.0.directory.join(&entry.name));
        let file = file.inspect_err(|error| {
            // No receiver would get far enough to report it.
            if error.kind() == io::ErrorKind::InvalidData {
                let fault = Fault::damage("state", format!("{}: {error}", entry.name));
                self.report(self.blame(&entry.name, fault));
            }
        })?;
        if file.read_at(&mut bytes, offset)? < bytes.len() {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        // Opened anew for each part, it does not look to the system like a file that is read from end to end. Without the hint, the disk would rest
        // while this part is on its way.
        file.read_ahead(offset + bytes.len() as u64, READ_AHEAD);
        Ok(bytes.into())
    }

    /// The replicated time and the number of persons. Blocks.
    ///
    /// # Errors
    /// The checkpoint cannot be read.
    pub fn statistics(&self) -> Result<(Timestamp, u64), ViewFault> {
        self.0.apart.read(&self.0.directory, |view| {
            let time = view.applied()?.map_or(Timestamp(0), |applied| applied.time);
            Ok((time, view.count_persons()?))
        })
    }

    /// Compares every file with the manifest, and reads every record. Blocks.
    ///
    /// # Errors
    /// [`VerifyError`].
    pub fn verify(&self) -> Result<(), VerifyError> {
        verify(&self.0.directory, &self.0.manifest, &self.0.apart)
    }

    /// Does the same because a receiver found damage; once for each checkpoint, however many doubt
    /// it. Damage in a table of the state marks the state for replacement. Blocks.
    ///
    /// # Errors
    /// The damage, or the sticky fault.
    pub fn prove(&self) -> Result<(), Fault> {
        let Pinned { fault, proven, .. } = &*self.0;
        fault.check()?;
        let mut proven = proven.lock().unwrap_or_else(PoisonError::into_inner);
        if self.is_spoiled() {
            return Err(Fault::new("state", "the checkpoint has been replaced"));
        }
        if !*proven {
            self.verify().map_err(|it| self.report(self.judge(it)))?;
            *proven = true;
        }
        Ok(())
    }

    /// Marks the state for replacement if the fault is its damage.
    pub(super) fn report(&self, fault: Fault) -> Fault {
        match fault.damaged {
            true => self.0.fault.report_read(fault),
            false => fault,
        }
    }

    /// What a failed verification says about the state.
    pub(super) fn judge(&self, error: VerifyError) -> Fault {
        match &error {
            VerifyError::Io { name, .. }
            | VerifyError::Size { name, .. }
            | VerifyError::Checksum { name } => self.blame(&name.clone(), error.into_fault()),
            _ => error.into_fault(),
        }
    }

    /// Returns `fault` if the state shares the file. Otherwise only this checkpoint is lost.
    pub(super) fn blame(&self, name: &str, fault: Fault) -> Fault {
        let inode = |directory: &Path| Some(directory.join(name).metadata().ok()?.ino());
        let state = self.0.directory.join("../../state");
        let live = inode(&generation_directory(&state, self.0.manifest.generation));
        if !fault.damaged || live.is_some() && live == inode(&self.0.directory) {
            return fault;
        }
        self.0.is_spoiled.store(true, Ordering::Relaxed);
        Fault::new(
            "state",
            format!("a checkpoint is replaced: {}", fault.cause),
        )
    }

    pub(super) fn is_spoiled(&self) -> bool {
        self.0.is_spoiled.load(Ordering::Relaxed)
    }

    fn new(
        directory: PathBuf,
        manifest: CheckpointManifest,
        fault: FaultCell,
        apart: Apart,
    ) -> Self {
        Self(Arc::new(Pinned {
            directory,
            manifest,
            fault,
            apart,
            proven: Mutex::new(false),
            is_spoiled: AtomicBool::new(false),
            since: Instant::now(),
        }))
    }

    pub(super) fn apart(&self) -> &Apart {
        &self.0.apart
    }

    /// For how long this process has had it.
    pub(super) fn age(&self) -> Duration {
        self.0.since.elapsed()
    }

    pub(super) fn is_pinned(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }
}

/// Checksums of files that never change, so that each is computed once.
#[derive(Debug, Default)]
pub(super) struct HashCache {
    generation: u64,
    known: BTreeMap<(String, u64), [u8; 32]>,
}

impl HashCache {
    /// Takes over what a manifest says about the files of `generation`.
    pub(super) fn seed(&mut self, generation: u64, files: &[CheckpointFile]) {
        if self.generation != generation {
            self.generation = generation;
            self.known.clear();
        }
        for file in files.iter().filter(|file| file.name.ends_with(".sst")) {
            self.known
                .insert((file.name.clone(), file.size), file.blake3);
        }
    }

    /// The file's entry; computed unless it is an SST file that is known.
    fn entry(
        &self,
        files: &FileSystem,
        directory: &Path,
        name: String,
    ) -> io::Result<CheckpointFile> {
        let file = files.open(&directory.join(&name))?;
        let size = file.size()?;
        let key = (name, size);
        let blake3 = match self.known.get(&key) {
            Some(hash) => *hash,
            None => *files::hash(&file, |_| Ok(()))?.as_bytes(),
        };
        Ok(CheckpointFile {
            name: key.0,
            size,
            blake3,
        })
    }
}

/// Takes a checkpoint of what is applied, or returns the one that is there already. `core` must have been flushed just before:
/// what RocksDB flushes besides is the same data.
pub(super) fn take(
    core: &Core,
    generation: &Generation,
    cache: &mut HashCache,
) -> Result<Checkpoint, Fault> {
    let fault = |cause: String| Fault::new("state", format!("checkpoint: {cause}"));
    let io_fault = |error: io::Error| Fault {
        damaged: error.kind() == io::ErrorKind::InvalidData,
        ..Fault::new("state", format!("checkpoint: {error}"))
    };
    let scratch = core.paths.checkpoints.join("new");
    files::remove_directory(&scratch).map_err(io_fault)?;
    rocksdb::checkpoint::Checkpoint::new(&generation.db)
        .and_then(|checkpoint| checkpoint.create_checkpoint(&scratch))
        .map_err(|error| Fault::of_rocksdb("state", "checkpoint", &error))?;

    // Entries may have been applied since the flush: only the checkpoint itself can say where it stands.
    let (applied, membership, level) = read_position(core, &scratch)?;
    let applied = applied.ok_or_else(|| fault("nothing is applied yet".to_owned()))?;
    core.found_durable(applied);
    let position = applied.position;
    if let Some(existing) = core.checkpoint_at(position.index) {
        files::remove_directory(&scratch).map_err(io_fault)?;
        return Ok(existing);
    }
    let names = state_files(&scratch).map_err(io_fault)?;
    cache.seed(generation.number, &[]);
    let apart = Apart::of(&core.options, &core.shared);
    let entry = |name: &String| cache.entry(&apart.files, &scratch, name.clone());
    // On a serving node, flushes would wait for the low-priority threads.
    let entries: io::Result<Vec<_>> = match apart.is_offline() {
        true => apart.map(&names, entry).into_iter().collect(),
        false => names.iter().map(entry).collect(),
    };
    let entries = entries.map_err(io_fault)?;
    // Tables that were compacted away never return.
    cache.known.clear();
    cache.seed(generation.number, &entries);
    let manifest = CheckpointManifest {
        format: level.storage_format(),
        term: position.term,
        index: position.index,
        membership: membership.map(|bytes| bytes.to_vec()).unwrap_or_default(),
        generation: generation.number,
        digest: core.digests.newest(position.index),
        files: entries,
    };
    fs::write(scratch.join(MANIFEST), manifest.encode()).map_err(io_fault)?;
    let files = manifest.files.len() + 2;
    core.shared.disk().before_syncs(files, &core.closing);
    files::sync_all_in(&scratch).map_err(io_fault)?;
    let directory = core.paths.checkpoints.join(position.index.to_string());
    files::remove_directory(&directory).map_err(io_fault)?;
    files::rename(&scratch, &directory).map_err(io_fault)?;
    durable::sync(&core.paths.checkpoints).map_err(io_fault)?;
    Ok(Checkpoint::new(
        directory,
        manifest,
        core.fault.clone(),
        apart,
    ))
}

/// Reads the applied position, the membership and the required level in a checkpoint directory.
fn read_position(
    core: &Core,
    directory: &Path,
) -> Result<(Option<Applied>, Option<Bytes>, FeatureLevel), Fault> {
    read_apart(&core.options, &core.shared, directory, |view| {
        Ok((
            view.applied()?,
            view.membership()?,
            view.features()?.required(),
        ))
    })
    .map_err(|error| Fault {
        cause: format!("checkpoint: {error}").into(),
        ..error.into()
    })
}

/// Reads in a checkpoint directory, and removes the litter of the opening. Blocks.
pub(super) fn read_apart<T>(
    options: &StoreOptions,
    shared: &Shared,
    directory: &Path,
    read: impl FnOnce(&ReadView) -> Result<T, ViewFault>,
) -> Result<T, ViewFault> {
    let families = families(options, shared);
    let database = options.state_database(shared);
    let db = DB::open_cf_descriptors_read_only(&database, directory, families, false)
        .map_err(|error| unread(&error))?;
    let unreadable = |error: String| ViewFault::Unreadable(error);
    let view = ReadView::of(Arc::new(Generation {
        recent: super::recent::Recent::new(&db, 0),
        db,
        number: 0,
        directory: directory.to_owned(),
        _hold: shared.hold(),
    }))
    .map_err(|fault| unreadable(fault.to_string()))?;
    let found = read(&view);
    drop(view);
    remove_litter(directory).map_err(|error| unreadable(error.to_string()))?;
    found
}

/// Loads the checkpoints that are whole, oldest first, and removes everything else.
pub(super) fn load(root: &Path, fault: &FaultCell, apart: &Apart) -> io::Result<Vec<Checkpoint>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(root)? {
        let entry = entry?;
        let directory = entry.path();
        let index = entry
            .file_name()
            .to_str()
            .and_then(|name| name.parse::<u64>().ok());
        match index.and_then(|index| Some((index, load_one(&directory, index, fault, apart)?))) {
            Some((index, checkpoint)) => {
                found.insert(index, checkpoint);
            }
            None => {
                tracing::info!(directory = %directory.display(), "removing an unfinished checkpoint");
                files::remove_directory(&directory)?;
            }
        }
    }
    Ok(found.into_values().collect())
}

/// A checkpoint whose manifest can be read and whose files have the right sizes. Contents are compared when someone asks.
fn load_one(directory: &Path, index: u64, fault: &FaultCell, apart: &Apart) -> Option<Checkpoint> {
    let manifest = CheckpointManifest::decode(&fs::read(directory.join(MANIFEST)).ok()?).ok()?;
    let whole = manifest.index == index
        && manifest.files.iter().all(|file| {
            let found = apart.files.open(&directory.join(&file.name));
            found
                .and_then(|it| it.size())
                .is_ok_and(|size| size == file.size)
        });
    whole.then(|| Checkpoint::new(directory.to_owned(), manifest, fault.clone(), apart.clone()))
}

/// The files that make up a state database: tables, manifest, and the pointer to it.
pub(super) fn is_state_file(name: &str) -> bool {
    files::is_plain_name(name)
        && (name == "CURRENT" || name.starts_with("MANIFEST-") || name.ends_with(".sst"))
}

pub(super) fn state_files(directory: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(directory)? {
        if let Ok(name) = entry?.file_name().into_string()
            && is_state_file(&name)
        {
            names.push(name);
        }
    }
    names.sort_unstable();
    Ok(names)
}

/// Removes what is no part of a checkpoint (RocksDB's own log, options).
fn remove_litter(directory: &Path) -> io::Result<()> {
    let _names = banyan_encrypted_fs::lock_names();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry
            .file_name()
            .to_str()
            .is_none_or(|name| name != MANIFEST && !is_state_file(name))
            && entry.file_type()?.is_file()
            // Another reader of the same checkpoint may have removed it.
            && let Err(error) = fs::remove_file(entry.path())
            && error.kind() != io::ErrorKind::NotFound
        {
            return Err(error);
        }
    }
    Ok(())
}
