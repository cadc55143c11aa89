//! Compares the files of a checkpoint with its manifest, and reads what is in them.

#[cfg(test)]
mod tests;

use std::collections::BTreeSet;
use std::io;
use std::path::Path;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use banyan_domain::ViewFault;
use banyan_encrypted_fs::{FileSystem, tables};

use super::checkpoint::{CheckpointFile, CheckpointManifest, ManifestError, read_apart};
use super::records::unread;
use super::span::{SPAN_BYTES, Span};
use super::view::ReadView;
use crate::codec::StateSeal;
use crate::fault::Fault;
use crate::files;
use crate::lock::WeakHold;
use crate::options::{Shared, StoreOptions};

/// Tables that are open at one time while all records are read: a reader of a table takes memory, and there may be thousands.
const TABLES_OPEN_MAX: i32 = 64;
const CACHE_BYTES: usize = 8 << 20;
const THREADS_MAX: usize = 8;
/// Added to the nice value of verification threads, so that requests go first.
pub(crate) const NICE: i32 = 10;

/// Why the files of a checkpoint do not match its manifest.
#[derive(Debug, thiserror::Error)]
pub enum VerifyError {
    /// The manifest itself is refused.
    #[error(transparent)]
    Manifest(#[from] ManifestError),
    /// A file could not be read.
    #[error("checkpoint file {name:?} could not be read")]
    Io {
        /// The file's name.
        name: String,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// A file has another size.
    #[error("checkpoint file {name:?} has {found} bytes instead of {expected}")]
    Size {
        /// The file's name.
        name: String,
        /// Bytes found.
        found: u64,
        /// Bytes in the manifest.
        expected: u64,
    },
    /// A file has other content.
    #[error("checkpoint file {name:?} does not match its checksum")]
    Checksum {
        /// The file's name.
        name: String,
    },
    /// All files are what the manifest says, and what is in them is not the state whose digest it names.
    #[error("the state in the checkpoint is not the one whose digest was computed at {index}")]
    Digest {
        /// Index of the digest's mark, which is that of the checkpoint.
        index: u64,
    },
    /// All files are what the manifest says, and a record in them cannot be read.
    #[error("a record of the checkpoint cannot be read: {0}")]
    Record(ViewFault),
}

impl VerifyError {
    /// What it means where the files are those of this node's own state: damage, unless they could not be read at all.
    pub(super) fn into_fault(self) -> Fault {
        let source = std::error::Error::source(&self)
            .map(|source| format!(": {source}"))
            .unwrap_or_default();
        let cause = format!("{self}{source}");
        match self {
            Self::Io { .. } | Self::Record(ViewFault::Unreadable(_)) => Fault::new("state", cause),
            _ => Fault::damage("state", cause),
        }
    }
}

/// The threads for reading a whole state. A serving node uses just over half of its cores.
pub(super) fn threads(is_offline: bool) -> usize {
    let cores = thread::available_parallelism().map_or(1, usize::from);
    THREADS_MAX.min(if is_offline { cores } else { cores / 2 + 1 })
}

/// What a checkpoint is read with, apart from the node's own databases.
#[derive(Clone, Debug)]
pub(super) struct Apart {
    options: StoreOptions,
    hold: WeakHold,
    pub(super) files: FileSystem,
}

impl Apart {
    pub(super) fn of(options: &StoreOptions, shared: &Shared) -> Self {
        let options = StoreOptions {
            // A cache of its own: that of the node may remember what a table held before it rotted.
            block_cache_bytes: CACHE_BYTES,
            open_files_max: TABLES_OPEN_MAX,
            ..options.clone()
        };
        Self {
            options,
            hold: shared.hold().downgrade(),
            files: shared.files.clone(),
        }
    }

    /// Whether the node serves no requests, as during a restore.
    pub(super) fn is_offline(&self) -> bool {
        self.options.loading
    }

    /// Checks `items` in parallel and returns the results in order. A serving node does so at low
    /// priority. Blocks.
    pub(super) fn map<I: Sync, T: Send + Sync>(
        &self,
        items: &[I],
        check: impl Fn(&I) -> T + Sync,
    ) -> Vec<T> {
        let nice = if self.is_offline() { 0 } else { NICE };
        let slots: Vec<_> = items.iter().map(|item| (item, OnceLock::new())).collect();
        let next = AtomicUsize::new(0);
        thread::scope(|scope| {
            for _ in 0..threads(self.is_offline()) {
                let builder = thread::Builder::new().name("verify".to_owned());
                let _ = builder.spawn_scoped(scope, || {
                    let _ = rustix::process::nice(nice);
                    while let Some((item, slot)) = slots.get(next.fetch_add(1, Ordering::Relaxed)) {
                        slot.get_or_init(|| check(item));
                    }
                });
            }
        });
        // A slot is empty only if no thread could be started.
        slots
            .into_iter()
            .map(|(item, slot)| slot.into_inner().unwrap_or_else(|| check(item)))
            .collect()
    }

    /// Reads from the checkpoint in `directory`. Blocks.
    pub(super) fn read<T>(
        &self,
        directory: &Path,
        read: impl FnOnce(&ReadView) -> Result<T, ViewFault>,
    ) -> Result<T, ViewFault> {
        let closed = || ViewFault::Unreadable("the store has been closed".to_owned());
        let shared = self
            .options
            .share(self.hold.upgrade().ok_or_else(closed)?, self.files.clone());
        let shared = shared.map_err(|error| ViewFault::Unreadable(error.to_string()))?;
        read_apart(&self.options, &shared, directory, read)
    }
}

/// Compares the files in `directory` with `manifest`, up to the first that differs, then reads every record. Blocks.
pub(super) fn verify(
    directory: &Path,
    manifest: &CheckpointManifest,
    apart: &Apart,
) -> Result<(), VerifyError> {
    manifest.check()?;
    manifest
        .files
        .iter()
        .try_for_each(|file| verify_file(&apart.files, directory, file).map(drop))?;
    verify_records(directory, manifest, apart, &BTreeSet::new())
}

/// Reads the records of all tables but the `sound` ones. File hashes cannot show damage from before
/// they were computed. If the manifest has the digest of this very position, all records are read
/// and must have it. Blocks.
pub(super) fn verify_records(
    directory: &Path,
    manifest: &CheckpointManifest,
    apart: &Apart,
    sound: &BTreeSet<&str>,
) -> Result<(), VerifyError> {
    if manifest.digest.is_some_and(|it| it.index == manifest.index) {
        let found = apart.read(directory, ReadView::digest);
        return verify_digest(manifest, found.map_err(VerifyError::Record)?);
    }
    let read = apart.read(directory, |view| {
        let reader = view.reader();
        let mut tables = reader.db.live_files().map_err(|error| unread(&error))?;
        // RocksDB checks that a table is the one it expects only when it reads from it.
        let mut spans = Vec::from_iter(tables.iter().filter_map(Span::start_of));
        tables.retain(|table| !sound.contains(table.name.trim_start_matches('/')));
        if !tables.is_empty() {
            let all = Span::all(reader, SPAN_BYTES).into_iter();
            spans.extend(all.filter(|span| tables.iter().any(|table| span.overlaps(table))));
        }
        let scan = |span: &Span| span.scan(reader, |_, _| Ok(()));
        apart.map(&spans, scan).into_iter().collect()
    });
    read.map_err(VerifyError::Record)
}

/// Compares a checkpoint's digest with the manifest's, if that is of the same position.
pub(super) fn verify_digest(
    manifest: &CheckpointManifest,
    found: ([u8; 32], u64),
) -> Result<(), VerifyError> {
    match manifest.digest {
        Some(known) if known.index == manifest.index && found != (known.blake3, known.entries) => {
            Err(VerifyError::Digest { index: known.index })
        }
        _ => Ok(()),
    }
}

/// Compares one file in `directory` with its entry in a manifest. The same pass finds out whether
/// it is a *sound* table: its values opened when it was written, and its blocks have not changed
/// since. Blocks.
pub(super) fn verify_file(
    files: &FileSystem,
    directory: &Path,
    file: &CheckpointFile,
) -> Result<bool, VerifyError> {
    let path = directory.join(&file.name);
    let io_error = |source: io::Error| {
        let name = file.name.clone();
        match source.kind() {
            io::ErrorKind::InvalidData => VerifyError::Checksum { name },
            _ => VerifyError::Io { name, source },
        }
    };
    let source = files.open(&path).map_err(io_error)?;
    let found = source.size().map_err(io_error)?;
    if found != file.size {
        return Err(VerifyError::Size {
            name: file.name.clone(),
            found,
            expected: file.size,
        });
    }
    let mut hasher = blake3::Hasher::new();
    let mut read = |data: &mut [u8], offset: u64| {
        // After an error, `hash_rest` reads this part again and reports it.
        let count = source.read_at(data, offset).unwrap_or(0);
        let known = hasher.count().checked_sub(offset);
        if let Some(new) = known.and_then(|known| data.get(usize::try_from(known).ok()?..count)) {
            hasher.update(new);
        }
        count
    };
    let is_sound = file.name.ends_with(".sst") && tables::is_sound::<StateSeal>(found, &mut read);
    if files::hash_rest(&mut hasher, &source, |_| Ok(())).map_err(io_error)? != file.blake3 {
        return Err(VerifyError::Checksum {
            name: file.name.clone(),
        });
    }
    Ok(is_sound)
}
