//! The demo and synthetic data.

pub(crate) mod demo;
pub(crate) mod synth;
