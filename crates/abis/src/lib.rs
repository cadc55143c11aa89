//! The biometric matching service, behind the OSIA ABIS interface.
//!
//! Start with [`Server`]. A request passes through `listener` (connections), `http` (access and
//! limits) and `api` (OSIA) to `database`, which keeps the files of `store` and the in-memory
//! `index` in step. See `docs/operate/abis.md`.

mod api;
mod config;
mod database;
mod encounter;
mod error;
mod http;
mod index;
mod listener;
mod matcher;
mod monitor;
mod server;
mod store;
mod tls;

pub use api::operation_id;
pub use config::Config;
pub use error::StartError;
pub use server::Server;
