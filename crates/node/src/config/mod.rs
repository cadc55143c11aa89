//! Configuration: what stands in the file, checked once, handed on as a type that cannot be wrong.
//!
//! Raw text becomes `raw::RawNodeConfig` (serde), which becomes [`NodeConfig`] (private fields). Every fault is
//! reported, not the first. A wrong value always refuses; an unknown key refuses in `config check` and only
//! warns at start, so that a rollback in a distant province is not blocked by a newer file. One that
//! concerns a section that guards data always refuses.

#![expect(
    clippy::disallowed_methods,
    reason = "runs at the start, or on a `Resource`"
)]

mod abis;
mod access_log;
mod backup;
mod check;
mod checks;
mod documents;
mod encryption;
mod fault;
mod images;
mod keys;
mod loopback;
mod node_config;
mod raw;
mod read;
mod sections;
mod show;
mod sign_in;
mod webhooks;

pub use check::{CheckReport, check_file};
pub use fault::{ConfigFault, ConfigFaults, LoadError};
pub use keys::{KeyReport, check_keys};
pub(crate) use loopback::loopback_warning;
pub use node_config::{Loaded, NodeConfig};
pub use read::ByteCount;
pub use sections::{
    Endpoints, Limits, LogFormat, LogSettings, RuntimeSettings, SnapshotSettings, StorageSettings,
    TlsFiles,
};
