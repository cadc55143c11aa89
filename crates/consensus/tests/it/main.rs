//! Consensus over real stores and real TLS: openraft's store suite, clusters in one process, admission of peers.
#![expect(clippy::disallowed_methods, reason = "tests spawn nodes as they like")]

mod admission;
mod append_streams;
mod bare_node;
mod catching_up;
mod clocks;
mod cluster;
mod compatibility;
mod deferred_purge;
mod disk_space;
mod elections;
mod fixtures;
mod installs;
mod leadership;
mod lost_majority;
mod members;
mod partitions;
mod paused_leader;
mod pings;
mod pki;
mod quorum_loss;
mod readings;
mod recovery;
mod replication;
mod rollbacks;
mod script;
mod silent_leader;
mod skewed_clocks;
mod snapshot_ordering;
mod snapshots;
mod suite;
mod unknown_entries;
