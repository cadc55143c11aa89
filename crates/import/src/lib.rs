//! Bulk import: [`forms`] parses files into commands and [`pipeline`] submits them in batches.
//!
//! [`table`] reads the files behind [`forms`] and [`reforms`]. [`values`] parses their cells.

pub mod forms;
mod members;
pub mod pipeline;
pub mod reasons;
pub mod reforms;
pub mod table;
mod undo;
mod update;
pub mod values;

pub use members::extends_batch;
pub use undo::{UndoState, UndoStep};
pub use update::household_batches;
