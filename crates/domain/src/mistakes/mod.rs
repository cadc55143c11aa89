//! Taking back what was entered in error: reversals, voids, merges and partings.

pub(crate) mod duplicate;
pub(crate) mod reversal;
pub(crate) mod revision;
pub(crate) mod rules;
pub(crate) mod state;
pub(crate) mod void;
