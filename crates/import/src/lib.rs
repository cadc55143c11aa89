//! Bulk import: [`forms`] parses files into commands and [`pipeline`] submits them in batches.
//!
//! [`table`] reads the files behind [`forms`] and [`reforms`]. [`values`] parses their cells.

pub mod forms;
pub mod pipeline;
pub mod reasons;
pub mod reforms;
pub mod table;
mod undo;
pub mod values;

/// For this project's own crates. Not part of the stable API.
#[doc(hidden)]
pub mod internal {
    pub use crate::forms::list::List;
    pub use crate::forms::rivals::Rivals;
    pub use crate::undo::{UndoState, UndoStep};
}
