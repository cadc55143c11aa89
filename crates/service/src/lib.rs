//! The registry's operations, independent of transport.
//!
//! [`Service::call`] is the entry point. [`pipeline`] holds the stages that all calls share, the
//! dispatch to handlers and the write path. The other modules hold the handlers and jobs of one
//! subject each, under the same names as in `domain` and `cli`.

#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

pub mod access;
mod applications;
pub mod cards;
pub mod cluster;
pub mod documents;
mod mistakes;
mod outbox;
pub mod person;
pub mod pipeline;
mod registers;
mod residence;
mod service;
pub mod sharing;
mod statistics;
pub mod units;

pub use access::refusals::Refusals;
pub use banyan_card::image::isolate_images;
pub use banyan_storage::{DraftChanges, DraftStore};
pub use cards::images::prepare_portrait;
pub use cluster::drills::Drills;
pub use cluster::verification::Verifications;
pub use person::scan::HeldScans;
pub use pipeline::caller::{Authenticated, CallContext, Deadline};
pub use pipeline::commands::quota::RegistrationQuota;
pub use service::{KnownUnits, NodeFacts, Service, ServiceParts};

/// The version shown in metrics and in the cluster's status.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The largest request or response, in bytes. A batch of 1,000 full forms is about 1 MiB.
pub const MESSAGE_BYTES_MAX: usize = 4 << 20;
/// The limit of a message with a phone photo or a scan. It fits a frame between nodes.
pub const UPLOAD_BYTES_MAX: usize = 8_000 << 10;
