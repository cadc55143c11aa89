//! Raft over the stores: the only crate that names openraft.
//!
//! * [`Consensus`]: the handle of one node: propose, status, bootstrap, transfer, stop. `Consensus::start` wires the real
//!   stores and peers, `Consensus::start_with` takes any log, state machine and network of openraft's traits.
//! * [`settings`]: every setting of openraft that differs from its default, with the reason.
//! * [`LogAdapter`], [`StateMachine`]: openraft's storage traits over `banyan_storage`.
//! * [`network`]: peers over mutual TLS, and who is admitted.
//! * `proposer`, `queue`, `load`: concurrent proposals become few log entries; how many may wait.
//! * `barrier`: read barriers, and how fresh this node is.
//! * `reading`: how fresh a read must be, and a snapshot that is.
//! * `leadership`, `transfer`: bootstrap, the graceful stop, and leadership that moves on purpose.
//! * `steward`: leadership that moves by itself, away from a stalled disk and home to a preferred site.
//! * `succession`: who stands for election first when a leader falls silent.
//! * `peers`: the service that peers call, and what is forwarded to the leader.
//! * `pings`, `voter_clocks`: voters keep their connections to each other open, and compare clocks.
//! * `membership`: members that come, go, and begin or cease to vote.
//! * `keeper`: snapshots and purges, by bytes; `donors`: which voter sends one.
//! * [`loading`]: a cluster that begins with a population.
//! * [`recovery`]: a cluster that lost its majority for good, begun anew.
#![deny(missing_docs)]

mod barrier;
pub mod clock;
mod consensus;
mod donors;
mod first_answer;
mod freshness;
mod keeper;
mod leadership;
mod load;
pub mod loading;
mod log;
mod member;
mod membership;
pub mod network;
mod parts;
mod payload;
mod peers;
mod pings;
pub mod production;
mod propose_error;
mod proposer;
mod queue;
mod reading;
pub mod recovery;
mod retry_hint;
mod seldom;
pub mod settings;
mod state;
mod status;
mod steward;
mod succession;
mod transfer;
mod types;
mod voter_clocks;

pub use barrier::{Barrier, BarrierError, BarrierWire, FreshAsOf, Urgency};
pub use clock::{Clock, SystemClock};
pub use consensus::{Consensus, Failure, NotRecovered, StartError};
pub use donors::{
    Cause, Donated, DonorWire, Donors, NotSent, Sender, Wanted, check_covers, covering,
};
pub use leadership::BootstrapError;
pub use log::{LogAdapter, LogDisk, LogFloor, LogReader, LogSize, StreamFloor};
pub use member::Member;
pub use membership::{MemberChange, MemberChangeError};
pub use network::{Admission, Peer, PeerTls};
pub use parts::{Parts, RawValues, StartOptions};
pub use payload::PayloadFault;
pub use pings::PingWire;
pub use propose_error::ProposeError;
pub use proposer::{ENTRY_BYTES_MAX, ENTRY_COMMANDS_MAX};
pub use reading::{ReadLevel, ReadRefusal, Reading, Snapshots, TooStale};
pub use retry_hint::RetryHint;
pub use settings::{LogPolicy, Timing};
pub use state::{
    Incarnation, Retired, SnapshotBuilder, SnapshotHandle, StateDisk, StateMachine, Voters,
    members_of, of_checkpoint, voter_sets_of,
};
pub use status::{MemberStatus, Role, Status};
pub use steward::{BusyFor, Preference};
pub use transfer::TransferError;
pub use types::{Payload, Response, TypeConfig};
pub use voter_clocks::{ClockVerdict, OFFSET_MAX};

// Tests outside of this crate name the runtime that production uses.
pub use openraft_rt_tokio::TokioRuntime;

// The published crate lacks this constant, so a node cannot be built on unpatched openraft.
const _: () = assert!(
    openraft::BANYAN_PATCHES == 10,
    "the patched openraft is out of date: run `make openraft`"
);
