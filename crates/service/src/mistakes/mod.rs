//! Reads that help to take back what was entered in error.

pub(crate) mod amendments;
mod deletions;
pub(crate) mod imports;
pub(crate) mod updates;
