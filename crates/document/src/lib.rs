//! Issued documents, without the registry: their kinds, wording, signed codes and keys.
//!
//! `docs/reference/document-format.md` describes the code and the key set.

mod code;
mod keys;
mod kinds;
#[cfg(test)]
mod tests;
pub mod words;

pub use code::{
    Claims, Invalid, TEXT_BYTES_MAX, Verified, bare_code, digest, is_legacy, slip_number,
    tracking_number,
};
pub use keys::{KEY_FILE, KEY_SET_FILE, KeyError, KeySet, SigningKey};
pub use kinds::{KINDS, Kind, SLIP, Subject};
