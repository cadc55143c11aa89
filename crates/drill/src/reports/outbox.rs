//! The part of a report about births that a cut-off province queued.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What became of the births entered during a cut.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
pub struct QueuedBirths {
    pub entered: u64,
    pub queued: u64,
    pub accepted: u64,
    /// From intake to the outcome.
    pub longest_wait_ms: u64,
    /// One line for each birth that was not queued, not accepted or out of order.
    pub failures: Vec<String>,
    /// Why no birth was entered.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub skipped: Option<String>,
}

impl QueuedBirths {
    /// A label and a value for a report's table.
    pub fn row(&self) -> (String, String) {
        let value = match &self.skipped {
            Some(why) => format!("none: {why}"),
            None => format!(
                "{} of {}, {} registered after reconnecting",
                self.queued, self.entered, self.accepted
            ),
        };
        ("births queued while cut off".to_owned(), value)
    }
}
