//! Reads of scans and of parents' bars.

pub(crate) mod attachments;
pub(crate) mod parents;
