//! The wire between peers: gRPC over mutual TLS, with every call checked against (cluster, node id, role).
//!
//! * `client`: what openraft calls, over `connections`: one each for the log, for heartbeats and for snapshots, so that a
//!   heartbeat never queues behind bulk data.
//! * `server`: what peers call, over the connections of `incoming`, each an [`Accepted`] one; `admission` decides who may say what.
//! * `pacing`: learners take `turns` to receive appends.
//! * `commits`: a voter's commit index travels with the next entries.
//! * `compression`: entries are compressed once for all provinces.
//! * `barriers`: read barriers, which every member may ask for.
//! * `forwards`: clients' calls that a node sends on to the leader.
//! * `relays`: calls that reach the leader through another voter.
//! * `link_probes`: calls that prove a link and carry a node's evidence.
//! * `shipping`: access records, between each member and the leader.
//! * `replicas`: digests, entry hashes and the state for a repair.
//! * `probes`: whether a cluster is alive, for a caller on any timeline.
//! * `shares`: what one node may take of another's connections and memory.
//! * `span`: which answers to an append openraft may be given.
//! * `final_refusal`: the refusals that stop a node.
//! * `taken_out`: what a node learns late of its place in the cluster.
//! * `tls`: version 1.3 only, the peers' own authority, on both sides; the client side also compares the node id in the certificate
//!   with the node that it meant to reach.
//! * `snapshot_send`, `snapshot_receive`: checkpoint files, streamed from disk to disk; `outgoing` bounds how many and how fast.
//! * `donations`: snapshots that another voter sends for the leader.

mod accepted;
pub(crate) mod admission;
pub(crate) mod barriers;
pub(crate) mod client;
mod commits;
mod compression;
pub(crate) mod connections;
mod donations;
pub(crate) mod fence;
pub(crate) mod final_refusal;
pub(crate) mod forwards;
pub(crate) mod incoming;
pub(crate) mod link_probes;
pub(crate) mod links;
pub(crate) mod messages;
mod outgoing;
mod pacing;
pub(crate) mod pings;
pub(crate) mod pipeline;
pub(crate) mod probes;
pub(crate) mod relays;
mod reloadable;
pub(crate) mod replicas;
pub(crate) mod server;
pub(crate) mod shared;
mod shares;
mod shipping;
pub(crate) mod snapshot_receive;
pub(crate) mod snapshot_send;
mod span;
pub(crate) mod taken_out;
pub(crate) mod tls;
mod trust;
mod turns;
mod vouching;

pub use accepted::Accepted;
pub use admission::{Admission, Peer, Refusals};
pub use client::PeerNetwork;
pub use forwards::{CountResponse, ForwardError, ForwardHandler};
pub use incoming::connections_max;
pub use link_probes::LinkFault;
pub use links::Links;
pub use pacing::Pacer;
pub use pings::PeerVersion;
pub use probes::{Probed, probe};
pub use reloadable::Reloadable;
pub use server::{PeerService, ServeError};
pub use tls::{PeerConfig, PeerTls, TlsError, check_own, identity_of_certificate};
pub use trust::Trust;

/// Largest message between peers, in bytes. An append carries at most `READ_BYTES_MAX` of entries, or one entry, whose
/// bound is `ENTRY_BYTES_MAX`.
pub(crate) const FRAME_BYTES_MAX: usize = 8 << 20;

/// Streams that a peer may have open on one connection. Each purpose has a connection of its own; Raft's need two or three, each
/// forwarded call one.
pub(crate) const STREAMS_MAX: u32 = 256;

/// Cancelled requests that may be waiting unread on one connection. A node that resumes from a
/// pause finds every request that timed out meanwhile; h2 by default disconnects after 20.
pub const PENDING_RESETS_MAX: usize = 1024;

/// The largest HTTP/2 frame that a peer may send. Each frame costs its sender a system call.
const HTTP2_FRAME_BYTES: u32 = 256 << 10;

/// HTTP/2 windows: what may be under way on one stream and on one connection before the receiver has read it.
pub(crate) const STREAM_WINDOW_BYTES: u32 = 4 << 20;
pub(crate) const CONNECTION_WINDOW_BYTES: u32 = 8 << 20;

const _: () = assert!(
    crate::writes::proposer::ENTRY_BYTES_MAX + crate::log::READ_BYTES_MAX < FRAME_BYTES_MAX
);
