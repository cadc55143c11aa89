//! Agencies' lists of customers. A listing that ends stays, so that subscribers who are behind get
//! its events.

use std::collections::BTreeMap;

use banyan_domain::engine::Feature;
use banyan_domain::sharing::EventLog;
use banyan_domain::{
    Event, EventKind, EventSequence, Mutation, PersonId, Timestamp, View as _, ViewFault,
};
use banyan_wire::record::feed::{
    ConsentState, CustomerChange, FeedName, ListingEnd, StoredListing,
};
use prost::Message as _;

use super::batch::Changes;
use super::consents::{end_consent, lift_withdrawal, note_withdrawal};
use super::decide::stage;
use super::feed::{key, put};
use super::records::Records;
use super::schema::Family;
use super::schema::tags::CUSTOMER;
use super::view::{StateView, fault};

const EARLIER_MAX: usize = 8;

impl<S: Records> EventLog for StateView<S> {
    fn event_page(&self, from: u64, count: usize) -> Result<Vec<Event>, ViewFault> {
        self.events_from(EventSequence(from), count)
    }
}

impl<S: Records> StateView<S> {
    /// If a record is on a list of customers, the sequence after which its events are shown.
    pub fn customer(&self, list: &FeedName, person: PersonId) -> Result<Option<u64>, ViewFault> {
        let listing = self.listing(list, person)?;
        Ok(listing
            .filter(StoredListing::is_in_force)
            .map(|it| it.after))
    }

    /// Up to `limit` records of a list of customers, in order, starting at `from`.
    pub fn customers(
        &self,
        list: &FeedName,
        from: PersonId,
        limit: usize,
    ) -> Result<Vec<PersonId>, ViewFault> {
        let mut found = Vec::new();
        self.visit_listings(list, from, |person, it| {
            found.extend(it.is_in_force().then_some(person));
            found.len() < limit
        })?;
        Ok(found)
    }

    /// A record's latest listing, which may have ended.
    pub fn listing(
        &self,
        list: &FeedName,
        person: PersonId,
    ) -> Result<Option<StoredListing>, ViewFault> {
        self.feed_value(&listing_key(list, person.get()))
    }

    /// Up to `limit` listings, including ended ones, in the order of their records from `from`.
    pub fn listings(
        &self,
        list: &FeedName,
        from: PersonId,
        limit: usize,
    ) -> Result<Vec<(PersonId, StoredListing)>, ViewFault> {
        let mut found = Vec::new();
        self.visit_listings(list, from, |person, it| {
            found.push((person, it));
            found.len() < limit
        })?;
        Ok(found)
    }

    /// The lists that have any listing.
    pub fn customer_lists(&self) -> Result<Vec<FeedName>, ViewFault> {
        let mut lists = Vec::new();
        loop {
            let from = lists.last().map(|it| listing_key(it, u64::MAX));
            let (from, mut next) = (from.unwrap_or_else(|| vec![CUSTOMER]), None);
            self.records
                .scan(Family::Indexes, &from, &[CUSTOMER + 1], |key, _| {
                    let mut parts = key[1..].split(|it| *it == b'/');
                    let mut part = || String::from_utf8_lossy(parts.next().unwrap_or_default());
                    let (organisation, id) = (part().into(), part().into());
                    next = Some(FeedName { organisation, id });
                    Ok(false)
                })?;
            match next {
                Some(list) => lists.push(list),
                None => return Ok(lists),
            }
        }
    }

    fn visit_listings(
        &self,
        list: &FeedName,
        from: PersonId,
        mut visit: impl FnMut(PersonId, StoredListing) -> bool,
    ) -> Result<(), ViewFault> {
        let [from, until] = [from.get(), u64::MAX].map(|it| listing_key(list, it));
        self.records
            .scan(Family::Indexes, &from, &until, |key, plain| {
                let person = key
                    .last_chunk()
                    .ok_or_else(|| fault("a key is too short"))?;
                let listing = StoredListing::decode(plain).map_err(fault)?;
                Ok(visit(PersonId(u64::from_be_bytes(*person)), listing))
            })
    }

