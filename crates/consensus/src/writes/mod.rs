//! The write path: batching, queueing and backpressure for proposals.

pub(crate) mod backpressure;
pub(crate) mod error;
pub(crate) mod parts;
pub(crate) mod proposer;
pub(crate) mod queue;
pub(crate) mod quorum_wait;
pub(crate) mod retry_hint;
