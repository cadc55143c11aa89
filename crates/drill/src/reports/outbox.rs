//! The part of a report about births that a cut-off province queued.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What became of the births entered during a cut.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[non_exhaustive]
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

/// A report with its further keys. The report types are closed and cannot gain fields.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WithOutbox<T> {
    #[serde(flatten)]
    pub report: T,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outbox: Option<QueuedBirths>,
    /// The learners that were offline, and took no part.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub absent: Vec<String>,
}

impl<T> WithOutbox<T> {
    pub fn new(report: T, outbox: Option<QueuedBirths>) -> Self {
        Self {
            report,
            outbox,
            absent: Vec::new(),
        }
    }

    /// Labels and values for a report's table.
    pub fn rows(&self) -> impl Iterator<Item = (String, String)> {
        let absent = (!self.absent.is_empty())
            .then(|| ("absent, and not checked".to_owned(), self.absent.join(", ")));
        self.outbox.iter().map(QueuedBirths::row).chain(absent)
    }
}
