//! Conversions and accessors for the change feed's messages.

use std::fmt;
use std::sync::LazyLock;

use banyan_domain::sharing::directory::FeedGrant;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{AreaCode, EventKind};

use crate::directory::read_set;
use crate::gather::Gather;
use crate::internal_v1::{
    FeedName, FeedProgress, FeedUnits, ListingEnd, StoredConsent, StoredListing, StoredSubscription,
};
use crate::v1;

const ANYWHERE: &str = "all";

pub(crate) fn read_grant(grant: &v1::FeedGrant) -> Result<FeedGrant, Vec<Fault>> {
    let mut gather = Gather::default();
    let kinds = read_set(&mut gather, "kinds", &grant.kinds, EventKind::parse);
    if grant.kinds.is_empty() {
        gather.add("kinds", reasons::EVENT_KINDS);
    }
    let area = AreaCode::parse(&grant.area).ok();
    if area.is_none() && grant.area != ANYWHERE {
        gather.add("area", reasons::FEED_AREA);
    }
    if grant.daily_limit == 0 {
        gather.add("daily_limit", reasons::AT_LEAST_ONE);
    }
    gather.finish(Some(FeedGrant {
        kinds,
        area,
        daily_limit: grant.daily_limit,
    }))
}

pub(crate) fn grant_to_wire(grant: &FeedGrant) -> v1::FeedGrant {
    v1::FeedGrant {
        kinds: grant.kinds.iter().map(|kind| kind.label().into()).collect(),
        area: grant
            .area
            .as_ref()
            .map_or(ANYWHERE, |area| area.as_str())
            .into(),
        daily_limit: grant.daily_limit,
    }
}

impl v1::Webhook {
    /// The OSIA topic: the organisation's own, or `PURPOSE:KIND` for the registry's events.
    #[must_use]
    pub fn osia_topic(&self) -> String {
        match self.topic.as_str() {
            "" => format!("{}:{}", self.purpose, self.kinds.join(",")),
            topic => topic.to_owned(),
        }
    }
}

impl fmt::Display for FeedName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{}", self.organisation, self.id)
    }
}

impl StoredSubscription {
    /// Its organisation and id.
    #[must_use]
    pub fn name(&self) -> &FeedName {
        static UNSET: LazyLock<FeedName> = LazyLock::new(Default::default);
        self.name.as_ref().unwrap_or(&UNSET)
    }

    /// What it delivers, and where.
    #[must_use]
    pub fn webhook(&self) -> &v1::Webhook {
        static UNSET: LazyLock<v1::Webhook> = LazyLock::new(Default::default);
        self.webhook.as_ref().unwrap_or(&UNSET)
    }

    /// Its topic, unless it follows the registry's events.
    #[must_use]
    pub fn topic(&self) -> Option<FeedName> {
        let id = &self.webhook().topic;
        (!id.is_empty()).then(|| FeedName {
            id: id.clone(),
            ..self.name().clone()
        })
    }

    /// Takes over progress that is further than its own, and returns whether it was.
    pub fn advance(&mut self, to: &FeedProgress) -> bool {
        let order = |it: Option<FeedUnits>| it.map(|it| (it.from, it.to, it.person));
        let is_further = (self.salt, self.rewound_ms) == (to.salt, to.rewound_ms)
            && (self.delivered, order(self.units)) < (to.delivered, order(to.units));
        if is_further {
            (self.delivered, self.units) = (to.delivered, to.units);
        }
        is_further
    }

    /// Its progress, without its name.
    #[must_use]
    pub const fn progress(&self) -> FeedProgress {
        FeedProgress {
            name: None,
            salt: self.salt,
            delivered: self.delivered,
            rewound_ms: self.rewound_ms,
            units: self.units,
        }
    }

    /// Gives up or finishes a parked event. Those of its person's parked events, `related`, that
    /// have waited behind it are sent next.
    pub fn unpark(&mut self, sequence: u64, related: &[u64]) {
        self.parked.retain(|it| *it != sequence);
        let is_due =
            |it: &u64| self.retrying.contains(it) || *it > sequence && related.contains(it);
        self.retrying = self.parked.iter().copied().filter(is_due).collect();
    }

    /// Whether both are equal, apart from their progress and the events that were set aside.
    #[must_use]
    pub fn has_settings_of(&self, other: &Self) -> bool {
        *self
            == Self {
                delivered: self.delivered,
                units: self.units,
                parked: self.parked.clone(),
                retrying: self.retrying.clone(),
                skipped: self.skipped,
                ..other.clone()
            }
    }
}

impl StoredListing {
    /// Whether it has not ended.
    #[must_use]
    pub fn is_in_force(&self) -> bool {
        self.end() == ListingEnd::Unspecified
    }

    /// This listing and the record's earlier ones.
    pub fn all(&self) -> impl Iterator<Item = &Self> {
        self.earlier.iter().chain([self])
    }

    /// Whether the record was listed when an event was made.
    #[must_use]
    pub fn covers(&self, sequence: u64) -> bool {
        self.all()
            .any(|it| it.after < sequence && (it.is_in_force() || sequence <= it.until))
    }
}

impl StoredConsent {
    /// What the citizen and the agency are shown of it.
    #[must_use]
    pub fn consent(&self) -> &v1::Consent {
        static UNSET: LazyLock<v1::Consent> = LazyLock::new(Default::default);
        self.consent.as_ref().unwrap_or(&UNSET)
    }

    /// The list of customers on which it puts its person.
    #[must_use]
    pub fn list(&self) -> FeedName {
        FeedName {
            organisation: self.consent().organisation.clone(),
            id: self.consent().purpose.clone(),
        }
    }
}
