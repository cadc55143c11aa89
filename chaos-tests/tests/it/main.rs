//! Fault tests. List those that are slow or need FUSE in `FULL_TESTS` in the Makefile.
#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod chaos;
mod durability;
mod history;
mod lossy_fs;
mod process;
mod simulation;
mod stalled_disk;
mod stores;
