//! Reads of residence.

pub(crate) mod counts;
mod features;
pub(crate) mod guests;
mod lodgers;
pub(crate) mod lookup;
pub(crate) mod moves;
mod quality;
pub(crate) mod register;
