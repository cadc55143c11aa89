//! Reads of places that need a record's history.

pub(crate) mod recorded;
