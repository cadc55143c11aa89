//! The read path: barriers, staleness and consistent snapshots.

pub(crate) mod barrier;
pub(crate) mod freshness;
pub(crate) mod memory;
pub(crate) mod snapshot;
