//! What is kept beside a person's record: scans, requests, officers' links and bars.

pub mod attachments;
pub(crate) mod officer;
pub(crate) mod parent_access;
pub(crate) mod rules;
