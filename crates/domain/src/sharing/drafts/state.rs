//! Reads of drafts, and the aliases that depend on the counters.

pub(super) mod deletion;
