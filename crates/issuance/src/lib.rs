//! The client side of card issuance: builds commands, transfers images and produces packages.

#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

pub mod images;
mod job;
pub mod requests;
mod revocation;
mod spoiled;
mod spool;
mod worker;

pub use revocation::{Standing, signer_standing};
pub use worker::{Options, Problem, Report, Worker, WorkerError};
