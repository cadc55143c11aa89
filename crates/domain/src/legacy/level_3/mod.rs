//! Families as level 3 makes and stores them.

pub(crate) mod entered;
pub(crate) mod families;
