//! Encrypted object storage with copies at two sites.
//!
//! Start with [`Objects`]. Each site is a directory or an S3 bucket and sees only names and
//! ciphertext. Objects are held in memory whole, so callers split large data into chunks.

#![deny(missing_docs)]
#![warn(clippy::let_underscore_must_use, clippy::unused_result_ok)]

mod config;
mod directory;
mod error;
mod failover;
mod keys;
mod name;
mod objects;
mod s3;
mod site;
mod store;

pub use config::{Location, SiteConfig};
pub use error::{Error, OpenError, UNKNOWN_KEY};
pub use keys::{Keys, stored_size};
pub use objects::{Fallback, Listing, Objects};
pub use s3::parse_endpoint;
pub use store::{Store, parse_prefix};
