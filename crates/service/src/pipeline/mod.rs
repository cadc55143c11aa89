//! The stages that every call passes: admission and deadline, routing, consistency, redaction and
//! the access log.

pub(crate) mod access_log;
pub mod admission;
pub mod bodies;
pub(crate) mod caller;
pub mod clock;
pub mod commands;
pub mod comparison;
pub(crate) mod consistency;
pub mod erased;
pub mod errors;
pub mod limiter;
pub mod long_work;
pub mod operation;
pub mod panics;
pub(crate) mod purposes;
pub(crate) mod redaction;
pub(crate) mod request_id;
pub mod routing;
pub mod trust;
pub(crate) mod upstream;
pub(crate) mod validation;

pub use purposes::CONSOLE_PURPOSE;
pub use request_id::with_request_id;

/// The office code in the provenance of a citizen's commands.
pub const CITIZEN_OFFICE: &str = "portal";
