//! What other bodies may know and keep: the directory, drafts and the change feed.

pub(crate) mod directory;
mod drafts;
pub mod feed;
