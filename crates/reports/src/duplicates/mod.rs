//! Finds probable duplicates among scanned records.

mod former_names;
pub(crate) mod records;

pub use banyan_matching::{Duplicates, Level, Pair};
pub use former_names::{Histories, search};
pub use records::{Identity, Records, Status, add_page, learn_wards};
