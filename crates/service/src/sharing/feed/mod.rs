//! The change feed and its webhooks (ADR 0066).
//!
//! `page` turns the state's events into pages for one purpose. Clients pull them from any node.
//! On the leader, the `dispatcher` runs a `worker` for each subscription, which pushes them.

mod cursor;
pub(crate) mod customers;
pub(crate) mod dispatcher;
pub(crate) mod events;
mod filter;
pub(crate) mod followers;
pub(crate) mod listings;
mod message;
mod order;
mod owner;
mod pace;
mod page;
pub(crate) mod status;
pub(crate) mod subscriptions;
pub(crate) mod topics;
pub(crate) mod update;
mod webhooks;
mod worker;

pub use webhooks::{Failure, Post, Transport, Webhooks};
