//! What is worked out for other bodies outside the log.

pub(crate) mod claims;
pub(crate) mod feed;
