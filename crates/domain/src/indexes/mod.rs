//! The indexes of feature level 2: terms, name search and quality counts (ADR 0061).
//!
//! Each is a function of a person's versions. Apply, the migration and `banyan verify` all use
//! these functions, so their results are part of the storage format.

pub(crate) mod book;
mod certificates;
pub(crate) mod name_forms;
mod numbers;
mod quality;
pub(crate) mod registered;
pub(crate) mod rows;
pub(crate) mod rules;
pub(crate) mod search;
pub(crate) mod streets;
mod term;

pub use book::{book_year, document_key};
pub use certificates::{certificate_term, corrected_terms};
pub use name_forms::NameForm;
pub(crate) use numbers::Numbers;
pub use numbers::number_terms;
pub use quality::{Measure, QualityCounts};
pub use registered::registered_term;
pub use rows::row_terms;
pub use search::{SearchKey, SearchValue, search_entries};
pub use term::Term;

/// A BLAKE3 prefix over texts that contain no zero byte.
fn hash<const N: usize>(parts: &[&str]) -> [u8; N] {
    let hash = blake3::hash(parts.join("\0").as_bytes());
    std::array::from_fn(|at| hash.as_bytes()[at])
}
