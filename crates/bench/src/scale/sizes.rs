//! `scale.json`: what everything cost at each size.

use serde::{Deserialize, Serialize};

use crate::machine::Machine;

/// What everything costs at one size, once the tables of the voters are merged. Where a figure is null, it could not be taken.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Size {
    pub(crate) persons: u64,
    /// The command that measured it; none in results of before it was noted.
    pub(crate) command: Option<String>,
    /// Local reads by number, evenly out of everybody, each with its access record on disk.
    pub(crate) point_read_p50_us: Option<u64>,
    pub(crate) point_read_p99_us: Option<u64>,
    /// At 100 registrations a second.
    pub(crate) write_p99_ms: Option<f64>,
    /// The same while a province gets its state.
    pub(crate) write_p99_during_transfer_ms: Option<f64>,
    /// The longest time without an acknowledgement to any of 16 writers, from just before the leader took a snapshot.
    pub(crate) snapshot_pause_ms: Option<f64>,
    /// The same for as long while nothing is done: what the machine's disk and its two cores cost by themselves. None in results of before it was noted.
    pub(crate) pause_without_ms: Option<f64>,
    /// From the first to the last byte of a snapshot, to a province that lacks everything. Until its system has them: syncing counts to the installation.
    pub(crate) transfer_mb_s: Option<f64>,
    /// The same files copied with `cp`, cold. Not synced, either.
    pub(crate) copy_mb_s: Option<f64>,
    /// From the last byte until the province is level.
    pub(crate) install_s: Option<f64>,
    /// From the start of the province's node until it has answered a read: after SIGKILL, and after a stop in order.
    pub(crate) restart_ready_s: Option<f64>,
    pub(crate) restart_after_stop_ready_s: Option<f64>,
    /// Of the voter that takes most.
    pub(crate) rss_mb: f64,
    /// Tables of the state: record, version, indexes, events, audit, outcomes.
    pub(crate) bytes_per_person: f64,
    /// From a file of forms to three voters that hold everybody, in a cluster that had never run.
    pub(crate) offline_import_per_s: Option<f64>,
    /// Through consensus, with so many persons in the registry.
    pub(crate) online_import_per_s: Option<f64>,
    pub(crate) postgres: Option<BesideUs>,
}

impl Size {
    /// Figures that could not be taken, but for those of PostgreSQL.
    pub(super) fn missing(&self) -> Vec<&'static str> {
        let taken = [
            ("reads", self.point_read_p99_us.is_some()),
            ("writes", self.write_p99_ms.is_some()),
            ("the pause at a snapshot", self.snapshot_pause_ms.is_some()),
            ("the transfer", self.transfer_mb_s.is_some()),
            ("copying", self.copy_mb_s.is_some()),
            ("the installation", self.install_s.is_some()),
            ("the restart", self.restart_ready_s.is_some()),
            ("the import", self.online_import_per_s.is_some()),
            ("the offline import", self.offline_import_per_s.is_some()),
        ];
        let missing = taken.into_iter().filter(|(_, taken)| !taken);
        missing.map(|(what, _)| what).collect()
    }
}

/// The same persons in PostgreSQL: `COPY` of record and version into tables with the same indexes, until one of two standbys has it on disk. It keeps
/// no outcomes, events or audit records for them, which this registry does, and need not have applied it on all.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct BesideUs {
    #[serde(default)]
    pub(crate) version: String,
    pub(crate) copy_per_s: f64,
    pub(crate) bytes_per_person: f64,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Report {
    pub(crate) machine: Machine,
    /// Cargo's profile that the programs were built in: `release` is what would be shipped.
    pub(crate) programs: String,
    /// The profile and commit of the programs.
    #[serde(default)]
    pub(crate) build: String,
    /// A registration as a client sends it, on average.
    pub(crate) command_bytes: u64,
    pub(crate) sizes: Vec<Size>,
    /// At the largest size.
    pub(crate) postgres: Option<BesideUs>,
}
