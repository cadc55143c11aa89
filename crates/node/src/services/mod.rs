//! The services behind the gate: persons and the cluster; raw values at nodes of the bench.

mod admin;
mod allotments;
pub(crate) mod batch;
mod calls;
mod consistency;
mod context;
mod drills;
mod faults;
mod forward;
mod many;
mod members;
pub(crate) mod outcomes;
mod raw_values;
mod read;
mod registry;
mod residence;
mod residents;
mod scan;
mod scans;
mod scope;
mod shown;
mod submit;
mod units;
mod upgrade;
mod verification;

pub use admin::AdminService;
pub use allotments::Allotments;
#[cfg(test)]
pub(crate) use context::CallContext;
pub use context::{NodeFacts, ServiceParts};
pub use drills::Drills;
pub use forward::Forwarded;
pub use raw_values::RawValuesService;
pub use registry::RegistryService;
pub use scan::HeldScans;
pub use verification::Verifications;
