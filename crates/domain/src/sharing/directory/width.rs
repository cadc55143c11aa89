//! What one purpose allows beyond another, and what both allow.

use super::{FeedGrant, Purpose, Terms};
use crate::AreaCode;

fn names<const N: usize>(settings: [(&'static str, bool); N]) -> Vec<&'static str> {
    let wider = settings.into_iter().filter(|(_, is_wider)| *is_wider);
    wider.map(|(name, _)| name).collect()
}

impl Purpose {
    /// The settings in which this allows more than `old`.
    #[must_use]
    pub fn beyond(&self, old: &Self) -> Vec<&'static str> {
        let (events, area, limit) = match (&self.feed, &old.feed) {
            (Some(new), Some(old)) => (
                !new.kinds.is_subset(&old.kinds),
                old.area.is_some() && new.area != old.area,
                new.daily_limit > old.daily_limit,
            ),
            (new, _) => (new.is_some(), false, false),
        };
        let checkable = &old.released | &old.verified;
        let is_hidden_longer = self.disclosure_delay_days > old.disclosure_delay_days;
        names([
            ("legal_basis", old.needs_consent() && !self.needs_consent()),
            ("released", !self.released.is_subset(&old.released)),
            ("verified", !self.verified.is_subset(&checkable)),
            (
                "identity_required",
                old.identity_required && !self.identity_required,
            ),
            ("daily_limit", self.daily_limit > old.daily_limit),
            ("miss_limit", self.miss_limit > old.miss_limit),
            ("disclosure_delay_days", is_hidden_longer),
            (
                "biometric_verify",
                self.biometric_verify && !old.biometric_verify,
            ),
            (
                "biometric_identify",
                self.biometric_identify && !old.biometric_identify,
            ),
            ("events", events),
            ("event_area", area),
            ("event_limit", limit),
        ])
    }

    /// Takes away what `other` does not allow, but keeps the disclosure delay. No feed remains
    /// unless one of the two areas lies within the other.
    pub fn restrict(&mut self, other: &Self, is_within: impl Fn(AreaCode, AreaCode) -> bool) {
        let checkable = &(&self.released | &self.verified) & &(&other.released | &other.verified);
        self.verified = &(&self.verified | &other.verified) & &checkable;
        self.released = &self.released & &other.released;
        self.legal_basis.take_if(|_| other.needs_consent());
        self.identity_required |= other.identity_required;
        self.daily_limit = self.daily_limit.min(other.daily_limit);
        self.miss_limit = self.miss_limit.min(other.miss_limit);
        self.biometric_verify &= other.biometric_verify;
        self.biometric_identify &= other.biometric_identify;
        let feeds = self.feed.take().zip(other.feed.as_ref());
        self.feed = feeds.and_then(|(own, other)| {
            let area = match (own.area, other.area) {
                (Some(inner), Some(outer)) if inner == outer || is_within(inner, outer) => own.area,
                (Some(outer), Some(inner)) => Some(is_within(inner, outer).then_some(inner)?),
                _ => own.area.or(other.area),
            };
            let grant = FeedGrant {
                kinds: &own.kinds & &other.kinds,
                area,
                daily_limit: own.daily_limit.min(other.daily_limit),
            };
            (!grant.kinds.is_empty()).then_some(grant)
        });
    }
}

impl Terms {
    /// The terms of a purpose in which these allow more than `old`.
    #[must_use]
    pub fn beyond(&self, old: &Self) -> Vec<&'static str> {
        let both = self.narrowed(old);
        let is_staler = self.max_staleness_seconds != both.max_staleness_seconds;
        names([
            ("card_status", self.card_status != both.card_status),
            ("by_cmnd", self.by_cmnd != both.by_cmnd),
            ("fold_names", self.fold_names != both.fold_names),
            ("customers_only", self.customers_only != both.customers_only),
            ("listing_days", self.listing_days != both.listing_days),
            ("max_staleness_seconds", is_staler),
            ("paper_consent", self.paper_consent != both.paper_consent),
            ("assurance", self.assurance != both.assurance),
            (
                "files_applications",
                self.files_applications != both.files_applications,
            ),
        ])
    }
}
