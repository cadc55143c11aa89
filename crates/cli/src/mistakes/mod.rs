//! Taking back what was entered in error.

pub(crate) mod document;
pub(crate) mod duplicate;
pub(crate) mod revert;
pub(crate) mod void;
