//! What the handle and the threads of the state store share.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, RwLock};

use banyan_io::durable;
use bytes::Bytes;
use rocksdb::{ColumnFamily, DB};

use super::checkpoint::{Checkpoint, CheckpointFile, CheckpointManifest, HashCache};
use super::digest::DigestBoard;
use super::generation::{self, Generation};
use super::inbox::Inbox;
use super::schema::Family;
use super::shared_view::SharedView;
use super::view::Applied;
use crate::fault::{Fault, FaultCell};
use crate::files;
use crate::log::LogStore;
use crate::metrics::LatencyCounter;
use crate::options::{Shared, StoreOptions};
use crate::stores::OpenError;

/// The directories of the state store.
#[derive(Debug)]
pub(super) struct Paths {
    pub(super) data: PathBuf,
    pub(super) state: PathBuf,
    pub(super) checkpoints: PathBuf,
    pub(super) incoming: PathBuf,
}

/// What the handle and the threads share.
pub(super) struct Core {
    pub(super) paths: Paths,
    pub(super) options: StoreOptions,
    pub(super) shared: Arc<Shared>,
    pub(super) log: LogStore,
    pub(super) fault: FaultCell,
    pub(super) digests: Arc<DigestBoard>,
    pub(super) counters: Counters,
    /// Set when the last handle goes: nobody waits for the log any more.
    pub(super) closing: AtomicBool,
    pub(super) shared_view: SharedView,
    pub(super) current: RwLock<Arc<Generation>>,
    pub(super) published: Mutex<Published>,
    pub(super) checkpoints: Mutex<Vec<Checkpoint>>,
    pub(super) hashes: Mutex<HashCache>,
    pub(super) inbox: Mutex<Inbox>,
    /// Generations that were replaced, until their last reader is gone.
    pub(super) graveyard: Mutex<Vec<Arc<Generation>>>,
}

#[derive(Debug, Default)]
pub(super) struct Counters {
    pub(super) groups: AtomicU64,
    pub(super) commands: AtomicU64,
    pub(super) queued: AtomicU64,
    pub(super) key_filter_ppm: AtomicU64,
    pub(super) decide: LatencyCounter,
    pub(super) log_wait: LatencyCounter,
    pub(super) write: LatencyCounter,
    pub(super) flush: LatencyCounter,
}

/// What is known about the state without reading it.
#[derive(Clone, Debug, Default)]
pub(super) struct Published {
    pub(super) applied: Option<Applied>,
    pub(super) membership: Option<Bytes>,
    pub(super) durable: Option<Applied>,
    /// Commands applied since the store was opened, an entry without any counted as one; and how many of them are durable.
    pub(super) commands: u64,
    pub(super) durable_commands: u64,
}

impl Core {
    /// The generation in use.
    pub(super) fn current(&self) -> Arc<Generation> {
        Arc::clone(&self.current.read().unwrap_or_else(PoisonError::into_inner))
    }

    pub(super) fn applied(&self) -> Option<Applied> {
        self.published().applied
    }

    /// Tells readers what has been applied, in so many commands.
    pub(super) fn publish(&self, applied: Applied, membership: Option<Bytes>, commands: u64) {
        let mut published = self.published();
        published.applied = Some(applied);
        published.commands += commands;
        if membership.is_some() {
            published.membership = membership;
        }
    }

    /// Remembers that the state is durable through `applied`: a checkpoint of the generation in use was found to stand there, and
    /// RocksDB makes one only from files, after a flush of its own that may take more than [`flush`](Self::flush) took.
    pub(super) fn found_durable(&self, applied: Applied) {
        let mut published = self.published();
        published.durable = published.durable.max(Some(applied));
    }

    /// Commands that a crash would take from the state, and that this node would have to apply again before it is of use; zero: nothing.
    pub(super) fn unflushed(&self) -> u64 {
        let published = self.published();
        if published.durable == published.applied {
            0
        } else {
            (published.commands - published.durable_commands).max(1)
        }
    }

