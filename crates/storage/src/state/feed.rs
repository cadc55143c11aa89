//! Webhook subscriptions and topics. A name is `ORGANISATION/ID/`.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x78 | | the revision, which counts changes but not progress |
//! | 0x79 | name | `StoredSubscription` |
//! | 0x7a | name | `StoredTopic` |
//! | 0x7b | name, sequence modulo 256 in 8 bytes | `TopicMessage` |
//! | 0x7c | `ORGANISATION/PURPOSE/`, person 8 | `StoredListing`; see `listings` |

use banyan_domain::{FeatureLevel, View as _, ViewFault};
use banyan_wire::record::feed::{
    Change, FeedName, FeedUpdate, StoredSubscription, StoredTopic, TOPIC_MESSAGES, TopicMessage,
};
use prost::Message;

use super::batch::Changes;
use super::records::Records;
use super::schema::Family;
use super::schema::tags::{MESSAGE, REVISION, SUBSCRIPTION, TOPIC};
use super::view::{StateView, fault};

impl<S: Records> StateView<S> {
    /// How often subscriptions and topics have changed.
    pub fn feed_revision(&self) -> Result<u64, ViewFault> {
        Ok(self.feed_value(&[REVISION])?.unwrap_or(0))
    }

    /// All subscriptions, by organisation and id.
    pub fn subscriptions(&self) -> Result<Vec<StoredSubscription>, ViewFault> {
        Ok(self
            .messages_under(&[SUBSCRIPTION])?
            .into_values()
            .collect())
    }

    /// One subscription.
    pub fn subscription(&self, name: &FeedName) -> Result<Option<StoredSubscription>, ViewFault> {
        self.feed_value(&key(SUBSCRIPTION, name))
    }

    /// The ids of an organisation's topics.
    pub fn topics(&self, organisation: &str) -> Result<Vec<String>, ViewFault> {
        let prefix = [&[TOPIC], organisation.as_bytes(), b"/"].concat();
        let topics = self.messages_under::<StoredTopic>(&prefix)?.into_values();
        Ok(topics.filter_map(|it| Some(it.name?.id)).collect())
    }

    /// The sequence of a topic's latest message or, without a topic, of the latest event. `None` if
    /// the topic does not exist.
    pub fn feed_head(&self, topic: Option<&FeedName>) -> Result<Option<u64>, ViewFault> {
        Ok(match topic {
            Some(name) => self
                .feed_value::<StoredTopic>(&key(TOPIC, name))?
                .map(|it| it.published),
            None => Some(self.counters()?.next_event.saturating_sub(1)),
        })
    }

    /// A message, if the topic still keeps it.
    pub fn topic_message(
        &self,
        topic: &FeedName,
        sequence: u64,
    ) -> Result<Option<TopicMessage>, ViewFault> {
        match self
            .feed_head(Some(topic))?
            .and_then(|head| head.checked_sub(sequence))
        {
            Some(..TOPIC_MESSAGES) => self.feed_value(&message_key(topic, sequence)),
            _ => Ok(None),
        }
    }

    /// The messages that a topic keeps, in no particular order.
    pub fn topic_messages(&self, topic: &FeedName) -> Result<Vec<TopicMessage>, ViewFault> {
        Ok(self
            .messages_under(&key(MESSAGE, topic))?
            .into_values()
            .collect())
    }

    /// Stages an entry. The view must show all earlier entries.
    pub(super) fn stage_feed(
        &self,
        update: &FeedUpdate,
        log_index: u64,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        if self.features()?.level < FeatureLevel::RELEASE_0_2 {
            return Ok(());
        }
        if let Some(succession) = &update.succession {
            return self.stage_succession(succession, changes);
        }
        if let Some(change) = &update.change {
            if update.revision == self.feed_revision()? {
                put(changes, &[REVISION], &(update.revision + 1));
                self.stage_feed_change(change, log_index, changes)?;
            }
            return Ok(());
        }
        for progress in &update.progress {
            if let Some(name) = &progress.name
                && let Some(mut stored) = self.subscription(name)?
                && stored.advance(progress)
            {
                put(changes, &key(SUBSCRIPTION, name), &stored);
            }
        }
        Ok(())
    }

