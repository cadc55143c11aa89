//! What is worked out from policy outside the log.

pub(crate) mod offers;
