//! What is kept beside a person's record: scans and open work.

pub(crate) mod attachments;
pub(crate) mod work;
