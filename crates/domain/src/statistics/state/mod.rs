//! What a record and its history add to the counts.

pub(crate) mod census;
pub(crate) mod movements;
