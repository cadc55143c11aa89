//! The replicated state as apply sees it: views to read and mutations to write.

pub(crate) mod memory;
pub(crate) mod overlay;
pub(crate) mod recording;
mod table;
pub(crate) mod tables;
pub(crate) mod transition;
pub(crate) mod view;
