//! Fingerprint images: WSQ decoding, capture checks and synthetic prints.
//!
//! This crate has no matcher, so the registry can link it.

pub mod capture;
mod grey;
pub mod synthetic;
pub mod wsq;

pub use grey::{Grey, PPI};
