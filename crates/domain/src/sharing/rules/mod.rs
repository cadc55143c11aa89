//! Changes to the directory and to drafts.

pub(crate) mod directory;
pub(crate) mod drafts;
pub(crate) mod two_officers;
