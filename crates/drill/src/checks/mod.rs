//! Checks of a cluster against the client history and against itself.

pub mod alerts;
pub mod checker;
pub mod post_run;

pub use banyan_operator::digest;
