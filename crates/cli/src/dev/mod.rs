//! The demo, the example bank and synthetic data.

pub(crate) mod bank;
pub(crate) mod demo;
pub(crate) mod synth;
