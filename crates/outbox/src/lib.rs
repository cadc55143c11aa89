//! The queue of commands that a node holds while it cannot reach a leader (ADR 0073).
//!
//! [`Outbox`] is the node's side and [`vouch`] and [`Import`] the leader's. None has I/O, a clock
//! or async code, so the service and the simulator run the same code.
#![deny(missing_docs)]

mod delivery;
mod error;
mod import;
mod index;
mod item;
mod memory;
mod queue;
mod reconcile;
mod store;
#[cfg(test)]
mod tests;
mod transfer;
pub mod vouch;

pub use delivery::{BATCH_ITEMS_MAX, Batch};
pub use error::{Error, Refusal};
pub use import::Import;
pub use index::Summary;
pub use item::{Intake, Item, Reviewer};
pub use memory::{MemoryStore, WriteFailure};
pub use queue::{OPEN_ITEMS_MAX, Outbox};
pub use reconcile::RETENTION_MS;
pub use store::Store;
pub use transfer::Exported;
