//! What other bodies may know and keep: the directory, drafts and the change feed.

pub mod consent;
pub(crate) mod directory;
pub(crate) mod drafts;
pub mod feed;
