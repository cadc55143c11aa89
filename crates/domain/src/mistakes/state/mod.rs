//! Reads of the mistakes that a record's history holds.

pub(crate) mod void_request;
