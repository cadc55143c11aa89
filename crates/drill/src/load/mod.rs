//! Client workloads and the history that they record.

pub mod cards;
pub mod commands;
pub mod history;
pub mod local_reads;
pub mod outbox;
pub mod population;
pub mod probes;
pub mod workload;