    /// Flushes all families at once and remembers how far the state is durable.
    pub(super) fn flush(&self) -> Result<Option<Applied>, Fault> {
        self.fault.check()?;
        // The position first. If a snapshot is installed in between, the new generation is flushed, which holds at least this position; the
        // other way round the old one would be flushed and a position called durable that only the new one's memory may hold.
        let (applied, commands) = {
            let mut published = self.published();
            if published.durable == published.applied {
                published.durable_commands = published.commands;
                return Ok(published.applied);
            }
            (published.applied, published.commands)
        };
        let generation = self.current();
        let started = std::time::Instant::now();
        // A table of each family, the directory and the manifest.
        let files = Family::ALL.len() + 2;
        self.shared.disk().before_syncs(files, &self.closing);
        let families = Family::ALL
            .into_iter()
            .map(|family| generation.family(family))
            .collect::<Result<Vec<_>, Fault>>()?;
        generation
            .db
            .flush_cfs_opt(&families, &rocksdb::FlushOptions::default())
            .map_err(|error| self.fault.set(Fault::of_rocksdb("state", "flush", &error)))?;
        self.counters.flush.add(started.elapsed());
        let mut published = self.published();
        published.durable = published.durable.max(applied);
        published.durable_commands = published.durable_commands.max(commands);
        Ok(published.durable)
    }

    /// Puts a new generation in the place of the old one, whose readers finish undisturbed.
    pub(super) fn replace(
        &self,
        generation: Arc<Generation>,
        applied: Applied,
        membership: Option<Bytes>,
        files: &[CheckpointFile],
    ) {
        self.hashes
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .seed(generation.number, files);
        let old = {
            let mut current = self.current.write().unwrap_or_else(PoisonError::into_inner);
            std::mem::replace(&mut *current, generation)
        };
        self.graveyard
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push(old);
        let mut published = self.published();
        *published = Published {
            applied: Some(applied),
            membership,
            durable: Some(applied),
            commands: published.commands,
            durable_commands: published.commands,
        };
    }

    /// Closes and removes replaced generations that nobody reads any more.
    pub(super) fn bury(&self) {
        self.shared_view.release();
        let unread: Vec<_> = {
            let mut graveyard = self
                .graveyard
                .lock()
                .unwrap_or_else(PoisonError::into_inner);
            graveyard
                .extract_if(.., |generation| Arc::strong_count(generation) == 1)
                .collect()
        };
        for generation in unread {
            let directory = generation.directory.clone();
            drop(generation);
            if let Err(error) = files::remove_directory(&directory) {
                tracing::warn!(%error, directory = %directory.display(), "old generation of the state could not be removed");
            }
        }
    }

    /// Ends what compacts tables, of replaced generations too, without waiting for it: for a store that is closed.
    pub(super) fn end_compactions(&self) {
        let graveyard = self
            .graveyard
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        for generation in graveyard.iter().chain([&self.current()]) {
            generation.db.cancel_all_background_work(false);
        }
    }

    /// Removes what was received and never installed, once the state has come as far without it.
    pub(super) fn clear_inbox(&self) {
        // A damaged state's replacement is needed although the state has passed it.
        let is_sound = self.fault.state_damage().is_none();
        let Some(applied) = self.applied().filter(|_| is_sound) else {
            return;
        };
        if let Err(error) = self.inbox().clear(applied.position.index) {
            tracing::warn!(%error, "an obsolete received checkpoint could not be removed");
        }
    }

    /// Whether a checkpoint's own files are damaged. It stays until [`keep`](Self::keep) replaces
    /// it, because Raft stops if it has purged entries and finds no checkpoint to send.
    pub(super) fn has_spoiled(&self) -> bool {
        self.checkpoints().iter().any(Checkpoint::is_spoiled)
    }

    pub(super) fn checkpoint_at(&self, index: u64) -> Option<Checkpoint> {
        self.checkpoints()
            .iter()
            .find(|checkpoint| checkpoint.manifest().index == index && !checkpoint.is_spoiled())
            .cloned()
    }