    /// Makes the webhooks that have passed the event `first` continue there.
    pub(super) fn stage_rewind(
        &self,
        first: u64,
        rewound_ms: i64,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        put(changes, &[REVISION], &(self.feed_revision()? + 1));
        for mut it in self.subscriptions()? {
            if it.topic().is_none() {
                it.units.take_if(|_| it.delivered >= first);
                (it.delivered, it.rewound_ms) = (it.delivered.min(first - 1), rewound_ms);
                put(changes, &key(SUBSCRIPTION, it.name()), &it);
            }
        }
        Ok(())
    }

    fn stage_feed_change(
        &self,
        change: &Change,
        log_index: u64,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let topic = |name: &FeedName, published| StoredTopic {
            name: Some(name.clone()),
            published,
        };
        match change {
            Change::PutSubscription(new) => {
                let old = self.subscription(new.name())?;
                let old = old.as_ref().unwrap_or(new);
                put(
                    changes,
                    &key(SUBSCRIPTION, new.name()),
                    &StoredSubscription {
                        delivered: old.delivered,
                        units: old.units,
                        ..(**new).clone()
                    },
                );
            }
            Change::RemoveSubscription(name) => {
                changes.delete(Family::Indexes, &key(SUBSCRIPTION, name))
            }
            Change::CreateTopic(name) => put(changes, &key(TOPIC, name), &topic(name, 0)),
            Change::DeleteTopic(name) => {
                changes.delete(Family::Indexes, &key(TOPIC, name));
                for message in self.messages_under::<()>(&key(MESSAGE, name))?.keys() {
                    changes.delete(Family::Indexes, message);
                }
            }
            Change::Customers(change) => self.stage_customers(change, log_index, changes)?,
            Change::SignIn(change) => self.stage_sign_in(change, changes)?,
            Change::Publish(message) => {
                if let Some(name) = &message.topic
                    && let Some(head) = self.feed_head(Some(name))?
                {
                    put(changes, &key(TOPIC, name), &topic(name, head + 1));
                    put(changes, &message_key(name, head + 1), message);
                }
            }
        }
        Ok(())
    }

    /// Whether no subscription is ahead of its source, and each topic has its messages once.
    pub(super) fn feed_is_consistent(&self) -> Result<bool, ViewFault> {
        let mut valid = self.consents_are_consistent()?;
        for (at, it) in self.messages_under::<StoredSubscription>(&[SUBSCRIPTION])? {
            valid &= at == key(SUBSCRIPTION, it.name())
                && self.feed_head(it.topic().as_ref())? >= Some(it.delivered);
        }
        for topic in self.messages_under::<StoredTopic>(&[TOPIC])?.into_values() {
            let messages = self.topic_messages(&topic.name.unwrap_or_default())?;
            let ids: std::collections::BTreeSet<_> = messages.iter().map(|it| &it.id).collect();
            valid &= [ids.len() as u64, messages.len() as u64]
                == [topic.published.min(TOPIC_MESSAGES); 2];
        }
        Ok(valid)
    }

    pub(super) fn feed_value<M: Message + Default>(
        &self,
        key: &[u8],
    ) -> Result<Option<M>, ViewFault> {
        self.records.get(Family::Indexes, key, |plain| {
            M::decode(plain).map_err(fault)
        })
    }
}

pub(super) fn put(changes: &mut Changes, key: &[u8], value: &impl Message) {
    changes.put(Family::Indexes, key, &value.encode_to_vec());
}

pub(super) fn key(tag: u8, name: &FeedName) -> Vec<u8> {
    [&[tag], format!("{name}/").as_bytes()].concat()
}

fn message_key(topic: &FeedName, sequence: u64) -> Vec<u8> {
    let mut key = key(MESSAGE, topic);
    key.extend((sequence % TOPIC_MESSAGES).to_be_bytes());
    key
}
