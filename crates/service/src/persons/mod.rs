//! Reads of persons.

pub(crate) mod amendments;
pub(crate) mod batch_get;
pub(crate) mod cursors;
pub(crate) mod deletions;
mod encoded;
pub(crate) mod find;
mod guests;
pub(crate) mod imports;
pub(crate) mod lookup;
pub(crate) mod reading;
mod reference;
pub(crate) mod scan;
pub(crate) mod scope;
mod selection;
