//! Fault tests. Those marked `ignore` are slow or need FUSE; `make test-full` runs them.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod chaos;
mod durability;
mod history;
mod lossy_fs;
mod process;
mod simulation;
mod stalled_disk;
mod stores;
