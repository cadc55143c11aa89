//! Annulments, reversals, voids, merges and partings.

pub(crate) mod annulment;
pub(crate) mod duplicate;
mod merged_dates;
pub(crate) mod merged_fields;
pub(crate) mod merged_links;
pub(crate) mod reversal;
pub(crate) mod void;
