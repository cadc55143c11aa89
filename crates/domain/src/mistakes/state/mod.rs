//! Reads of the mistakes that a record's history holds.

pub(crate) mod certificates;
pub(crate) mod documents;
pub(crate) mod moves;
pub(crate) mod repeats;
pub(crate) mod update;
pub(crate) mod void_request;
