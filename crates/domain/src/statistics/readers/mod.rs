//! What is worked out from the counts outside the log.

pub(crate) mod report;
