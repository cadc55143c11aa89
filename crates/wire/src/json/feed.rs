//! The JSON form of events, in responses and in webhooks, and of lists of customers.

use schemars::JsonSchema;
use serde::Serialize;

use super::applications::ApplicationChange;
use super::consent::Consent;
use super::data::Stay;
use super::{AsOf, Data, date, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct FeedEvent {
    /// The same in every reading of the event, unlike `cursor`.
    id: String,
    cursor: String,
    sequence: u64,
    kind: String,
    time: Option<String>,
    pin: String,
    version: u32,
    data: Data,
    /// The temporary residences that follow the one in `data`, oldest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    later_stays: Vec<Stay>,
    #[serde(skip_serializing_if = "Option::is_none")]
    life_status: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    death_date: Option<String>,
    /// Fields that the registry does not vouch for. `pin` stands for the whole record.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    under_review: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    previous_pin: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    merged_into: Option<String>,
    /// When the change took effect.
    #[serde(skip_serializing_if = "Option::is_none")]
    effective_date: Option<String>,
    /// The granted kinds of which this annuls or redates an event.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    takes_back: Vec<String>,
    /// Present if the feed begins or ceases to cover the person, or does not cover them.
    #[serde(skip_serializing_if = "Option::is_none")]
    coverage: Option<String>,
    /// Present if no change to the record caused the event.
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<String>,
    /// It carries no released field, whatever the record says.
    #[serde(skip_serializing_if = "Option::is_none")]
    pin_only: Option<bool>,
    /// For `ApplicationChanged`.
    #[serde(skip_serializing_if = "Option::is_none")]
    application: Option<ApplicationChange>,
    /// For `ListingEnded`: the consent that has ended. `pin` is then as it was when that was given.
    #[serde(skip_serializing_if = "Option::is_none")]
    consent_id: Option<String>,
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
            later_stays: it.later_stays.iter().map(Stay::of).collect(),
            under_review: it.under_review,
            previous_pin: given(it.previous_pin),
            merged_into: given(it.merged_into),
            death_date: it.death_date.as_ref().map(date),
            effective_date: it.effective_date.as_ref().map(date),
            takes_back: it.takes_back,
            coverage: given(it.coverage),
            cause: given(it.cause),
            pin_only: given(it.pin_only),
            consent_id: given(it.consent_id),
            application: it.application.as_ref().map(ApplicationChange::of),
            id: it.id,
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

#[derive(Serialize, JsonSchema)]
pub struct Listing {
    listed: Option<String>,
    /// Present if the purpose's listings expire.
    last_day: Option<String>,
    /// Present if the purpose needs one.
    #[serde(skip_serializing_if = "Option::is_none")]
    consent: Option<Consent>,
}

impl Listing {
    pub fn of(it: &v1::Listing) -> Self {
        Self {
            listed: timestamp(it.listed_ms),
            last_day: it.last_day.as_ref().map(date),
            consent: it.consent.clone().map(Consent::of),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct Followers {
    /// Without those that have a live consent.
    followers: Vec<Follower>,
    /// Newest first: all that have not ended, and the latest 200 others.
    consents: Vec<Consent>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
struct Follower {
    organisation: String,
    organisation_title: String,
    purpose: String,
    purpose_title: String,
    kinds: Vec<String>,
    released: Vec<String>,
    /// Absent if the citizen has ended it.
    listing: Option<Listing>,
    may_end: bool,
}

impl Followers {
    pub fn of(all: v1::ListFollowersResponse) -> Self {
        let follower = |it: v1::Follower| Follower {
            organisation: it.organisation,
            organisation_title: it.organisation_title,
            purpose: it.purpose,
            purpose_title: it.purpose_title,
            kinds: it.kinds,
            released: it.released,
            listing: it.listing.as_ref().map(Listing::of),
            may_end: it.may_end,
        };
        Self {
            followers: all.followers.into_iter().map(follower).collect(),
            consents: all.consents.into_iter().map(Consent::of).collect(),
            as_of: all.as_of.as_ref().map(AsOf::of),
        }
    }
}
