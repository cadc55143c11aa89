//! Generated protobuf, conversions to and from the domain, public error codes, certificate identities.
//!
//! - [`v1`] and [`internal_v1`] are generated from `proto/`; [`FILE_DESCRIPTOR_SET`] describes them for reflection.
//!   `Debug` hides a message's contents unless the build script lists the message as safe.
//! - [`mod@operations`] is the table of operations that servers and clients are generated from.
//! - [`text`] parses values as people type them.
//! - [`person`], [`command`] and [`outcome`] convert between messages and the domain's types; reading gathers every fault
//!   with its dotted path.
//! - [`record`] encodes what the store and the journal hold.
//! - [`compiled`] encodes and decodes large messages for other crates, and [`codec`] does so for gRPC.
//! - [`bounded`] refuses requests that would grow beyond their bounds when decoded.
//! - [`token`] and [`cursor`] are the bytes that clients carry from one answer to the next request.
//! - [`errors`] is the table of public error codes and how they travel.
//! - [`identity`] is the URI by which a certificate says whom it speaks for.
//! - [`unsent`] lets an answer keep its place among those under way until it has been sent.
#![deny(missing_docs)]

pub mod applications;
pub mod attachments;
pub mod backup;
pub mod bounded;
pub mod cards;
pub mod coalesce;
pub mod codec;
pub mod command;
pub mod compiled;
pub mod conditions;
pub mod confirmation;
pub mod consent;
pub mod csv;
pub mod cursor;
pub mod directory;
pub mod drafts;
pub mod drills;
pub mod errors;
pub mod feed;
pub mod forecast;
mod gather;
mod generated;
mod guests;
pub mod identity;
pub mod json;
mod lists;
pub mod moves;
pub mod operations;
pub mod outbox;
pub mod outcome;
pub mod person;
pub mod record;
pub mod referrals;
pub mod relation;
pub mod revocations;
pub mod succession;
pub mod text;
pub mod token;
pub mod transfers;
pub mod unsent;

/// The largest frame between `banyan import --offline` and `banyand load`, in bytes.
pub const LOAD_FRAME_BYTES_MAX: usize = 64 << 20;

pub use generated::FILE_DESCRIPTOR_SET;
pub use generated::banyan::internal::v1 as internal_v1;
pub use generated::banyan::v1;
pub use lists::{
    change_refused, doubt_to_wire, field_names, household_of_row, household_refused,
    referral_declined, report_to_wire, row_of, stages_of, terms_from_wire, update_refused,
};
