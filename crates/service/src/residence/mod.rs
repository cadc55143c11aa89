//! Reads of residence.

pub(crate) mod counts;
pub(crate) mod lookup;
mod quality;
