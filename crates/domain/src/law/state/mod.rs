//! The rights that depend on a record's history.

pub(crate) mod settlement;
