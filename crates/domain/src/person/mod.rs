//! A person's record: its fields, versions and number, and the lists that are matched to records.

pub(crate) mod fields;
pub(crate) mod person_ref;
pub(crate) mod pin;
pub(crate) mod pin_page;
pub(crate) mod readers;
pub(crate) mod record;
pub(crate) mod rules;
pub(crate) mod state;
pub(crate) mod timeline;
pub(crate) mod told;
pub(crate) mod valid_time;
pub(crate) mod version;

pub use readers::lists::{
    Classifier, Description, Namesakes, PossibleMatch, RIVALS_MAX, RowClass, RowContext, RowDoubt,
    RowKey, RowTerms, RowVerdict, correction_key, referral_id, referral_prefix,
};
pub use state::past::Past;
pub use state::reading::certainty::{Certainty, Inference, inferred};
pub use state::reading::current::current_address;
pub use state::reading::marriage::unlinked::{
    UnlinkedEnd, UnlinkedMarriage, Wedding, unlinked_marriage,
};
pub use state::reading::{
    Doubt, DoubtCause, Reading, Relative, card_residence, read, read_for_document, read_for_office,
};
pub use state::stays::{HeldStay, StayFilter, Stays};
pub use timeline::all_data;

/// Starts the number that the reader of a list gives to a household which has none.
pub const GENERATED_HOUSEHOLD: &str = "L-";
