//! The requests that subscribers receive.

use std::ops::Range;

use banyan_wire::internal_v1::{StoredSubscription, TopicMessage};
use banyan_wire::json::{feed::FeedEvent, timestamp};
use serde_json::json;

use super::cursor::Position;
use super::page::{Item, Source};
use super::webhooks::{Post, Secret};

pub(super) struct Message {
    /// Its number for parking and skipping. 0 for a request to confirm the subscription, whose
    /// `text` is the token.
    pub(super) sequence: u64,
    /// What the feed's event is about, if this is one, and the position before it.
    pub(super) source: Option<(Source, Position)>,
    id: String,
    time_ms: i64,
    subject: String,
    text: String,
}

impl Message {
    pub(super) fn event(item: Item) -> Self {
        let event = item.event;
        Self {
            source: Some((item.source, item.before)),
            sequence: match item.source {
                Source::Event(_) => event.sequence,
                // A reform's events share the sequence of the event before them.
                // The agency sees this number, so it must not contain the record's.
                Source::Reform(_) => {
                    let reform = item.before.units.unwrap_or_default().to;
                    let hash = blake3::hash(event.id.as_bytes());
                    let bytes = hash.as_bytes()[..5].iter();
                    bytes.fold(u64::from(reform), |all, it| (all << 8) | u64::from(*it))
                }
            },
            id: event.id.clone(),
            time_ms: event.time_ms,
            subject: event.kind.clone(),
            text: json!(FeedEvent::of(event)).to_string(),
        }
    }

    /// Tells a subscriber that a restore discarded the events after `cursor`.
    pub(super) fn restored(discarded: &Range<u64>, cursor: String, time_ms: i64) -> Self {
        let (kind, next) = ("RegistryRestored", discarded.end);
        let time = timestamp(time_ms);
        let text = json!({ "kind": kind, "time": time, "cursor": cursor, "next_sequence": next });
        Self {
            source: None,
            sequence: discarded.start,
            id: format!("restore-{time_ms}"),
            time_ms,
            subject: kind.into(),
            text: text.to_string(),
        }
    }

    pub(super) fn published(sequence: u64, it: TopicMessage) -> Self {
        Self {
            source: None,
            sequence,
            id: it.id,
            time_ms: it.time_ms,
            subject: it.subject,
            text: it.text,
        }
    }

    pub(super) fn confirmation(of: &StoredSubscription, token: String, time_ms: i64) -> Self {
        Self {
            source: None,
            sequence: 0,
            id: format!("confirm-{:016x}", of.salt),
            time_ms,
            subject: "Confirm the subscription with this token".into(),
            text: token,
        }
    }

    pub(super) fn post(&self, to: &StoredSubscription, secrets: &[Secret], now_ms: i64) -> Post {
        let mut headers = vec![("subscription-id", to.name().id.clone())];
        let body = if to.webhook().osia {
            let kind = if self.sequence == 0 {
                "SubscriptionConfirmation"
            } else {
                "Notification"
            };
            let topic = to.webhook().osia_topic();
            let mut body = json!({
                "type": kind, "topic": topic, "messageId": self.id, "subject": self.subject,
                "message": self.text, "timestamp": timestamp(self.time_ms),
            });
            if self.sequence == 0 {
                body["token"] = self.text.as_str().into();
            }
            headers.extend([
                ("message-type", kind.into()),
                ("message-id", self.id.clone()),
                ("topic-id", topic),
            ]);
            body.to_string()
        } else {
            self.text.clone()
        };
        let seconds = now_ms / 1_000;
        let signatures = Vec::from_iter(secrets.iter().map(|it| it.sign(&self.id, seconds, &body)));
        headers.extend([
            ("webhook-id", self.id.clone()),
            ("webhook-timestamp", seconds.to_string()),
            ("webhook-signature", signatures.join(" ")),
        ]);
        Post {
            url: to.webhook().url.clone(),
            headers,
            body,
        }
    }
}
