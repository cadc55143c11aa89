//! The OSIA v7.1 services under `/osia`: an adapter over the service layer. See `docs/integrate/osia.md`.
//!
//! Implements the Open Standards Identity API, Copyright © Secure Identity Alliance (2022).

mod attributes;
mod claims;
mod cms;
mod data_access;
mod drafts;
mod enrollment;
mod error;
mod expression;
mod lookup;
mod members;
mod notification;
mod population;
mod reply;
mod request;
mod routes;
mod server;
mod third_party;
mod uin;
mod writes;

pub use routes::operation_id;
pub use server::Osia;

/// The prefix of every path.
pub const PREFIX: &str = "/osia";
