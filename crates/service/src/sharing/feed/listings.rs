//! Lists of customers: what they hold, and when their listings expire.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use banyan_domain::engine::Feature;
use banyan_domain::sharing::EventLog as _;
use banyan_domain::sharing::directory::Details;
use banyan_domain::sharing::drafts::{DraftView as _, default_alias, record_of_alias};
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{
    CalendarDate, Command, Envelope, EventKind, PersonId, PersonVersion, RelationshipRole, Role,
    Text, Timestamp, VersionNumber, View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{
    CustomerChange, FeedName, FeedUpdate, StoredListing, feed_update::Change,
};
use banyan_wire::person::date_to_wire;
use banyan_wire::v1::{self, ErrorDetail};

use super::dispatcher::PROPOSE_TIMEOUT;
use super::update::open_at_leader;
use crate::cluster::jobs::{Job, Outcome, Placement};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors;
use crate::pipeline::purposes::{Grant, granted};
use crate::pipeline::validation::Faults;
use crate::sharing::consent::gate::{self, Gate};
use crate::sharing::directory::waiting::list_terms;
use crate::{CallContext, Service};

const PAGE: usize = 1_000;
const EXPIRY_PERIOD: Duration = Duration::from_secs(2);
/// How many events a new leader searches for merges that its predecessor may have left.
const LOOK_BACK: u64 = 100_000;

/// Refuses terms whose listings would never expire. Apply accepts them, because earlier releases
/// have stored such purposes; those can still be suspended as they are.
pub(crate) fn require_period(service: &Service, envelope: &Envelope) -> Result<(), ErrorDetail> {
    if let Command::DirectoryWithTerms(change, terms) = &envelope.command
        && terms.customers_only
        && terms.listing_days.is_none()
        && !matches!(&change.entry.details, Details::Purpose(purpose) if purpose.needs_consent())
        && !change.entry.suspended
        && Feature::ListingsEnd.is_on(service.read_local(|view| view.features())?)
    {
        let fault = reasons::LISTING_PERIOD.at("entry.terms.listing_days");
        return Err(ErrorDetail::invalid_fields(&[fault]));
    }
    Ok(())
}

pub(crate) fn list_of(context: &CallContext, purpose: &Grant) -> Option<FeedName> {
    purpose.terms.customers_only.then(|| FeedName {
        organisation: context.organisation().into(),
        id: purpose.id.as_str().into(),
    })
}

/// Returns the calling agency's list under a purpose.
pub(super) fn own_list(
    reading: &ReadSnapshot,
    context: &CallContext,
    purpose: &str,
) -> Result<(Grant, FeedName), ErrorDetail> {
    let purpose = granted(reading, context, purpose)?;
    let list = purpose.as_ref().and_then(|it| list_of(context, it));
    let text = "the purpose is not granted to the organisation, or has no list of customers";
    purpose
        .zip(list)
        .ok_or_else(|| ErrorDetail::new(Code::NotAuthorised, text))
}

/// Withholds a person who has ended the caller's listing under this purpose.
pub(crate) fn unless_refused(
    reading: &ReadSnapshot,
    context: &CallContext,
    purpose: &Grant,
    found: Option<PersonVersion>,
) -> Result<Option<PersonVersion>, ErrorDetail> {
    match list_of(context, purpose) {
        // The gate has already asked that of a purpose that needs consent.
        Some(list) if !purpose.needs_consent() => unless_withdrawn(reading, &list, found),
        _ => Ok(found),
    }
}

/// Withholds a person who has ended their place on a list.
pub(super) fn unless_withdrawn(
    reading: &ReadSnapshot,
    list: &FeedName,
    found: Option<PersonVersion>,
) -> Result<Option<PersonVersion>, ErrorDetail> {
    for record in found.iter().flat_map(PersonVersion::all_records) {
        let listing = reading.read(|view| view.listing(list, record))?;
        if listing.is_some_and(|listing| listing.refused) {
            return Ok(None);
        }
    }
    Ok(found)
}

/// Returns the versions of a person's records that have been current since the listing began. There
/// are none unless a listing is in force, or the citizen has ended it.
pub(super) fn versions_while_listed(
    view: &ReadView,
    list: &FeedName,
    person: &PersonVersion,
) -> Result<Vec<PersonVersion>, ViewFault> {
    let (mut starts, mut versions) = (Vec::new(), Vec::new());
    for record in person.all_records() {
        let listing = view.listing(list, record)?;
        starts.extend(
            listing
                .filter(|it| it.is_in_force() || it.refused)
                .map(|it| it.after),
        );
    }
    let Some(start) = starts.into_iter().min() else {
        return Ok(versions);
    };
    for record in person.all_records() {
        let mut next = view.version(record)?;
        while let Some(version) = next.take() {
            if view
                .event_of(&version)?
                .is_some_and(|it| it.sequence.get() > start)
            {
                next = view.version_at(record, VersionNumber(version.version.get() - 1))?;
            }
            if !version.is_closed() {
                versions.push(version);
            }
        }
    }
    Ok(versions)
}

/// Returns the records that are or were listed and those that they were ever merged into, or `None`
/// if the list has more than `max` records.
pub(super) fn followed_records(
    view: &ReadView,
    list: &FeedName,
    max: usize,
) -> Result<Option<BTreeSet<PersonId>>, ViewFault> {
    let listings = view.listings(list, PersonId(0), max + 1)?;
    if listings.len() > max {
        return Ok(None);
    }
    let mut followed = BTreeSet::new();
    for (record, _) in listings {
        let links = view.version(record)?.into_iter().flat_map(|it| it.links);
        let kept = links.filter(|it| it.tie == RelationshipRole::KeptRecord);
        followed.extend(kept.map(|it| it.person).chain([record]));
    }
    Ok(Some(followed))
}

/// The dates of a listing in force.
pub(super) struct Term {
    pub(super) listed: Timestamp,
    /// When it was last added.
    pub(super) renewed: Timestamp,
    pub(super) last_day: Option<CalendarDate>,
}

impl Term {
    pub(super) fn of(
        view: &ReadView,
        listing: &StoredListing,
        purpose: &Grant,
    ) -> Result<Self, ViewFault> {
        let listed = match listing.listed_ms {
            // A listing of release 0.3 has no time. It is no later than the next event.
            0 => match view.event_page(listing.after + 1, 1)?.pop() {
                Some(next) => next.time,
                None => view.applied()?.map_or(Timestamp(0), |it| it.time),
            },
            time => Timestamp(time),
        };
        let renewed = listed.max(Timestamp(listing.renewed_ms));
        let days = purpose.terms.listing_days;
        Ok(Self {
            listed,
            renewed,
            last_day: match listing.consent.as_ref().filter(|_| purpose.needs_consent()) {
                Some(stored) => gate::last_day(stored.consent(), purpose),
                None => days.map(|it| CalendarDate::in_viet_nam(renewed).days_later(it)),
            },
        })
    }

    pub(super) fn to_wire(&self) -> v1::Listing {
        v1::Listing {
            listed_ms: self.listed.get(),
            last_day: self.last_day.map(date_to_wire),
            consent: None,
        }
    }
}

pub(crate) async fn list_customers(
    service: &Service,
    context: &CallContext,
    request: &v1::ListCustomersRequest,
) -> Result<Logged<v1::ListCustomersResponse>, ErrorDetail> {
    let reading = open_at_leader(service, context).await?;
    let is_agency = context.actor().role == Role::Agency;
    let (purpose, list) = match request.organisation.as_str() {
        own if is_agency && ["", context.organisation()].contains(&own) => {
            own_list(&reading, context, &request.purpose)?
        }
        _ if is_agency => {
            let text = "an agency reads only its own lists";
            return Err(ErrorDetail::new(Code::NotAuthorised, text));
        }
        _ => any_list(service, &reading, request)?,
    };
    // The auditor's read would show the citizen a listing that is still hidden.
    let delay_ms = Some(purpose.delay_ms()).filter(|it| !is_agency && *it > 0);
    let (counters, today) = (
        reading.read(|view| view.counters())?,
        service.reading_day(&reading),
    );
    let from = match request.cursor.as_str() {
        "" => PersonId(0),
        cursor => record_of_alias(&counters, cursor).ok_or_else(|| {
            let rule = "must be the cursor of an earlier page";
            ErrorDetail::invalid_fields(&[Fault::new("cursor", rule)])
        })?,
    };
    let read = || {
        let (mut page, mut persons) = (v1::ListCustomersResponse::default(), Vec::new());
        reading.read(|view| {
            let records = view.customers(&list, from, PAGE + 1)?;
            page.cursor = records
                .get(PAGE)
                .map_or_else(String::new, |it| default_alias(&counters, *it));
            for record in records.into_iter().take(PAGE) {
                // The PIN of a void record may lead to a new one, which the list does not follow.
                let pin = view
                    .version(record)?
                    .filter(|it| !it.is_voided())
                    .and_then(|it| it.pin);
                if let Some(person) = pin.map_or(Ok(None), |pin| view.get_by_pin(&pin))?
                    && let Some(pin) = person.pin
                    && !view.is_withdrawn(&person)?
                    && !persons.contains(&person.person)
                {
                    let listing = view.listing(&list, record)?.unwrap_or_default();
                    let mut shown = Term::of(view, &listing, &purpose)?.to_wire();
                    if purpose.needs_consent() {
                        let gate = Gate {
                            view,
                            purpose: &purpose,
                            today,
                        };
                        let Some(live) = gate.live(&list, &person)? else {
                            continue;
                        };
                        shown.consent = Some(gate.show(&live)?);
                    }
                    page.pins.push(pin.as_str().to_owned());
                    page.listings.push(shown);
                    persons.push(person.person);
                }
            }
            Ok(())
        })?;
        Ok((page, persons))
    };
    let (page, persons) = service.read_apart(context, read).await?;
    let mut access = Access::new("ListCustomers", Text::new(&request.purpose).ok(), persons);
    access.delay_ms = delay_ms;
    service.disclose(context, reading, access, |_| page).await
}

/// Returns the list that an auditor or the centre names. Its grant may have ended.
fn any_list(
    service: &Service,
    reading: &ReadSnapshot,
    request: &v1::ListCustomersRequest,
) -> Result<(Grant, FeedName), ErrorDetail> {
    let mut faults = Faults::default();
    faults.take("organisation", entry_id(&request.organisation));
    faults.none(())?;
    let unknown =
        |field| ErrorDetail::invalid_fields(&[Fault::new(field, "is not in the directory")]);
    let kind = banyan_domain::sharing::directory::EntryKind::Organisation;
    if service
        .directory_title(kind, &request.organisation)
        .is_none()
    {
        return Err(unknown("organisation"));
    }
    let purpose = reading.read(|view| Grant::of(view, &request.purpose))?;
    let list = FeedName {
        organisation: request.organisation.clone(),
        id: request.purpose.clone(),
    };
    Ok((purpose.ok_or_else(|| unknown("purpose"))?, list))
}

/// For each list, the day and the period for which it has been checked.
type Checked = BTreeMap<String, (CalendarDate, Option<u16>)>;

pub(crate) fn expiry_job() -> Job {
    Job::new(
        "listing-expiry",
        Placement::Leader,
        EXPIRY_PERIOD,
        || (Checked::new(), None::<u64>),
        |state, run| {
            Box::pin(async move {
                let merges = follow_merges(run.service, &mut state.1).await;
                merges
                    .and(expire(run.service, &mut state.0).await)
                    .map_err(|it| it.message)
            })
        },
    )
}

/// Checks each list once a day. The day is the registry's, so a wrong clock ends nothing.
async fn expire(service: &Service, checked: &mut Checked) -> Result<Outcome, ErrorDetail> {
    let mut outcome = Outcome::Idle;
    let (lists, now) = service.read_local(|view| {
        let now = view.applied()?.map_or(Timestamp(0), |it| it.time);
        Ok((view.customer_lists()?, now))
    })?;
    for list in lists {
        let purpose = service.read_local(|view| Grant::of(view, &list.id))?;
        let Some(mut purpose) = purpose else {
            continue;
        };
        let mark = (CalendarDate::in_viet_nam(now), purpose.terms.listing_days);
        if checked.get(&list.to_string()) == Some(&mark) {
            continue;
        }
        purpose.terms =
            service.read_local(|view| list_terms(view, &list.organisation, &purpose))?;
        let mut from = purpose.terms.listing_days.and(Some(PersonId(0)));
        while let Some(first) = from {
            from = expire_page(service, (&list, &purpose), first, now).await?;
            outcome = Outcome::Done;
            tokio::task::yield_now().await;
        }
        checked.insert(list.to_string(), mark);
    }
    Ok(outcome)
}

/// Ends the expired listings of one page, and returns where to continue.
async fn expire_page(
    service: &Service,
    (list, purpose): (&FeedName, &Grant),
    from: PersonId,
    now: Timestamp,
) -> Result<Option<PersonId>, ErrorDetail> {
    let _turn = service.feed.changes.lock().await;
    let (today, mut expire) = (CalendarDate::in_viet_nam(now), Vec::new());
    let (next, revision) = service.read_local(|view| {
        let listings = view.listings(list, from, PAGE + 1)?;
        for (record, it) in listings.iter().take(PAGE).filter(|it| it.1.is_in_force()) {
            let has_expired = match it.consent.as_ref().filter(|_| purpose.needs_consent()) {
                Some(stored) => {
                    Gate {
                        view,
                        purpose,
                        today,
                    }
                    .state(stored)?
                        == v1::ConsentState::Expired
                }
                None => Term::of(view, it, purpose)?
                    .last_day
                    .is_some_and(|it| it < today),
            };
            expire.extend(has_expired.then_some(record.get()));
        }
        Ok((listings.get(PAGE).map(|it| it.0), view.feed_revision()?))
    })?;
    if expire.is_empty() {
        return Ok(next);
    }
    let change = CustomerChange {
        list: Some(list.clone()),
        time_ms: now.get(),
        expire,
        ..Default::default()
    };
    propose(service, revision, change).await?;
    // Another entry may have taken the revision, so the page is read again.
    Ok(Some(from))
}

/// Extends citizens' refusals to the records that were merged with theirs after the event `seen`.
async fn follow_merges(service: &Service, seen: &mut Option<u64>) -> Result<(), ErrorDetail> {
    let (lists, head) = service
        .read_local(|view| Ok((view.customer_lists()?, view.feed_head(None)?.unwrap_or(0))))?;
    let seen = seen.get_or_insert(head.saturating_sub(LOOK_BACK));
    if lists.is_empty() {
        *seen = head;
    }
    while *seen < head {
        let events = service.read_local(|view| view.event_page(*seen + 1, PAGE))?;
        for event in &events {
            if event.kind == EventKind::RecordsMerged {
                for list in &lists {
                    extend_refusal(service, list, event.person).await?;
                }
            }
        }
        *seen = events.last().map_or(head, |it| it.sequence.get());
        tokio::task::yield_now().await;
    }
    Ok(())
}

/// Ends the listings of all of a person's records, if the citizen has refused one of them.
async fn extend_refusal(
    service: &Service,
    list: &FeedName,
    person: PersonId,
) -> Result<(), ErrorDetail> {
    let _turn = service.feed.changes.lock().await;
    loop {
        let (mut is_refused, mut refuse) = (false, Vec::new());
        let revision = service.read_local(|view| {
            let kept = view.version(person)?;
            for record in kept.iter().flat_map(|it| it.all_records()) {
                if let Some(it) = view.listing(list, record)? {
                    is_refused |= it.refused;
                    refuse.extend(it.is_in_force().then_some(record.get()));
                }
            }
            view.feed_revision()
        })?;
        if !is_refused || refuse.is_empty() {
            return Ok(());
        }
        let change = CustomerChange {
            list: Some(list.clone()),
            time_ms: service.clock.now_ms(),
            refuse,
            ..Default::default()
        };
        propose(service, revision, change).await?;
    }
}

/// Proposes a change, which has no effect if another entry takes the revision first.
async fn propose(
    service: &Service,
    revision: u64,
    change: CustomerChange,
) -> Result<(), ErrorDetail> {
    let update = FeedUpdate {
        revision,
        change: Some(Change::Customers(change)),
        ..Default::default()
    };
    let proposed = service.consensus.update_feed(update, PROPOSE_TIMEOUT).await;
    proposed.map_err(|error| errors::propose_detail(&error))?;
    Ok(())
}
