//! Workload, history, oracle, faults and reports: the parts of drills and of fault tests.
//!
//! A [`rehearsal`] starts real processes ([`cluster`]), puts [`load`] on them, injects a fault, runs
//! the [`checks`] and writes [`reports`]. [`demo`] uses the same parts. None of this runs in a node.

pub mod checks;
pub mod demo;
pub mod error;
pub mod live;
pub mod load;
pub mod observer;
pub mod receiver;
pub mod rehearsal;
pub mod reports;

pub use banyan_operator::{backup, cluster};
