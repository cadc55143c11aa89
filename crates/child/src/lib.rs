//! Parses untrusted files in child processes, so that a file cannot end or exhaust the program.
//!
//! A child is the running program, started again with an argument that names its job. It answers
//! requests on a socket, one at a time. It limits resources and is not a sandbox.

mod child;
mod message;
mod pool;
mod serve;

pub use child::{CallError, Child, Job};
pub use message::Message;
pub use pool::Pool;
pub use serve::{Limits, serve_if_child};
