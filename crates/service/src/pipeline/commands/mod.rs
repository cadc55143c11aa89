//! The write path, shared by all commands.

pub mod batch;
pub mod derived_keys;
mod dry_run;
mod effects;
pub(crate) mod quota;
pub(crate) mod strangers;
pub(crate) mod submit;
