//! The evidence of consents, and what signing in with Banyan keeps for a short time.
//!
//! | tag | key after the tag | value |
//! |---|---|---|
//! | 0x77 | the list, PIN | `StoredWithdrawnPin` |
//! | 0x7d | person 8, the consent's id | `StoredConsent` |
//! | 0x7e | expiry 8, hash | `StoredCode` |
//! | 0x7f | expiry 8, the key's id | `StoredTokenKey` |

use banyan_domain::engine::Feature;
use banyan_domain::{PersonId, PersonVersion, View as _, ViewFault};
use banyan_wire::record::feed::{
    ConsentMethod, ConsentState, FeedName, SignInChange, StoredCode, StoredConsent, StoredListing,
    StoredTokenKey, StoredWithdrawnPin,
};
use prost::Message as _;

use super::batch::Changes;
use super::feed::{key, put};
use super::listings::{into_earlier, listing_key};
use super::records::Records;
use super::schema::Family;
use super::schema::tags::{CODE, CONSENT, CUSTOMER, TOKEN_KEY, WITHDRAWN_PIN};
use super::view::{StateView, fault};

/// The expired rows of each table that one entry deletes. An entry adds at most two.
const PURGED_MAX: usize = 64;

impl<S: Records> StateView<S> {
    /// Every consent that was given for one record, in no particular order.
    pub fn consents(&self, person: PersonId) -> Result<Vec<StoredConsent>, ViewFault> {
        let all = self.messages_under(&consent_key(person.get(), ""))?;
        Ok(all.into_values().collect())
    }

    /// One of them.
    pub fn consent(&self, person: PersonId, id: &str) -> Result<Option<StoredConsent>, ViewFault> {
        self.feed_value(&consent_key(person.get(), id))
    }

    /// Whether the holder of a PIN has withdrawn a consent, perhaps under an earlier record, and
    /// has not consented or allowed the agency since.
    pub fn is_pin_withdrawn(&self, list: &FeedName, pin: &str) -> Result<bool, ViewFault> {
        let row: Option<StoredWithdrawnPin> = self.feed_value(&withdrawal_key(list, pin))?;
        Ok(row.is_some())
    }

    /// All such PINs, ordered by list.
    pub fn withdrawn_pins(&self) -> Result<Vec<StoredWithdrawnPin>, ViewFault> {
        Ok(self
            .messages_under(&[WITHDRAWN_PIN])?
            .into_values()
            .collect())
    }

    /// An authorization code or a used client assertion, which may have expired.
    pub fn code(&self, expires_ms: i64, hash: &[u8]) -> Result<Option<StoredCode>, ViewFault> {
        self.feed_value(&expiring_key(CODE, expires_ms, hash))
    }

    /// The public keys for ID tokens, some of which may have expired.
    pub fn token_keys(&self) -> Result<Vec<StoredTokenKey>, ViewFault> {
        Ok(self.messages_under(&[TOKEN_KEY])?.into_values().collect())
    }

    pub(super) fn stage_sign_in(
        &self,
        change: &SignInChange,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        if !Feature::Consent.is_on(self.features()?) {
            return Ok(());
        }
        for tag in [CODE, TOKEN_KEY] {
            let (now, mut count) = (expiring_key(tag, change.time_ms, &[]), 0);
            self.records.scan(Family::Indexes, &[tag], &now, |key, _| {
                changes.delete(Family::Indexes, key);
                count += 1;
                Ok(count < PURGED_MAX)
            })?;
        }
        for code in &change.codes {
            put(
                changes,
                &expiring_key(CODE, code.expires_ms, &code.hash),
                code,
            );
        }
        for key in &change.keys {
            put(
                changes,
                &expiring_key(TOKEN_KEY, key.expires_ms, key.id.as_bytes()),
                key,
            );
        }
        self.stage_consents(&change.consents, changes)
    }

    /// Deletes all authorization codes, because a discarded history may have redeemed them.
    pub(super) fn drop_codes(&self, changes: &mut Changes) -> Result<(), ViewFault> {
        for (key, code) in self.messages_under::<StoredCode>(&[CODE])? {
            if code.authorization.is_some() {
                changes.delete(Family::Indexes, &key);
            }
        }
        Ok(())
    }

