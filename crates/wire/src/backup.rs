//! The JSON messages between `banyan backup` and `banyand backup`, which works on a repository
//! without a running cluster. The response is a serialised `Result`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::v1::{BackupSummary, BackupTarget};

/// Makes a path absolute, starting at `base`. URLs and empty text are returned unchanged.
#[must_use]
pub fn absolute(base: &Path, location: &str) -> String {
    if location.is_empty() || location.contains("://") {
        return location.to_owned();
    }
    let path = base.join(location);
    std::path::absolute(&path)
        .unwrap_or(path)
        .display()
        .to_string()
}

/// Why a backup operation failed. The text holds no personal data and no secret.
#[derive(Debug, Clone, thiserror::Error, Serialize, Deserialize)]
pub enum BackupError {
    /// The request or the configuration is at fault.
    #[error("{0}")]
    Invalid(String),
    /// There is no such repository, backup or point in time.
    #[error("{0}")]
    NotFound(String),
    /// The operation is safe to retry.
    #[error("{0}")]
    Unavailable(String),
    /// An object is missing, altered or encrypted with another key.
    #[error("{0}")]
    Damaged(String),
    /// A local file or store failed.
    #[error("{0}")]
    Local(String),
}

/// The repository and the nodes to work on.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Source {
    /// The repository.
    pub target: BackupTarget,
    /// Overrides the configured key file.
    pub key_file: Option<PathBuf>,
    /// The configuration files of the nodes to restore. They also supply defaults.
    pub configs: Vec<PathBuf>,
}

/// An operation on a repository.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum Action {
    /// Returns a [`Catalogue`].
    List,
    /// Verifies one backup, or all. Returns a [`Catalogue`] of them.
    Verify(Option<String>),
    /// Returns [`Restored`].
    Restore(RestoreOptions),
    /// Returns [`Pruned`].
    Prune {
        /// The number of newest backups to keep. The default is the configuration's.
        keep: Option<usize>,
        /// Delete nothing.
        dry_run: bool,
    },
    /// Encrypts again what old keys encrypt. Returns [`Rekeyed`].
    Rekey {
        /// A file with the old keys.
        retire: PathBuf,
        /// Only count the objects.
        dry_run: bool,
    },
}

/// How far a restore replays the log.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
pub enum Until {
    /// To the end of the archive; not at all if a backup is named.
    #[default]
    End,
    /// Through this Unix time in milliseconds.
    Time(i64),
    /// Through this log index. The result includes the digest of the state.
    Position(u64),
}

/// What to restore.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct RestoreOptions {
    /// The backup to start from; by default the newest that precedes the restore point.
    pub backup: Option<String>,
    /// The restore point.
    pub until: Until,
    /// The cluster's name, required to replace existing data.
    pub confirm: Option<String>,
    /// Tolerate damage in access records and the history after the restore point.
    pub allow_incomplete: bool,
    /// Build and check the restored data, then discard it.
    pub dry_run: bool,
    /// Replay the log to its end although `backup` is given.
    pub replay: bool,
    /// Work around damage with spare copies, or with an older backup and the log. Loses nothing.
    pub fall_back: bool,
    /// Restore although the cluster is alive.
    pub force: bool,
    /// Make a copy that can affect no other cluster, repository or subscriber.
    pub test: bool,
    /// Leave an outbox with the previous data if it cannot be carried over.
    pub ignore_outbox: bool,
    /// Other surviving data directories to read, or the configuration files of their nodes.
    pub disks: Vec<PathBuf>,
    /// Take the members from the topology, although it predates a change in the backup.
    pub use_topology: bool,
}

/// The content of a repository.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Catalogue {
    /// Oldest first.
    pub backups: Vec<BackupSummary>,
    /// The archive has every write that was acknowledged before this time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archived_until: Option<String>,
    /// Damage that was found. After a verification, it is in spare copies only.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The damaged spare copies that a verification could not mark for replacement, and why.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unmarked: Vec<String>,
}

