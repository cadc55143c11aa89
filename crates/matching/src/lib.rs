//! Probabilistic duplicate detection: blocking and Fellegi-Sunter scoring, trained without labels.
//!
//! Fill a [`Table`] with records and call [`find_duplicates`]. [`person::MODEL`] describes
//! Vietnamese person records. The crate does no I/O, and equal input gives equal output. It uses
//! floating point, so it must not run in the replicated state machine.
//!
//! `docs/guides/duplicates.md` explains the method.
#![deny(missing_docs)]

mod blocking;
mod compare;
mod date;
mod model;
mod parents;
pub mod person;
mod placeholder;
mod scorer;
mod search;
mod sound;
mod syllable;
mod table;
mod term;

pub use blocking::{BLOCK_RECORDS_MAX, Skipped};
pub use compare::{Comparator, Level};
pub use model::{Field, Frequency, Likeness, Model, Relation};
pub use scorer::{Evidence, Score};
pub use search::{Duplicates, Pair, find_duplicates};
pub use table::Table;
pub use term::Term;
