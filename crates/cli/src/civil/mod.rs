//! Births, deaths, and the links that make a family.

pub(crate) mod birth;
pub(crate) mod death;
pub(crate) mod link;
