//! Births, deaths and links, and the families that are derived from them.

pub(crate) mod birth;
pub(crate) mod death;
pub(crate) mod death_links;
pub(crate) mod families;
pub(crate) mod kinship;
pub(crate) mod link;
pub(crate) mod link_eligibility;
pub(crate) mod link_limits;
pub(crate) mod naming;
pub(crate) mod reciprocal_links;
pub(crate) mod unregistered;
