//! The three stores of a data directory, opened and tied together.

use std::fmt::Display;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use banyan_io::durable;
use banyan_seeded_bugs::{SeededBug, planted};
use bytes::Bytes;

use crate::access::AccessStore;
use crate::disk_faults::DiskFaultInjector;
use crate::drafts::{self, DraftStore};
use crate::encryption::{self, Encryption, KeyError, Unlocked};
use crate::fault::{DatabaseError, Fault, FaultCell};
use crate::identity::{self, FirstStart, Found, Identity, IdentityError};
use crate::journal::Journal;
use crate::lock::{Closed, Hold};
use crate::log::{LogDone, LogStore};
use crate::metrics::Metrics;
use crate::options::StoreOptions;
use crate::outbox::OutboxStore;
use crate::state::StateStore;
use crate::{damage, loading, rolled_back, taken_out};

/// Besides its identity, a formed directory does not open without these.
const REQUIRED_FILES: [&str; 4] = [
    "log/CURRENT",
    "log.watermark",
    "journal/CURRENT",
    "state/CURRENT",
];

/// Why a data directory could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// It belongs to someone else, or has lost its identity.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Another process has it open.
    #[error("data directory {} is in use by another process", path.display())]
    Locked {
        /// The data directory.
        path: PathBuf,
    },
    /// The process runs as root, and would create files that the owner cannot open.
    #[error("data directory {} belongs to user {owner}: run this command as that user, not as root", path.display())]
    OtherOwner {
        /// The data directory.
        path: PathBuf,
        /// The owner's user ID.
        owner: u32,
    },
    /// A file could not be read or written.
    #[error("data directory could not be prepared at {}", path.display())]
    Io {
        /// The file or directory.
        path: PathBuf,
        /// The error of the system.
        #[source]
        source: io::Error,
    },
    /// RocksDB refused.
    #[error("{store} database could not be opened")]
    Database {
        /// `log`, `state` or `journal`.
        store: &'static str,
        /// RocksDB's reason.
        #[source]
        source: DatabaseError,
    },
    /// Records that had been synced are gone: the log is damaged before its tail. The node must not vote with it.
    #[error(
        "log ends at write group {found}, but group {synced} had been synced: the log is damaged before its tail"
    )]
    RecordsLost {
        /// The newest group in the database.
        found: u64,
        /// The newest group known to be synced.
        synced: u64,
    },
    /// The directory has its identity but not its log. Votes and entries that this node has promised are lost with it: the node must not
    /// start with an empty one in its place.
    #[error("the log of a formed data directory is gone: {} is missing or empty", path.display())]
    LogGone {
        /// What was looked for.
        path: PathBuf,
    },
    /// The directory has its identity but not its journal. The access records in it are kept by law: the node must not number them anew.
    #[error("the journal of a formed data directory is gone: {} is missing", path.display())]
    JournalGone {
        /// What was looked for.
        path: PathBuf,
    },
    /// Access records that had been synced are gone: the journal is damaged before its tail, or an older copy lies in its place.
    #[error(
        "journal ends at access record {found}, but record {synced} had been synced: the journal is damaged before its tail"
    )]
    AccessRecordsLost {
        /// The newest record that the journal knows of; zero: none.
        found: u64,
        /// The newest record known to be synced.
        synced: u64,
    },
    /// Stored content was found damaged while a node ran on the directory.
    #[error("data directory {} was found damaged: {what}", path.display())]
    FoundDamaged {
        /// The data directory.
        path: PathBuf,
        /// What was found then.
        what: String,
    },
    /// The node was taken out of its cluster for good.
    #[error("data directory {} belongs to a node that was permanently removed from its cluster, or predates a restore of it; after a restore, run `banyan backup restore` for this node too", path.display())]
    TakenOut {
        /// The data directory.
        path: PathBuf,
    },
    /// The directory lacks log entries that its node had acknowledged.
    #[error("data directory {} was rolled back to an older copy: replace the node with `banyan member replace`", path.display())]
    RolledBack {
        /// The data directory.
        path: PathBuf,
    },
    /// A population was to be loaded, and not all of it was: a cluster that began with the rest would miss people.
    #[error("data directory {} holds a partial import: `banyan import --offline` was not finished", path.display())]
    HalfLoaded {
        /// The data directory.
        path: PathBuf,
    },
    /// The outbox is missing, outdated or damaged.
    #[error("the outbox in {} cannot be used: {cause} (docs/runbooks/damage.md#damaged-outbox)", path.display())]
    Outbox {
        /// The data directory.
        path: PathBuf,
        /// What is wrong.
        cause: String,
    },
    /// A key is missing or wrong. No file has been changed.
    #[error(transparent)]
    Key(#[from] KeyError),
    /// A stored value is damaged.
    #[error(transparent)]
    Damaged(#[from] Fault),
}

/// The stores of one node. Dropping it (and every clone of its parts, and every view) closes the databases; queued writes are done first.
#[derive(Debug)]
pub struct Stores {
    /// Log, vote and markers.
    pub log: LogStore,
    /// The replicated state.
    pub state: StateStore,
    /// Node-local records.
    pub journal: Journal,
    /// On a voter, the access records of all nodes.
    pub access: AccessStore,
    outbox: OutboxStore,
    pub(crate) drafts: DraftStore,
    fault: FaultCell,
    disk: DiskFaultInjector,
    hold: Hold,
    pub(crate) encryption: Option<Arc<Encryption>>,
    pub(crate) directory: PathBuf,
}

impl Clone for Stores {
    fn clone(&self) -> Self {
        Self {
            log: self.log.clone(),
            state: self.state.clone(),
            journal: self.journal.clone(),
            access: self.access.clone(),
            outbox: self.outbox.clone(),
            drafts: self.drafts.clone(),
            fault: self.fault.clone(),
            disk: self.disk.clone(),
            hold: self.hold.clone(),
            encryption: self.encryption.clone(),
            directory: self.directory.clone(),
        }
    }
}

impl Stores {
    /// Opens the data directory, or makes it where `first_start` permits it and it does not exist or is empty. Blocks for as long as
    /// recovery takes (the log is read once).
    ///
    /// # Errors
    /// See [`OpenError`]: a directory without identity that may not be formed, another cluster's, node's or format's directory, one in use,
    /// a log or a journal that is gone, damaged records, one that was found damaged before, or an IO error.
    pub fn open(
        directory: &Path,
        identity: &Identity,
        first_start: FirstStart,
        options: &StoreOptions,
    ) -> Result<Self, OpenError> {
        Self::open_with(directory, identity, first_start, options, None)
    }

    /// With `repair`, the time in ms, a state that is marked as damaged is replaced by an empty one.
    pub(crate) fn open_with(
        directory: &Path,
        identity: &Identity,
        first_start: FirstStart,
        options: &StoreOptions,
        repair: Option<i64>,
    ) -> Result<Self, OpenError> {
        let io_error = |path: &Path| {
            let path = path.to_owned();
            move |source| OpenError::Io { path, source }
        };
        let master = options.master_key.as_ref();
        let id = master.map(|it| it.id()).transpose();
        id.map_err(encryption::key_error(directory))?;
        match first_start {
            FirstStart::Permitted => {
                crate::files::create_directory(directory).map_err(io_error(directory))?;
            }
            FirstStart::Refused if directory.try_exists().map_err(io_error(directory))? => {}
            FirstStart::Refused => {
                let path = directory.to_owned();
                return Err(IdentityError::NotFormed { path }.into());
            }
        }
        let hold = Hold::take(directory)?;
        let found = identity::begin(directory, identity, first_start)?;
        let unlocked = Unlocked::check(directory, master)?;
        let damage = damage::found(directory).map_err(io_error(directory))?;
        let repair = repair.filter(|_| damage.as_deref().is_some_and(damage::is_of_state));
        if let (Some(what), None) = (&damage, repair) {
            let (path, what) = (directory.to_owned(), what.clone());
            return Err(OpenError::FoundDamaged { path, what });
        }
        if taken_out::is(directory).map_err(io_error(directory))? {
            let path = directory.to_owned();
            return Err(OpenError::TakenOut { path });
        }
        if rolled_back::is(directory).map_err(io_error(directory))? {
            let path = directory.to_owned();
            return Err(OpenError::RolledBack { path });
        }
        let half_loaded = loading::unfinished(directory).map_err(io_error(directory))?;
        if !options.loading && half_loaded.is_some() {
            let path = directory.to_owned();
            return Err(OpenError::HalfLoaded { path });
        }
        crate::files::make_private(directory).map_err(io_error(directory))?;
        let forming = found == Found::Forming;
        let encryption = unlocked.open(forming, &hold)?;
        let files = encryption.as_ref().map(|it| it.files());
        let shared = Arc::new(
            options
                .share(hold.clone(), files.unwrap_or_default())
                .map_err(|error| OpenError::Database {
                    store: "log",
                    source: error.into(),
                })?,
        );
        let fault = FaultCell::of(directory);
        let outbox = OutboxStore::open(directory, options, &shared, fault.clone())?;
        let log = LogStore::open(
            &directory.join("log"),
            options,
            &shared,
            fault.clone(),
            forming,
        )?;
        if let Some(now) = repair {
            crate::repair::set_aside(directory, &damage.unwrap_or_default(), now)?;
        }
        let state = StateStore::open(
            directory,
            options,
            &shared,
            fault.clone(),
            log.clone(),
            forming || repair.is_some(),
        )?;
        let journal = Journal::open(
            &directory.join("journal"),
            options,
            &shared,
            fault.clone(),
            forming,
            identity.node,
        )?;
        if forming {
            // A first synced group: an empty log can then be told from one that was emptied.
            first_group(&log).map_err(io_error(&directory.join("log")))?;
            durable::sync(directory).map_err(io_error(directory))?;
            identity::complete(directory, identity, encryption.is_some())?;
        }
        Ok(Self {
            log,
            state,
            journal,
            access: AccessStore::new(
                directory.join("access"),
                options.access_database(&shared),
                hold.clone(),
            ),
            outbox,
            drafts: DraftStore::new(
                directory.join(drafts::STORE),
                options.outbox_database(&shared),
                hold.clone(),
            ),
            fault,
            disk: shared.disk(),
            hold,
            encryption,
            directory: directory.to_owned(),
        })
    }

    /// The commands that this node has queued.
    #[must_use]
    pub fn outbox(&self) -> &OutboxStore {
        &self.outbox
    }

    /// What drills do to the disk.
    #[must_use]
    pub fn disk(&self) -> &DiskFaultInjector {
        &self.disk
    }

    /// Has the directory refused from now on: its node was taken out of the cluster for good, and learned of it late.
    pub fn refuse_from_now_on(&self) {
        taken_out::mark(&self.directory);
    }

    /// Marks the directory as an older copy, so that it is not opened again. Blocks.
    ///
    /// # Errors
    /// The marker cannot be written.
    pub fn mark_rolled_back(&self) -> io::Result<()> {
        rolled_back::mark(&self.directory)
    }

    /// What [`begin_loading`](Self::begin_loading) was told of a load that is not finished.
    ///
    /// # Errors
    /// The system's.
    pub fn loading(&self) -> io::Result<Option<String>> {
        loading::unfinished(&self.directory)
    }

    /// The same of the last one that was finished.
    ///
    /// # Errors
    /// The system's.
    pub fn loaded(&self) -> io::Result<Option<String>> {
        loading::finished(&self.directory)
    }

    /// Has the directory refused to nodes while a population is loaded into it; durable when this returns. Blocks. `what`: one line that tells this load from others.
    ///
    /// # Errors
    /// The system's.
    pub fn begin_loading(&self, what: &str) -> io::Result<()> {
        loading::begin(&self.directory, what)
    }

    /// Lets a node start on what was loaded; durable when this returns. Blocks.
    ///
    /// # Errors
    /// The system's; nothing was being loaded.
    pub fn end_loading(&self) -> io::Result<()> {
        loading::end(&self.directory)
    }

    /// Forgets the log through `index`, and stores `marker` beside; `done` runs when that is durable.
    ///
    /// # Errors
    /// `InvalidInput` if the state is not known to be durable through `index` ([`StateStore::flush`] first): entries that a crash
    /// would need again must stay. The sticky fault. `done` does not run on error.
    pub fn purge_log(&self, index: u64, marker: Bytes, done: LogDone) -> io::Result<()> {
        let durable = self
            .state
            .durable_applied()
            .map(|applied| applied.position.index);
        if !self.state.relaxed() {
            purge_allowed(durable, index)?;
        }
        self.log.purge(index, marker, done)
    }

    /// The sticky fault of the directory: the node waits on [`FaultCell::occurred`] and stops.
    #[must_use]
    pub fn fault(&self) -> FaultCell {
        self.fault.clone()
    }

    /// What to wait on, after the last handle of all stores was dropped, before the process ends or the directory is opened again.
    #[must_use]
    pub fn closed(&self) -> Closed {
        self.hold.closed()
    }

    /// The figures of all three stores.
    #[must_use]
    pub fn metrics(&self) -> Metrics {
        Metrics {
            log: self.log.metrics(),
            state: self.state.metrics(),
            journal: self.journal.metrics(),
        }
    }
}

/// Whether the log may be purged through `index`, when the state is durable through `durable`: after a crash the log must hold whatever the state
/// has lost.
///
/// # Errors
/// `InvalidInput` when it may not.
pub fn purge_allowed(durable: Option<u64>, index: u64) -> io::Result<()> {
    if durable.is_some_and(|durable| durable >= index) || planted(SeededBug::PurgePastFlush) {
        return Ok(());
    }
    Err(io::Error::new(
        io::ErrorKind::InvalidInput,
        format!("log purge through {index} refused: the state is durable through {durable:?}"),
    ))
}

/// Writes a synced group without content, and waits for it by means that work on any thread.
fn first_group(log: &LogStore) -> io::Result<()> {
    let (sender, receiver) = std::sync::mpsc::channel();
    log.flush_barrier(Box::new(move |result| drop(sender.send(result))))?;
    receiver
        .recv()
        .unwrap_or_else(|_| Err(Fault::stopped("log").into()))
}

/// Checks that a directory in use still has the files to be opened again.
///
/// A running node keeps its open files after they are deleted, and reads its identity only once.
pub fn check_directory(directory: &Path, expected: &Identity) -> Result<(), String> {
    let cause =
        |file: &str, cause: &dyn Display| format!("{}: {cause}", directory.join(file).display());
    for file in REQUIRED_FILES {
        std::fs::metadata(directory.join(file)).map_err(|it| cause(file, &it))?;
    }
    let stored =
        std::fs::read(directory.join(identity::FILE)).map_err(|it| cause(identity::FILE, &it))?;
    match serde_json::from_slice::<Identity>(&stored) {
        Ok(stored) if stored == *expected => Ok(()),
        _ => Err(cause(identity::FILE, &"does not name this node")),
    }
}
