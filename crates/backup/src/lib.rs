//! Online backups, log archiving and point-in-time restore (ADR 0063).
//!
//! A running node's [`Agent`] writes to a [`Repository`]. Everything else needs only the
//! repository. This code blocks on local disks, so give it a runtime of its own.
//!
//! ```text
//! repository               format and cluster name
//! backups/ID               a backup's manifest, written last
//! chunks/HASH[.N]          parts of state files and lists of images, shared between backups
//! cards/...                card images, named as in the image store
//! attachments/...          scans, likewise
//! log/HISTORY/...          committed log entries
//! access/journals/CHAIN/.. access records, from each node's journal
//! access/shipped/CHAIN/... access records, from the leader's access store
//! spares/...               copies of the marker and the manifests, and parity of state files
//! verified                 the result of the latest scheduled verification
//! damaged/HASH             the name of an object that the next backup must replace
//! reports/TIME             what a restore, recovery or take-over has read and discarded
//! conflict                 left by a cluster whose log does not continue the archive
//! probes/NODE              written by each voter and read by the others, to prove that they share it
//! locks/...                leases that keep `create` and `prune` apart
//! ```
#![deny(missing_docs)]
#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

mod access;
mod agent;
mod archive;
mod create;
mod error;
mod history;
mod images;
mod lease;
mod lists;
mod losses;
mod manifest;
mod merge;
mod prune;
mod refill;
mod rekey;
mod repository;
mod restore;
mod rotation;
mod settings;
mod stream;
mod succession;
mod verify;

pub use access::with_records;
pub use agent::target::Opened;
pub use agent::{Agent, BackupStatus, Replica};
pub use refill::is_in_production;
pub use repository::Repository;
pub use restore::{Destination, Surroundings};
pub use rotation::Rotation;
pub use settings::{Schedule, Settings};
pub use succession::disks::DiskSource;
pub use succession::recover::{Recovery, RecoveryFailure};
pub use succession::take_over::LOSS_REPORT;
