//! Reports of the demo and of drills.

pub mod demo_report;
pub mod drill_report;
pub mod objectives;
pub mod outbox;
pub(crate) mod picture;
pub mod restore_report;
pub mod summary;
pub mod timeline;

pub use banyan_operator::evidence;
