//! Cluster administration. No operation here reads personal data.

pub(crate) mod admin;
pub(crate) mod backup;
mod drill_reports;
pub(crate) mod drills;
pub mod health;
pub mod history;
pub mod jobs;
pub mod keys;
pub(crate) mod members;
pub mod metrics;
pub(crate) mod overview;
pub mod plan;
mod pulse;
mod removal;
pub mod replicas;
pub mod revocations;
pub(crate) mod sites;
pub(crate) mod time;
pub(crate) mod timeline;
pub(crate) mod upgrade;
pub(crate) mod verification;

pub use sites::site_by_id;
