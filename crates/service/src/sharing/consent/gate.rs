//! What a consent records, and whether it is live.

use banyan_domain::registers::{has_parental_access, kept_record, parent_bars};
use banyan_domain::sharing::directory::SharedField;
use banyan_domain::{
    CalendarDate, PersonId, PersonVersion, RelationshipRole, Timestamp, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::internal_v1::{FeedName, StoredConsent, StoredListing};
use banyan_wire::person::{date_from_wire, date_to_wire, pin_to_wire};
use banyan_wire::v1::{self, ConsentState};

use crate::pipeline::purposes::Grant;

/// A new consent to all that a purpose allows now. `name` makes its id.
pub(crate) fn new_consent(
    list: &FeedName,
    purpose: &Grant,
    person: &PersonVersion,
    name: &[u8],
    now: Timestamp,
) -> StoredConsent {
    let labels = |fields: &std::collections::BTreeSet<SharedField>| {
        fields.iter().map(|field| field.label().into()).collect()
    };
    let kinds = purpose.feed.iter().flat_map(|feed| &feed.kinds);
    let id = blake3::hash(&[format!("{list} {} ", person.person.get()).as_bytes(), name].concat());
    let days = purpose.terms.listing_days.unwrap_or_default();
    StoredConsent {
        consent: Some(v1::Consent {
            id: id.to_hex()[..32].into(),
            organisation: list.organisation.clone(),
            purpose: list.id.clone(),
            purpose_title: purpose.title.as_str().into(),
            purpose_version: purpose.version.get(),
            scope: Some(v1::ConsentScope {
                released: labels(&purpose.released),
                verified: labels(&purpose.verified),
                kinds: kinds.map(|kind| kind.label().into()).collect(),
                card_status: purpose.terms.card_status,
                biometric_verify: purpose.biometric_verify,
            }),
            given_ms: now.get(),
            last_day: Some(date_to_wire(
                CalendarDate::in_viet_nam(now).days_later(days),
            )),
            state: ConsentState::Live.into(),
            ..Default::default()
        }),
        person: person.person.get(),
        pin: pin_to_wire(person.pin.as_ref()),
        ..Default::default()
    }
}

/// Judges the consents to one purpose on one day.
#[derive(Clone, Copy)]
pub(crate) struct Gate<'a> {
    pub(crate) view: &'a ReadView,
    pub(crate) purpose: &'a Grant,
    pub(crate) today: CalendarDate,
}

impl Gate<'_> {
    /// The person's live consent. A withdrawal for any of their merged records counts for all.
    pub(crate) fn live(
        self,
        list: &FeedName,
        person: &PersonVersion,
    ) -> Result<Option<StoredConsent>, ViewFault> {
        let mut live = None;
        for record in person.all_records() {
            match self.view.listing(list, record)? {
                Some(listing) if listing.refused => return Ok(None),
                Some(listing) if live.is_none() && self.admits(&listing)? => live = listing.consent,
                _ => {}
            }
        }
        Ok(live)
    }

    /// Whether a listing has a live consent.
    pub(crate) fn admits(self, listing: &StoredListing) -> Result<bool, ViewFault> {
        let consent = listing.consent.as_ref();
        consent.map_or(Ok(false), |stored| {
            Ok(self.state(stored)? == ConsentState::Live)
        })
    }

    pub(crate) fn state(self, stored: &StoredConsent) -> Result<ConsentState, ViewFault> {
        let consent = stored.consent();
        Ok(match consent.state() {
            ConsentState::Live if Some(self.today) > last_day(consent, self.purpose) => {
                ConsentState::Expired
            }
            ConsentState::Live if stored.parent != 0 && !self.is_parent(stored)? => {
                ConsentState::Expired
            }
            ConsentState::Live if !self.is_covered(consent) => ConsentState::Outdated,
            state => state,
        })
    }

    /// A consent as it stands today.
    pub(crate) fn show(self, stored: &StoredConsent) -> Result<v1::Consent, ViewFault> {
        let mut shown = stored.consent().clone();
        if shown.state() == ConsentState::Live {
            shown.last_day = last_day(&shown, self.purpose).map(date_to_wire);
        }
        shown.set_state(self.state(stored)?);
        Ok(shown)
    }

    /// Whether the parent who consented has acted for the child ever since.
    fn is_parent(self, stored: &StoredConsent) -> Result<bool, ViewFault> {
        let record = |id| kept_record(self.view, PersonId(id));
        let Some((parent, child)) = record(stored.parent)?.zip(record(stored.person)?) else {
            return Ok(false);
        };
        let given = Timestamp(stored.consent().given_ms);
        let mut bars = parent_bars(self.view, &child)?.into_iter();
        if bars.any(|bar| {
            bar.entered.time >= given && parent.all_records().any(|record| record == bar.parent)
        }) {
            return Ok(false);
        }
        for link in child
            .links
            .iter()
            .filter(|link| link.tie == RelationshipRole::Guardian && link.person != parent.person)
        {
            if let Some(end) = link.ended.as_ref().filter(|_| !link.is_void())
                && let Some(ended) = self.view.version_at(child.person, end.recorded)?
                && ended.provenance.time >= given
            {
                return Ok(false);
            }
        }
        has_parental_access(self.view, &parent, &child, self.today)
    }

    /// Whether the purpose allows nothing beyond what the citizen has agreed to.
    fn is_covered(self, consent: &v1::Consent) -> bool {
        let (Some(scope), purpose) = (&consent.scope, self.purpose) else {
            return false;
        };
        let has = |labels: &[String], label: &str| labels.iter().any(|known| known == label);
        let mut kinds = purpose.feed.iter().flat_map(|feed| &feed.kinds);
        purpose.needs_consent()
            && purpose
                .released
                .iter()
                .all(|field| has(&scope.released, field.label()))
            && purpose.verified.iter().all(|field| {
                has(&scope.released, field.label()) || has(&scope.verified, field.label())
            })
            && kinds.all(|kind| has(&scope.kinds, kind.label()))
            && (scope.card_status || !purpose.terms.card_status)
            && (scope.biometric_verify || !purpose.biometric_verify)
    }
}

/// A shorter period applies to existing consents, and a longer one does not.
pub(crate) fn last_day(consent: &v1::Consent, purpose: &Grant) -> Option<CalendarDate> {
    let agreed = date_from_wire(consent.last_day.as_ref()?, "last_day").ok()?;
    let given = CalendarDate::in_viet_nam(Timestamp(consent.given_ms));
    Some(
        purpose
            .terms
            .listing_days
            .map_or(agreed, |days| agreed.min(given.days_later(days))),
    )
}
