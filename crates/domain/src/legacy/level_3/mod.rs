//! Families as level 3 makes and stores them.

mod entered;
pub(crate) mod families;
