//! A client of the OSIA ABIS interface, for `banyan-abis` or a vendor's system.
//!
//! Start with [`Client`]. It needs only the fields that OSIA makes mandatory. Its tests are in
//! `crates/abis`, where they run against the real server.

#![deny(missing_docs)]

mod body;
mod client;
mod error;
mod evidence;
mod options;
mod sample;
mod transport;

pub use client::{Client, Consistency};
pub use error::{Error, SetupError};
pub use evidence::{Candidate, Comparison, Evidence};
pub use options::{Options, parse_url};
pub use sample::{Ids, Kind, Sample, check_id};
pub use transport::CALLS_MAX;