    /// Whether the consents without an end are exactly those of the listings, which are in force.
    pub(super) fn consents_are_consistent(&self) -> Result<bool, ViewFault> {
        let (mut open, mut listed, mut agree) = (0_u64, 0_u64, true);
        self.records
            .scan(Family::Indexes, &[CONSENT], &[CONSENT + 1], |_, plain| {
                let stored = StoredConsent::decode(plain).map_err(fault)?;
                if stored.consent().state() == ConsentState::Live {
                    let listing = self.listing(&stored.list(), PersonId(stored.person))?;
                    open += 1;
                    agree &= listing.is_some_and(|listing| {
                        listing.is_in_force() && !listing.refused && listing.consent == Some(stored)
                    });
                }
                Ok(true)
            })?;
        self.records
            .scan(Family::Indexes, &[CUSTOMER], &[CUSTOMER + 1], |_, plain| {
                listed += u64::from(
                    StoredListing::decode(plain)
                        .map_err(fault)?
                        .consent
                        .is_some(),
                );
                Ok(true)
            })?;
        Ok(agree && open == listed)
    }

    /// Lists each consent's person. Only the citizen's own consent overrides their withdrawal.
    pub(super) fn stage_consents(
        &self,
        consents: &[StoredConsent],
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        for new in consents {
            let (list, given_ms) = (new.list(), new.consent().given_ms);
            let Some(person) = self.version(PersonId(new.person))? else {
                continue;
            };
            let mut old = self.listing(&list, person.person)?;
            if new.consent().method() != ConsentMethod::Paper {
                lift_withdrawal(&list, &person, changes);
                for record in person.closed_records().map(|link| link.person) {
                    if let Some(other) = self.listing(&list, record)?.filter(|other| other.refused)
                    {
                        put(
                            changes,
                            &listing_key(&list, record.get()),
                            &StoredListing {
                                refused: false,
                                ..other
                            },
                        );
                    }
                }
            } else if old.as_ref().is_some_and(|old| old.refused) {
                continue;
            }
            end_consent(old.as_mut(), ConsentState::Replaced, given_ms, changes);
            let mut listing = match old {
                Some(old) if old.is_in_force() => old,
                old => StoredListing {
                    earlier: old.map(into_earlier).unwrap_or_default(),
                    ..Default::default()
                },
            };
            if !new.continues || listing.listed_ms == 0 {
                listing.after = self.feed_head(None)?.unwrap_or(0);
                (listing.listed_ms, listing.visible_from_ms) = (given_ms, given_ms);
            }
            (listing.renewed_ms, listing.consent) = (given_ms, Some(new.clone()));
            put(changes, &listing_key(&list, new.person), &listing);
            put(changes, &consent_key(new.person, &new.consent().id), new);
        }
        Ok(())
    }
}

/// Takes the consent off a listing, and records its end in the evidence.
pub(super) fn end_consent(
    listing: Option<&mut StoredListing>,
    state: ConsentState,
    time_ms: i64,
    changes: &mut Changes,
) {
    if let Some(mut stored) = listing.and_then(|listing| listing.consent.take()) {
        let consent = stored.consent.get_or_insert_default();
        (consent.state, consent.ended_ms) = (state.into(), time_ms);
        put(
            changes,
            &consent_key(stored.person, &stored.consent().id),
            &stored,
        );
    }
}

pub(super) fn note_withdrawal(list: &FeedName, pin: &str, changes: &mut Changes) {
    let row = StoredWithdrawnPin {
        list: Some(list.clone()),
        pin: pin.into(),
    };
    put(changes, &withdrawal_key(list, pin), &row);
}

pub(super) fn lift_withdrawal(list: &FeedName, person: &PersonVersion, changes: &mut Changes) {
    if let Some(pin) = person.pin {
        changes.delete(Family::Indexes, &withdrawal_key(list, pin.as_str()));
    }
}

fn withdrawal_key(list: &FeedName, pin: &str) -> Vec<u8> {
    [&key(WITHDRAWN_PIN, list), pin.as_bytes()].concat()
}

fn consent_key(person: u64, id: &str) -> Vec<u8> {
    [&[CONSENT][..], &person.to_be_bytes(), id.as_bytes()].concat()
}

fn expiring_key(tag: u8, expires_ms: i64, name: &[u8]) -> Vec<u8> {
    [&[tag][..], &expires_ms.to_be_bytes(), name].concat()
}