    /// Adds a checkpoint, and removes those that nobody holds and that are beyond the number to keep, or of a generation that was replaced: they
    /// alone would still have its tables, which are as large as the state.
    pub(super) fn keep(&self, checkpoint: &Checkpoint) {
        let CheckpointManifest {
            index, generation, ..
        } = *checkpoint.manifest();
        let mut spoiled = Vec::new();
        let surplus = {
            let mut checkpoints = self.checkpoints();
            spoiled.extend(checkpoints.extract_if(.., |kept| kept.is_spoiled()));
            if !checkpoints
                .iter()
                .any(|kept| kept.manifest().index == index)
            {
                checkpoints.push(checkpoint.clone());
                checkpoints.sort_by_key(|kept| kept.manifest().index);
            }
            let surplus = checkpoints
                .len()
                .saturating_sub(self.options.checkpoints_kept.max(1));
            let first_kept = checkpoints.get(surplus).map(|kept| kept.manifest().index);
            let useless = |manifest: &CheckpointManifest| {
                Some(manifest.index) < first_kept || manifest.generation != generation
            };
            checkpoints
                .extract_if(.., |kept| useless(kept.manifest()) && !kept.is_pinned())
                .collect()
        };
        if !spoiled.is_empty() {
            crate::repair::note_file_repaired(&self.paths.data, "checkpoints");
        }
        // The new checkpoint has taken over the directory of one at the same position.
        spoiled.retain(|old| old.manifest().index != index);
        remove(spoiled);
        remove(surplus);
    }

    /// Removes what is kept beside the newest checkpoint once that is old, or the disk gets short: each has all that compaction has replaced since. Whoever
    /// receives one of them holds it.
    pub(super) fn release_checkpoints(&self) {
        let newest = match &self.checkpoints()[..] {
            [_, .., newest] => newest.clone(),
            _ => return,
        };
        let state = newest.manifest().bytes();
        let short = || files::free(&self.paths.checkpoints).is_ok_and(|free| free < state);
        if newest.age() < self.options.checkpoints_kept_for && !short() {
            return;
        }
        let index = newest.manifest().index;
        let old = self
            .checkpoints()
            .extract_if(.., |kept| {
                kept.manifest().index < index && !kept.is_pinned()
            })
            .collect();
        remove(old);
    }

    pub(super) fn checkpoints(&self) -> MutexGuard<'_, Vec<Checkpoint>> {
        self.checkpoints
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn inbox(&self) -> MutexGuard<'_, Inbox> {
        self.inbox.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn published(&self) -> MutexGuard<'_, Published> {
        self.published
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

/// An integer property of RocksDB; zero if it has none.
pub(crate) fn int_property(db: &DB, family: Option<&ColumnFamily>, property: &str) -> u64 {
    let value = match family {
        None => db.property_int_value(property),
        Some(family) => db.property_int_value_cf(family, property),
    };
    value.ok().flatten().unwrap_or(0)
}

/// Opens the generation that the pointer names; makes the first one in a new data directory.
pub(super) fn open_current(
    paths: &Paths,
    options: &StoreOptions,
    shared: &Shared,
    forming: bool,
) -> Result<Arc<Generation>, OpenError> {
    let io_error = |source| OpenError::Io {
        path: paths.state.clone(),
        source,
    };
    let database_error = |error: rocksdb::Error| OpenError::Database {
        store: "state",
        source: error.into(),
    };
    let number = match generation::read_pointer(&paths.state)? {
        Some(number) => number,
        None if forming => 1,
        None => {
            return Err(OpenError::Damaged(Fault::damage(
                "state",
                "CURRENT is missing: the state is lost",
            )));
        }
    };
    if !forming
        && !generation::generation_directory(&paths.state, number)
            .join("CURRENT")
            .exists()
    {
        return Err(OpenError::Damaged(Fault::damage(
            "state",
            format!("generation {number} is missing"),
        )));
    }
    let is_damaged = crate::damage::unsound(&paths.data).is_some();
    let generation = Generation::open_with(&paths.state, number, options, shared, is_damaged);
    let generation = generation.map_err(database_error)?;
    if forming {
        durable::sync(&paths.state).map_err(io_error)?;
        generation::write_pointer(&paths.state, number).map_err(io_error)?;
    }
    Ok(Arc::new(generation))
}

/// Not under the lock of the checkpoints: the disk frees all that compaction has replaced since, and Raft's thread asks for the newest one meanwhile.
fn remove(checkpoints: Vec<Checkpoint>) {
    for old in checkpoints {
        if let Err(error) = files::remove_directory(old.directory()) {
            tracing::warn!(%error, "old checkpoint could not be removed");
        }
    }
}
