//! Permanent and temporary residence, short stays and moves.

pub(crate) mod households;
pub(crate) mod moves;
pub(crate) mod notice;
pub(crate) mod numbers;
pub(crate) mod permanent;
pub(crate) mod stay;
pub(crate) mod stay_end;
