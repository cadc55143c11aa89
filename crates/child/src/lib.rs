//! Parses untrusted files in child processes, so that a file cannot end or exhaust the program.
//!
//! A child is the running program, started again with an argument that names its job. It answers
//! requests on a socket, one at a time. It limits resources and is not a sandbox.

mod child;
mod message;
mod pool;
mod serve;

/// For Banyan's own crates. Not covered by the compatibility promise.
#[doc(hidden)]
pub mod internal {
    pub use crate::child::{CallError, Child, Job};
    pub use crate::message::Message;
    pub use crate::pool::Pool;
    pub use crate::serve::{Limits, serve_if_child};
}
