//! Raft over the stores: the only crate that names openraft.
//!
//! * [`Consensus`]: the handle of one node: propose, status, bootstrap, transfer, stop. `Consensus::start` wires the real
//!   stores and peers, `Consensus::start_with` takes any log, state machine and network of openraft's traits.
//! * [`settings`]: every setting of openraft that differs from its default, with the reason.
//! * [`LogAdapter`], [`StateMachine`]: openraft's storage traits over `banyan_storage`.
//! * [`network`]: peers over mutual TLS, and who is admitted.
//! * `writes`, `reads`: proposals and read barriers.
//! * `leader`, `cluster`: leadership and membership.
//! * [`loading`]: a cluster that begins with a population.
//! * [`recovery`]: a cluster that lost its majority for good, begun anew.
//! * [`repair`]: refills a node whose state was damaged.
#![deny(missing_docs)]

pub mod clock;
mod cluster;
mod consensus;
mod leader;
pub mod loading;
mod log;
pub mod network;
mod parts;
pub mod production;
mod reads;
pub mod recovery;
mod refill;
mod succession;
/// Refills a node whose state was set aside, from a voter's checkpoint (ADR 0071).
pub mod repair {
    pub use crate::refill::{RefillError, refill};
}
pub mod restore;
pub mod settings;
mod state;
mod throttle;
mod types;
mod writes;

pub use clock::{Clock, SystemClock};
pub use cluster::disk_space::DiskSpace;
pub use cluster::facts::stored_facts;
pub use cluster::log_check::{Witness, Witnesses};
pub use cluster::member::Member;
pub use cluster::membership::{MemberChange, MemberChangeError};
pub use cluster::pings::PingWire;
pub use cluster::replicas::{Comparison, ReplicaDigest};
pub use cluster::rollback::{Rollbacks, lacks_committed_entry};
pub use cluster::status::{MemberStatus, Role, Status};
pub use cluster::time::ClusterClock;
pub use consensus::{Consensus, Failure, NotRecovered, StartError};
pub use leader::auto_transfer::{DiskStallProbe, Preference};
pub use leader::bootstrap::BootstrapError;
pub use leader::tenure::Superseded;
pub use leader::transfer::TransferError;
pub use leader::voter_clocks::{ClockVerdict, OFFSET_MAX};
pub use log::payload::PayloadFault;
pub use log::{LogAdapter, LogDisk, LogFloor, LogReader, LogSize, StreamFloor};
pub use network::{Admission, Peer, PeerTls};
pub use parts::{Parts, StartOptions};
pub use reads::barrier::{Barrier, BarrierError, BarrierWire, Confirmed, FreshAsOf, Urgency};
pub use reads::memory::{Memory, Origin};
pub use reads::snapshot::{ReadLevel, ReadRefusal, ReadSnapshot, Snapshots, TooStale};
pub use refill::{committed, fetch_replacement, install_replacement};
pub use settings::{LogPolicy, Timing};
pub use state::donors::{
    Cause, Donated, DonorWire, Donors, NotSent, Sender, SnapshotRequest, check_covers, covering,
};
pub use state::{
    Incarnation, Retired, SnapshotBuilder, SnapshotHandle, StateDisk, StateMachine, Voters,
    members_of, of_checkpoint, voter_sets_of,
};
pub use succession::{append_recovery, copy_state, first_entry, install_recovery};
pub use types::{Payload, Response, TypeConfig};
pub use writes::error::ProposeError;
pub use writes::proposer::{ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
pub use writes::retry_hint::RetryHint;

// Tests outside of this crate name the runtime that production uses.
pub use openraft_rt_tokio::TokioRuntime;
