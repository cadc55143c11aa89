//! A person's record: its fields, versions and number.

pub(crate) mod fields;
pub(crate) mod person_ref;
pub(crate) mod pin;
pub(crate) mod pin_page;
pub(crate) mod readers;
pub(crate) mod record;
pub(crate) mod rules;
pub(crate) mod state;
pub(crate) mod timeline;
pub(crate) mod valid_time;
pub(crate) mod version;
