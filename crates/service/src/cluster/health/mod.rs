//! The health model. Status, readiness, metrics and alerts all derive from
//! [`Service::health`](crate::Service::health).

mod assess;
mod cluster;
mod condition;
mod emptied;
mod evidence;
pub(crate) mod files;
pub(crate) mod forecast;
pub(crate) mod links;
mod observations;
mod probe_objects;
mod repository;
pub(crate) mod stores;
pub(crate) mod substitutes;

pub use assess::Waivers;
pub use condition::{Blocks, Check, Condition, Health};
pub(crate) use evidence::Findings;
pub use files::{Files, RESTART_CHECK};
pub use forecast::{Row, Standing, Table};
pub use observations::DiskReading;
pub(crate) use observations::Observations;
