//! The JSON form of events, in responses and in webhooks.

use schemars::JsonSchema;
use serde::Serialize;

use super::{AsOf, Data, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct FeedEvent {
    cursor: String,
    sequence: u64,
    kind: String,
    time: Option<String>,
    pin: String,
    version: u32,
    data: Data,
    #[serde(skip_serializing_if = "Option::is_none")]
    life_status: Option<String>,
    /// Fields that the registry does not vouch for. `pin` stands for the whole record.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    under_review: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_pin: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_into: Option<String>,
}

impl FeedEvent {
    pub fn of(it: v1::FeedEvent) -> Self {
        Self {
            life_status: given(word(it.life_status().as_str_name(), "LIFE_STATUS_")),
            cursor: it.cursor,
            sequence: it.sequence,
            kind: it.kind,
            time: timestamp(it.time_ms),
            pin: it.pin,
            version: it.version,
            data: Data::of(&it.data.unwrap_or_default()),
            under_review: it.under_review,
            previous_pin: given(it.previous_pin),
            merged_into: given(it.merged_into),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct FeedPage {
    events: Vec<FeedEvent>,
    cursor: String,
    more: bool,
    as_of: Option<AsOf>,
}

impl FeedPage {
    pub fn of(page: v1::ReadEventsResponse) -> Self {
        Self {
            events: page.events.into_iter().map(FeedEvent::of).collect(),
            cursor: page.cursor,
            more: page.more,
            as_of: page.as_of.as_ref().map(AsOf::of),
        }
    }
}
