//! Fault tests. Those that are slow or need FUSE are ignored, and run in `make test-full`.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod bulk;
mod chaos;
mod deadlines;
mod durability;
mod forecast;
mod history;
mod lossy_fs;
mod outbox;
mod process;
mod simulation;
mod stalled_disk;
mod starvation;
mod stores;
