//! A simulated nation: real consensus, real state machine, real rules, on simulated machines, by the thousand.
//!
//! One seed makes one run: a minute of clients and faults, then a time to heal, in which everything must converge. What is real: the crates
//! `domain`, `consensus`, `outbox` and the deciding parts of `storage`, with openraft. What is simulated stands in the files named
//! after it: [`runtime`] (time and processes), [`network`], [`disk`], [`clock`]. [`observer`] sees everything and holds it against [`invariants`].
//!
//! Not here: RocksDB, gRPC, TLS, real files and real time. They are the process suite's.

pub mod afterwards;
mod anchors;
pub mod clients;
pub mod clock;
pub mod disk;
mod facts;
pub mod faults;
mod feed;
pub mod invariants;
pub mod loaded;
mod log_check;
pub mod lost_majority;
pub mod nation;
pub mod network;
pub mod node;
pub mod observer;
pub mod peers;
pub mod plan;
pub mod proof;
pub mod rollback;
pub mod run;
pub mod runtime;
mod snapshots;
pub mod sometimes;
pub mod sweep;
mod time_changes;
mod upgrade;
