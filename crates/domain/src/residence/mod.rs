//! Households, domiciles, stays and moves.

pub(crate) mod command;
pub(crate) mod domicile;
pub(crate) mod guest;
pub(crate) mod household;
pub mod moves;
pub mod number;
pub(crate) mod rules;
pub(crate) mod short_stay;
mod state;
