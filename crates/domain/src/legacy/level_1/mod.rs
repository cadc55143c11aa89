//! Links as levels 1 to 3 patch them.

pub(crate) mod death_links;
pub(crate) mod link_reassignment;
pub(crate) mod relative_fields;
