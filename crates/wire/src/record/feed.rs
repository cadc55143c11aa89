//! The stored form of subscriptions and topics. Storage uses these messages without conversion.

pub use crate::internal_v1::feed_update::Change;
pub use crate::internal_v1::succession::Prints;
pub use crate::internal_v1::{
    CustomerChange, FeedName, FeedUpdate, StoredSubscription, StoredTopic, Succession, TopicMessage,
};
pub use crate::internal_v1::{
    EndTime, ListingEnd, SignInChange, StoredCode, StoredConsent, StoredListing, StoredTokenKey,
    StoredWithdrawnPin,
};
pub use crate::v1::{ConsentMethod, ConsentState};

/// How many messages a topic keeps. It is part of the stored format.
pub const TOPIC_MESSAGES: u64 = 256;