    /// Stages a change in which each record appears once.
    pub(super) fn stage_customers(
        &self,
        change: &CustomerChange,
        log_index: u64,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let list = &change.list.clone().unwrap_or_default();
        let stored = |person: &u64| self.listing(list, PersonId(*person));
        let can_end = Feature::ListingsEnd.is_on(self.features()?);
        let (now, delay) = if can_end {
            (change.time_ms, change.delay_ms)
        } else {
            (0, 0)
        };
        let head = self.feed_head(None)?.unwrap_or(0);
        let end_times =
            BTreeMap::from_iter(change.end_times.iter().map(|end| (end.person, end.time_ms)));
        let ended_ms = |person: u64| end_times.get(&person).copied().unwrap_or(now);
        for person in &change.add {
            let new = match stored(person)?.filter(|_| can_end) {
                Some(old) if old.refused => continue,
                Some(old) if old.is_in_force() => StoredListing {
                    renewed_ms: now,
                    ..old
                },
                old => StoredListing {
                    after: head,
                    listed_ms: now,
                    // Otherwise listing again within each delay would hide it for ever.
                    visible_from_ms: match &old {
                        Some(old) if now - old.ended_ms < delay => old.visible_from_ms,
                        _ => now + delay,
                    },
                    earlier: old.map(into_earlier).unwrap_or_default(),
                    ..Default::default()
                },
            };
            put(changes, &listing_key(list, *person), &new);
        }
        for person in &change.remove {
            let mut listing = stored(person)?;
            end_consent(
                listing.as_mut(),
                ConsentState::Removed,
                ended_ms(*person),
                changes,
            );
            match listing {
                Some(old) if old.refused => {}
                Some(old) if delay > 0 => {
                    let removed = StoredListing {
                        end: ListingEnd::Removal.into(),
                        visible_from_ms: old.visible_from_ms,
                        ended_ms: now,
                        ..Default::default()
                    };
                    put(changes, &listing_key(list, *person), &removed);
                }
                _ => changes.delete(Family::Indexes, &listing_key(list, *person)),
            }
        }
        if Feature::Consent.is_on(self.features()?) {
            self.stage_consents(&change.consents, changes)?;
            for pin in &change.withdrawn_pins {
                note_withdrawal(list, pin, changes);
            }
            for person in &change.allow {
                if let Some(person) = self.version(PersonId(*person))? {
                    lift_withdrawal(list, &person, changes);
                }
            }
        }
        if can_end {
            self.stage_ends(change, ended_ms, log_index, changes)?;
        }
        Ok(())
    }

    fn stage_ends(
        &self,
        change: &CustomerChange,
        ended_ms: impl Fn(u64) -> i64,
        log_index: u64,
        changes: &mut Changes,
    ) -> Result<(), ViewFault> {
        let list = &change.list.clone().unwrap_or_default();
        let mut counters = self.counters()?;
        let expired = change.expire.iter().map(|it| (*it, ListingEnd::Expiry));
        let refused = change.refuse.iter().map(|it| (*it, ListingEnd::Citizen));
        for (person, end) in expired.chain(refused) {
            let Some(record) = self.version(PersonId(person))? else {
                continue;
            };
            // A restore carries a refusal forward even if it has discarded the listing.
            let mut listing = self.listing(list, record.person)?.unwrap_or(StoredListing {
                end: end.into(),
                ..Default::default()
            });
            listing.refused |= end == ListingEnd::Citizen;
            let state = match end {
                ListingEnd::Citizen => ConsentState::Withdrawn,
                _ => ConsentState::Expired,
            };
            let is_withdrawal = end == ListingEnd::Citizen && listing.consent.is_some();
            if let Some(pin) = record.pin.filter(|_| is_withdrawal) {
                note_withdrawal(list, pin.as_str(), changes);
            }
            end_consent(Some(&mut listing), state, ended_ms(person), changes);
            if listing.is_in_force() {
                let kept = record.merged_into().map(|it| self.version(it));
                let known = kept.transpose()?.flatten().unwrap_or(record);
                (listing.end, listing.until) = (end.into(), counters.next_event);
                listing.ended_ms = ended_ms(person);
                counters.next_event += 1;
                // A test person has no other events, and this one is not shown either.
                let event = Event {
                    sequence: EventSequence(listing.until),
                    kind: EventKind::ListingEnded,
                    person: known.person,
                    version: known.version,
                    log_index,
                    time: counters.last_time.max(Timestamp(change.time_ms)),
                };
                stage(changes, &Mutation::AppendEvent(event), None);
                stage(changes, &Mutation::PutCounters(counters), None);
            }
            put(changes, &listing_key(list, person), &listing);
        }
        for person in &change.allow {
            if let Some(mut listing) = self.listing(list, PersonId(*person))? {
                listing.refused = false;
                put(changes, &listing_key(list, *person), &listing);
            }
        }
        Ok(())
    }
}

/// Returns an ended listing after its own predecessors.
pub(super) fn into_earlier(mut last: StoredListing) -> Vec<StoredListing> {
    let mut all = std::mem::take(&mut last.earlier);
    all.push(last);
    all.split_off(all.len().saturating_sub(EARLIER_MAX))
}

pub(super) fn listing_key(list: &FeedName, person: u64) -> Vec<u8> {
    [key(CUSTOMER, list), person.to_be_bytes().into()].concat()
}
