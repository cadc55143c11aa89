//! Who is asking and why: accounts, purposes, agency queries and correction requests.

pub(crate) mod accounts;
mod claims;
pub(crate) mod corrections;
pub(crate) mod identity;
pub(crate) mod limits;
pub(crate) mod lookup;
pub(crate) mod query;
pub(crate) mod standing;
pub(crate) mod usage;
pub(crate) mod waiting;
