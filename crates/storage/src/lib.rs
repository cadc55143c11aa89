//! RocksDB: the log store, the state store and the journal of one node.
//!
//! A data directory holds three databases (ADR 0003), and a fourth on voters (ADR 0064):
//!
//! ```text
//! <data_dir>/identity.json       cluster, node and format: whose directory this is
//!           /keyring.json        only if encrypted: the data keys, wrapped by the master key
//!           /keyring.spare.json  an equal copy
//!           /lock                held while a process has the directory open
//!           /log/                log, vote, committed marker; WAL, synced by one flusher thread
//!           /log.watermark       the newest group known to be synced: tells a torn tail from lost data
//!           /state/<n>/          replicated state, generation n; WAL off, the log replays what a crash took
//!           /state/CURRENT       number of the generation in use; switched by rename
//!           /checkpoints/<p>/    checkpoints at position p, each with `banyan-manifest.json`
//!           /incoming/           checkpoints that are being received
//!           /journal/            node-local records; WAL, synced
//!           /journal.watermark   the newest access record known to be synced
//!           /access/             voters only: the access records of all nodes; WAL, synced
//!           /outbox/             only once a command was queued; WAL, synced
//!           /outbox.watermark    the newest write to it known to be synced
//!           /drafts/             only if encrypted: the console's unfinished forms; WAL, synced
//!           /damaged.txt         only where stored content was found damaged: the directory is refused until it is repaired
//!           /unsound.txt         the state is damaged, and stays in use until it has a replacement
//!           /damaged-state/      the state that the latest repair set aside
//!           /reserve             empty space, released when the disk is full
//!           /loading.txt         only while a population is loaded before the first start: likewise
//!           /loaded.txt          what was loaded last
//!           /verification.notes  only where `banyand verify` was interrupted: where it goes on
//!           /timeline.json       only after a restore: which restore the data descends from
//!           /backup-target.json  the repository that an operator last named to this node
//!           /voters.json         a copy of the voters' addresses, for repairing a damaged state
//!           /freshness.json      the staleness bound and the cluster's time, for the next start
//!           /start-failed.json   when a damaged state last prevented a start
//!           /taken-out.txt       only where a voter said that the node was taken out of the cluster: likewise
//!           /rolled-back.txt     only if the directory was found to be an older copy: likewise
//! ```
//!
//! Rules that hold everywhere in this crate:
//!
//! * Every stored value passes through [`codec`].
//! * The state is never more durable than the log: [`StateStore::apply`] waits for the log's watermark.
//! * An IO error is sticky ([`Fault`]): every later call fails, nothing is retried, the node has to stop.
//! * Blocking work runs on threads that this crate owns; functions that answer later return a [`Pending`] future.
#![deny(missing_docs)]

mod access;
mod ballast;
pub mod codec;
mod damage;
mod disk_faults;
mod drafts;
mod encryption;
mod fault;
mod files;
mod identity;
mod journal;
mod loading;
mod lock;
mod log;
mod mark;
mod memtable;
mod metrics;
mod options;
pub mod outbox;
mod pacing;
mod pending;
mod repair;
mod rocksdb_log;
mod rolled_back;
mod scrub;
mod settings;
mod shadow;
mod staging;
mod state;
mod stores;
mod taken_out;

pub use access::{AccessHits, AccessStore, AccessTerm, ChainError, SEGMENT_RECORDS_MAX};
pub use ballast::Ballast;
pub use disk_faults::DiskFaultInjector;
pub use drafts::{DraftChanges, DraftStore};
pub use encryption::{
    Encryption, EphemeralKey, KeyError, KeyUsage, MasterKey, check_master_key, is_encrypted,
};
pub use fault::{DatabaseError, Fault, FaultCell};
pub use identity::{FORMAT_VERSION, FORMAT_VERSION_MIN, FirstStart, Identity, IdentityError};
pub use journal::{AccessRecord, AppendError, Journal};
pub use lock::Closed;
pub use log::{LogBounds, LogDone, LogRecord, LogStore, Watermark};
pub use metrics::{Histogram, JournalMetrics, LatencyCounter, LogMetrics, Metrics, StateMetrics};
pub use options::StoreOptions;
pub use pending::Pending;
pub use repair::{
    defer_repair, is_overruled, is_repair_deferred, last_repair, may_repair, needs_repair,
    repair_times, replacement, resume_repair,
};
pub use scrub::{Pace, ScrubError};
pub use settings::{Setting, TEST_TIMELINE, drill_full_until, timeline_of};
pub use shadow::Shadow;
pub use staging::{Staging, mark_resumable};
pub use state::changed::first_where_not;
pub use state::{
    Applied, BREACHES_TOLD_MAX, Changes, Checkpoint, CheckpointFile, CheckpointManifest, Decided,
    DigestState, EncodedVersion, EntryKind, EntryResult, Found, GroupBounds, Guest, Incoming,
    InstallError, InstallStep, IntegrityReport, Invariant, Likeness, ManifestDigest, ManifestError,
    NameMatch, NameQuery, ReadView, Records, Reserved, Rewind, Series, Snapshot, StateEntry,
    StateStore, StateView, TimeChange, UpgradeStep, VerifiedCheckpoint, VerifyError, Violation,
    WorkRange, decide, open, registers, schema,
};
pub use stores::{OpenError, Stores, check_directory, purge_allowed};
