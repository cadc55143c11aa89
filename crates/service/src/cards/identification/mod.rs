//! Fingerprint verification and identification for agencies.

mod approval;
pub(crate) mod search;
pub(crate) mod verify;
