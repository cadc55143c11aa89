//! Finds the listings and consents that a discarded history has ended.

use std::collections::BTreeSet;

use banyan_domain::engine::Feature;
use banyan_domain::{PersonId, VersionNumber, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::record::feed::{
    CustomerChange, EndTime, FeedName, ListingEnd, StoredListing, StoredWithdrawnPin,
};
use banyan_wire::v1::{ConsentMethod, ConsentState};

use crate::succession::parting::Parting;

type Read<T> = Result<T, ViewFault>;

/// For each list, the change that repeats the ends that only `later` has.
pub(super) fn former(
    own: &ReadView,
    later: &ReadView,
    parting: &Parting,
) -> Read<Vec<CustomerChange>> {
    let mut lists = own.customer_lists()?;
    lists.extend(later.customer_lists()?);
    let withdrawals = unshared_withdrawals(own, later)?;
    lists.extend(withdrawals.iter().filter_map(|row| row.list.clone()));
    lists.sort_by_key(FeedName::to_string);
    lists.dedup();
    let mut changes = Vec::new();
    for list in lists {
        let mut records = BTreeSet::from_iter(own.customers(&list, PersonId(0), usize::MAX)?);
        let theirs = later.listings(&list, PersonId(0), usize::MAX)?;
        records.extend(theirs.into_iter().map(|(record, _)| record));
        let comparison = Comparison {
            own,
            later,
            parting,
            list: &list,
        };
        let mut change = CustomerChange::default();
        let of_list = withdrawals
            .iter()
            .filter(|row| row.list.as_ref() == Some(&list));
        change
            .withdrawn_pins
            .extend(of_list.map(|row| row.pin.clone()));
        for record in records {
            match comparison.end_of(record)? {
                Some(ListingEnd::Citizen) => change.refuse.push(record.get()),
                Some(ListingEnd::Expiry) => change.expire.push(record.get()),
                Some(_) => change.remove.push(record.get()),
                None => continue,
            }
            change.end_times.extend(comparison.end_time(record)?);
        }
        if change != CustomerChange::default() {
            change.list = Some(list);
            changes.push(change);
        }
    }
    Ok(changes)
}

/// The PINs under which only `later` has a withdrawal. Their records may be discarded.
fn unshared_withdrawals(own: &ReadView, later: &ReadView) -> Read<Vec<StoredWithdrawnPin>> {
    if !Feature::Consent.is_on(own.features()?) {
        return Ok(Vec::new());
    }
    let name =
        |row: &StoredWithdrawnPin| (row.list.as_ref().map(FeedName::to_string), row.pin.clone());
    let known = BTreeSet::from_iter(own.withdrawn_pins()?.iter().map(name));
    let mut rows = later.withdrawn_pins()?;
    rows.retain(|row| !known.contains(&name(row)));
    Ok(rows)
}

/// One list in both histories.
struct Comparison<'a> {
    own: &'a ReadView,
    later: &'a ReadView,
    parting: &'a Parting,
    list: &'a FeedName,
}

impl Comparison<'_> {
    /// How the kept listing of a record must end. A citizen's refusal also counts without one.
    fn end_of(&self, record: PersonId) -> Read<Option<ListingEnd>> {
        let (own, later, parting) = (self.own, self.later, self.parting);
        let (ours, theirs) = (
            own.listing(self.list, record)?,
            later.listing(self.list, record)?,
        );
        if ours == theirs {
            return Ok(None);
        }
        // A consent that only the kept history has overrides earlier ends, unless it is on paper.
        let mut unshared = None;
        if let Some(stored) = ours.as_ref().and_then(|listing| listing.consent.as_ref())
            && later.consent(record, &stored.consent().id)?.is_none()
        {
            unshared = Some(stored.consent());
        }
        let signed_in = unshared.filter(|consent| consent.method() != ConsentMethod::Paper);
        let since_ms = signed_in.map_or(0, |consent| consent.given_ms);
        let ends = self.ends_of_consents(record, since_ms)?;

        let is_after_parting = |sequence| parting.own_goes_on && sequence >= parting.event;
        let has_refused = theirs.as_ref().is_some_and(|listing| {
            listing.refused
                && (listing.until == 0 || listing.until >= parting.event)
                && listing.ended_ms >= since_ms
        });
        let is_lifted = ours
            .as_ref()
            .is_some_and(|listing| is_after_parting(listing.until));
        let is_withdrawn = ends.contains(&ConsentState::Withdrawn);
        let can_end = Feature::ListingsEnd.is_on(own.features()?);
        let first = |view: &ReadView| view.version_at(record, VersionNumber(1));
        if can_end
            && (is_withdrawn || has_refused && !is_lifted)
            && !ours.as_ref().is_some_and(|listing| listing.refused)
            && first(own)? == first(later)?
        {
            return Ok(Some(ListingEnd::Citizen));
        }
        let Some(ours) = ours.as_ref().filter(|listing| listing.is_in_force()) else {
            return Ok(None);
        };
        let is_new = unshared.is_some() || is_after_parting(ours.after);
        if ends.is_empty() && (is_new || theirs.as_ref().is_some_and(StoredListing::is_in_force)) {
            return Ok(None);
        }
        // The agency undoes the discarded events, so it must be told of such an end again.
        let was_told = ends.contains(&ConsentState::Expired)
            || theirs.is_some_and(|listing| listing.until > 0);
        Ok(Some(match can_end && was_told {
            true => ListingEnd::Expiry,
            false => ListingEnd::Removal,
        }))
    }

    /// When the later history last ended a consent of the record. The access log has the reads until
    /// then, which an earlier time would make look unlawful.
    fn end_time(&self, record: PersonId) -> Read<Option<EndTime>> {
        let listing = self.own.listing(self.list, record)?;
        let Some(kept) = listing.and_then(|listing| listing.consent) else {
            return Ok(None);
        };
        let consents = self.later.consents(record)?;
        let of_list = consents.iter().filter(|stored| stored.list() == *self.list);
        let last = of_list.map(|stored| stored.consent().ended_ms).max();
        let last = last.filter(|time_ms| *time_ms > kept.consent().given_ms);
        Ok(last.map(|time_ms| EndTime {
            person: record.get(),
            time_ms,
        }))
    }

    /// The ends that only the later evidence records. A listing does not show them, because the
    /// citizen may have consented again since.
    fn ends_of_consents(&self, record: PersonId, since_ms: i64) -> Read<Vec<ConsentState>> {
        let mut ends = Vec::new();
        for stored in self.later.consents(record)? {
            let (consent, state) = (stored.consent(), stored.consent().state());
            if !matches!(state, ConsentState::Live | ConsentState::Replaced)
                && consent.ended_ms >= since_ms
                && stored.list() == *self.list
            {
                let known = self.own.consent(record, &consent.id)?;
                ends.extend(
                    known
                        .is_none_or(|known| known.consent().state() != state)
                        .then_some(state),
                );
            }
        }
        Ok(ends)
    }
}

/// The lists in which only `later` has added or renewed a customer.
pub(super) fn incomplete_lists(own: &ReadView, later: &ReadView) -> Read<Vec<String>> {
    let changed = |it: &StoredListing| it.listed_ms.max(it.renewed_ms).max(it.ended_ms);
    let mut names = Vec::new();
    for list in later.customer_lists()? {
        for (person, theirs) in later.listings(&list, PersonId(0), usize::MAX)? {
            let ours = own.listing(&list, person)?;
            if theirs.is_in_force() && ours.is_none_or(|it| changed(&it) < changed(&theirs)) {
                names.push(list.to_string());
                break;
            }
        }
    }
    Ok(names)
}
