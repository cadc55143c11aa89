//! Cluster administration. No operation here reads personal data.

pub(crate) mod admin;
mod drill_reports;
pub(crate) mod drills;
pub(crate) mod history;
pub mod keys;
pub(crate) mod members;
pub(crate) mod overview;
pub mod plan;
mod removal;
pub mod replicas;
pub(crate) mod sites;
pub(crate) mod time;
pub(crate) mod timeline;
pub(crate) mod upgrade;
pub(crate) mod verification;
