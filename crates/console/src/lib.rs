//! The web console: server-rendered pages over the service layer. It holds no business rules.
//!
//! Each group of pages declares its routes, messages and assets as a `Group`. Handlers take a
//! `Page`, which calls the service as the signed-in user and renders the layout.

mod admin;
mod applications;
mod attachments;
mod audit;
mod cards;
mod cluster;
mod consent;
mod counter;
#[cfg(test)]
mod coverage;
mod documents;
mod download;
mod drafts;
mod effects;
mod failure;
mod filter;
mod form;
mod group;
mod i18n;
mod import;
mod input;
mod layout;
mod map;
mod outbox;
mod page;
mod person;
mod places;
mod portal;
mod queue;
mod relation;
mod reports;
mod route;
mod router;
pub mod session;
mod ui;
mod work;

pub use banyan_import::table::isolate_workbooks;
use failure::{Failure, Reply};
use group::{Group, Link};
use input::Input;
use layout::notice;
pub use map::{Boundaries, BoundariesError};
use page::Page;
use router::Console;
pub use router::pages;
