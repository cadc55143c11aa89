//! Taking back what was entered in error: reversals, voids, merges and partings.

pub(crate) mod duplicate;
pub(crate) mod parted;
pub(crate) mod reversal;
pub(crate) mod revision;
pub(crate) mod rules;
pub(crate) mod state;
pub(crate) mod void;

pub use revision::{Amendment, EventEffect, Revision, Standing, UpdateMark};
pub use state::certificates::cites_used_certificate;
pub use state::documents::{correctable_documents, right_document};
pub use state::moves::is_move_taken_back;
pub use state::repeats::repeats_entry;
pub use state::update::{UpdateEntry, update_entries};
pub use state::void_request::{has_request_outside_undo, requesting_version};
