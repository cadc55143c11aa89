//! What all commands share: input, the session, output, failures and help.

pub(crate) mod as_of;
pub(crate) mod completions;
pub(crate) mod decision;
pub(crate) mod exit;
pub(crate) mod explain;
pub(crate) mod failure;
pub(crate) mod field_flags;
mod flags;
pub(crate) mod freshness;
pub(crate) mod global;
pub(crate) mod help;
pub(crate) mod input;
pub(crate) mod moment;
pub(crate) mod new_file;
pub(crate) mod next;
pub(crate) mod output;
pub(crate) mod paper;
pub(crate) mod progress;
pub(crate) mod read;
pub(crate) mod schema;
pub(crate) mod session;
pub(crate) mod whoami;
pub(crate) mod write;
