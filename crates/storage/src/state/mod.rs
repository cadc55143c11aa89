//! The state store: everything that is replicated, on a RocksDB that writes no log of its own.
//!
//! * [`StateStore`]: the handle. One thread applies, one flushes and takes checkpoints, one hashes, and one merges small
//!   tables.
//! * [`ReadView`]: one snapshot for a whole request; it is what `apply` sees, too.
//! * [`schema`]: the keys.
//! * [`Checkpoint`], [`Incoming`] and [`VerifiedCheckpoint`]: how a state leaves a node and how it arrives.
//! * [`DigestState`]: the proof that two nodes hold the same.

mod ahead;
mod anchors;
mod apply;
mod audit;
mod batch;
mod bulk;
mod cache;
pub(crate) mod changed;
mod checkpoint;
mod consents;
mod core;
mod decide;
mod digest;
mod examine;
mod feed;
mod generation;
mod guests;
mod inbox;
mod install;
mod iterators;
mod level_zero;
mod listings;
mod maintenance;
mod markers;
mod merge;
mod offices;
mod recent;
mod records;
mod repairs;
mod reservations;
pub mod schema;
mod scrub;
mod shared_view;
mod span;
mod store;
mod time;
mod upgrade;
mod verify;
mod view;
mod work;

pub(crate) use self::core::int_property;
pub use apply::{EntryKind, EntryResult, StateEntry};
pub use batch::Changes;
pub(crate) use bulk::tier;
pub use checkpoint::{Checkpoint, CheckpointFile, CheckpointManifest, ManifestError};
pub use decide::{Decided, GroupBounds, decide};
pub use digest::{DigestState, ManifestDigest};
pub use examine::{BREACHES_TOLD_MAX, IntegrityReport, Invariant, Violation};
pub use guests::Guest;
pub use install::{Incoming, InstallError, InstallStep, VerifiedCheckpoint};
pub use offices::registers;
pub use records::{Records, Snapshot, open};
pub use reservations::{Reserved, Series};
pub use store::StateStore;
pub use time::{Rewind, TimeChange};
pub use upgrade::UpgradeStep;
pub(crate) use verify::NICE;
pub use verify::VerifyError;
pub use view::{Applied, EncodedVersion, Found, NameMatch, NameQuery, ReadView, StateView};
pub use view::{Likeness, WorkRange};