/// The result of a restore.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Restored {
    /// Whether the restored data was discarded.
    pub dry_run: bool,
    /// The backup that was used.
    pub backup: String,
    /// The restored nodes.
    pub nodes: Vec<String>,
    /// The node that gets the registry. The others copy from it.
    #[serde(default)]
    pub first_voter: String,
    /// Whether this restore or an earlier one is known to have given it the registry.
    #[serde(default)]
    pub first_voter_restored: bool,
    /// The members of the restored cluster.
    #[serde(default)]
    pub members: Vec<String>,
    /// Whether they are the backup's, because the topology predates a change of members.
    #[serde(default)]
    pub outdated_topology: bool,
    /// The backup's members that the topology omits.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub omitted_members: Vec<String>,
    /// Absent unless the first voter is among the nodes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub state: Option<RestoredState>,
    /// The number of restored access records.
    pub access_records: u64,
    /// The directories that now hold the nodes' previous data.
    pub replaced: Vec<PathBuf>,
    /// The damage that was tolerated, and the work that was left undone.
    pub skipped: Vec<String>,
    /// The damage that was worked around without loss.
    #[serde(default)]
    pub recovered: Vec<String>,
    /// The number of access records that the first voter restores after it has started.
    #[serde(default)]
    pub access_records_deferred: u64,
    /// The number of open outbox items that the nodes keep.
    #[serde(default)]
    pub outbox_items: u64,
    /// Whether the first voter refills the image store after it has started.
    #[serde(default)]
    pub images_deferred: bool,
    /// Whether the nodes join a restored cluster that already serves.
    #[serde(default)]
    pub joins_running_cluster: bool,
    /// The file in the first voter's data directory that holds this result.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub report: Option<PathBuf>,
}

/// The start of a new history by a restore, a quorum recovery or a take-over: what it continues
/// from, and what became of the rest.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct RestoredState {
    /// The last replayed log index.
    pub position: u64,
    /// The time of the last restored write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_write: Option<String>,
    /// The number of persons.
    pub persons: u64,
    /// The number of later PINs that will not be allotted.
    pub reserved_pins: u64,
    /// The number of later card serials that will not be used.
    pub reserved_serials: u64,
    /// The digest of the state, after a restore to a log position.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub digest: Option<String>,
    /// The number of later commands that the replaced registry had, by name.
    #[serde(default)]
    pub discarded: BTreeMap<String, u64>,
    /// The number of later commands that it had already lost to a restore or recovery, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub discarded_earlier: BTreeMap<String, u64>,
    /// The first and last reserved number of each kind.
    #[serde(default)]
    pub reserved_numbers: BTreeMap<String, [u64; 2]>,
    /// The later restrictions that stay in force, one line each.
    #[serde(default)]
    pub carried_forward: Vec<String>,
    /// Subscriptions that were added after the restore point. They get no notice.
    #[serde(default)]
    pub discarded_subscriptions: Vec<String>,
    /// The lists of customers that have lost additions or renewals, as `ORGANISATION/PURPOSE`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub incomplete_customer_lists: Vec<String>,
    /// The last log index of each source that was read: `archive`, or a disk.
    #[serde(default)]
    pub sources: BTreeMap<String, u64>,
    /// The source that had the last write of the new history.
    #[serde(default)]
    pub continued_from: String,
    /// What may be lost without appearing in `discarded`, one line each.
    #[serde(default)]
    pub unknown: Vec<String>,
    /// The record numbers that the kept and a discarded history had both issued already.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub records_issued_twice: Vec<u64>,
    /// The records whose PIN a discarded history had given to another person.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub records_with_shared_pin: Vec<u64>,
}

/// The result of retiring keys.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct Rekeyed {
    /// Whether nothing was written.
    pub dry_run: bool,
    /// The number of objects that were read.
    pub objects: u64,
    /// How many of them had a retired key.
    pub rewritten: u64,
}

/// The result of pruning.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
pub struct Pruned {
    /// Whether nothing was deleted.
    pub dry_run: bool,
    /// The ids of the removed backups.
    pub removed: Vec<String>,
    /// The ids of the others.
    pub kept: Vec<String>,
    /// The number of removed objects.
    pub objects: usize,
}
