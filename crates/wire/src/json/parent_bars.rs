//! The JSON form of the bars on a child's documents.

use schemars::JsonSchema;
use serde::Serialize;

use super::{Provenance, full_name};
use crate::v1;

/// A parent's bar from a child's documents.
#[derive(Serialize, JsonSchema)]
pub struct ParentBar {
    /// The parent's PIN.
    pub pin: String,
    /// The parent's name.
    pub name: String,
    /// The decision that entered the bar.
    pub entered: Option<Provenance>,
    /// The decision that lifted it. Null while it is in force.
    pub lifted: Option<Provenance>,
}

impl ParentBar {
    /// Converts a bar.
    #[must_use]
    pub fn of(bar: &v1::ParentBar) -> Self {
        Self {
            pin: bar.pin.clone(),
            name: bar.name.as_ref().map(full_name).unwrap_or_default(),
            entered: bar.entered.as_ref().map(Provenance::of),
            lifted: bar.lifted.as_ref().map(Provenance::of),
        }
    }
}
