//! What other bodies may know: the directory, queries and the change feed.

mod consent;
pub(crate) mod customer;
pub(crate) mod directory;
pub(crate) mod events;
pub(crate) mod query;
pub(crate) mod subscription;
