//! What is kept beside a person's record: scans, requests and officers' links.

pub(crate) mod attachment;
pub(crate) mod correction;
pub(crate) mod officer;
