//! The health model. Status, readiness, metrics and alerts all derive from
//! [`Service::health`](crate::Service::health).

mod assess;
mod condition;
mod observations;

pub use condition::{Blocks, Check, Condition, Health};
pub use observations::DiskReading;
pub(crate) use observations::Observations;
