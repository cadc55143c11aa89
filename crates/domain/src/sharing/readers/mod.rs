//! What is worked out for subscribers outside the log.

pub(crate) mod feed;
