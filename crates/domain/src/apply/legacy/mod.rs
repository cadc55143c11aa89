//! Rules that only replay feature levels 1 to 3, and read what those levels stored.
//!
//! What they compute must never change. Skip this folder to learn today's rules.

pub(super) mod death_links;
pub(super) mod entered;
pub(super) mod kin;
pub(super) mod link_reassignment;
