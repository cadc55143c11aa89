//! What crosses the wire and what is stored comes back as it was; faults name their fields; codes have their pages.
#![allow(
    clippy::unwrap_used,
    reason = "a test that cannot make its input has failed"
)]

mod applications;
mod bounded;
mod cards;
mod commands;
mod compatibility;
mod csv;
mod directory;
mod error_pages;
mod errors;
mod faults;
mod fields;
mod generators;
mod records;
mod redaction;
mod transcode;
