//! Encrypted object storage with copies at two sites.
//!
//! Start with [`Objects`]. Each site is a directory or an S3 bucket and sees only names and
//! ciphertext. Objects are held in memory whole, so callers split large data into chunks.

#![deny(missing_docs)]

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
pub use error::{Error, OpenError};
pub use keys::Keys;
pub use objects::{Listing, Objects};
pub use s3::parse_endpoint;
pub use store::Store;

/// For this workspace only, and outside the compatibility promise.
#[doc(hidden)]
pub mod internal {
    pub use crate::error::UNKNOWN_KEY;
    pub use crate::keys::stored_size;
    pub use crate::objects::Fallback;
    pub use crate::store::parse_prefix;
}
