//! A person's record: its fields, versions, number and relationships.

pub(crate) mod duplicate;
pub(crate) mod entered;
pub(crate) mod fields;
pub(crate) mod link;
pub(crate) mod officer;
pub(crate) mod parent_access;
pub(crate) mod person_ref;
pub(crate) mod pin;
pub(crate) mod pin_page;
pub(crate) mod reading;
pub(crate) mod record;
pub(crate) mod revision;
pub(crate) mod timeline;
pub(crate) mod valid_time;
pub(crate) mod version;
pub(crate) mod void;
pub(crate) mod void_request;
