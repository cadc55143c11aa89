//! The tests that drive consensus or real clusters. `tests/it` calls each as a plain function.
//!
//! Generic code and futures are compiled again in every crate that uses them, and this package is
//! optimised. Here, openraft, the simulator and the drills' futures are compiled once. Tests of
//! private items are in a `scenarios` module next to those items.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

pub mod bulk;
pub mod deadlines;
pub mod durability;
pub mod forecast;
pub mod history;
pub mod outbox;
pub mod process;
pub mod stalled_disk;
pub mod starvation;
