//! Reads of persons.

pub(crate) mod batch_get;
pub(crate) mod cursors;
mod encoded;
pub(crate) mod find;
pub(crate) mod lists;
pub(crate) mod lookup;
pub(crate) mod new_pins;
mod offers;
pub(crate) mod reading;
mod reference;
mod residents;
pub(crate) mod scan;
pub(crate) mod scope;
mod selection;

pub use lists::plan::{Planner, Step};
