//! The adapters: they accept connections, authenticate callers and pass requests to the service.

pub mod acceptor;
pub mod authorisation;
pub mod authority;
mod backlog;
pub(crate) mod callers;
mod exchange;
pub mod forwarded;
pub mod gate;
pub mod grpc;
pub mod http;
mod issuers;
mod messages;
mod metered;
mod refusals;
pub mod tls;
