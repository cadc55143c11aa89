//! Validated value types: text, names, dates, places and identifiers.

pub(crate) mod address;
pub(crate) mod agreement;
pub(crate) mod codes;
pub(crate) mod contact;
pub(crate) mod date;
pub(crate) mod faults;
pub(crate) mod ids;
pub(crate) mod legacy_font;
pub(crate) mod letters;
pub(crate) mod level;
pub mod limits;
pub(crate) mod name;
pub(crate) mod order;
pub(crate) mod places;
pub mod reasons;
pub(crate) mod spelling;
pub(crate) mod text;

pub use address::{AddressSearch, GROUP_WORDS, HAMLET_WORDS, STREET_WORDS, addresses_agree};
pub use agreement::Agreement;
pub use faults::{Argument, Fault, FaultReason, ReasonRow};
