//! What is worked out from persons' records outside the log.

pub(crate) mod lists;
