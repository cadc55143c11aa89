//! Who has a person on a list of customers, and the citizen's say in it.

use std::cmp::Reverse;

use banyan_domain::engine::Feature;
use banyan_domain::sharing::directory::{Details, EntryKind};
use banyan_domain::{CalendarDate, PersonVersion, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::internal_v1::{CustomerChange, FeedName, feed_update::Change};
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::{self, ErrorDetail, FollowerAction};

use super::listings::Term;
use super::update::commit;
use crate::access::query::{not_found, parse_person};
use crate::cluster::upgrade::require_level;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::purposes::{Grant, current, grants};
use crate::pipeline::validation::{Faults, incomplete};
use crate::sharing::consent::gate::Gate;
use crate::sharing::consent::give::Subject;
use crate::sharing::directory::query::labels;
use crate::sharing::directory::waiting::list_terms;
use crate::{CallContext, Service};

const ENDED_MAX: usize = 200;

pub(crate) async fn list_followers(
    service: &Service,
    context: &CallContext,
    request: &v1::ListFollowersRequest,
) -> Result<Logged<v1::ListFollowersResponse>, ErrorDetail> {
    let (mut faults, citizen) = (Faults::default(), context.actor().citizen());
    let purpose = faults.purpose(&request.purpose).flatten();
    let asked = parse_person(&mut faults, &request.pin);
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let mut is_for_child = false;
    let person = match (citizen, asked) {
        (Some(_), _) => {
            let subject = Subject::of(&reading, context, &request.pin)?;
            is_for_child = subject.parent.is_some();
            Some(subject.person)
        }
        (None, Some(asked)) => reading.read(|view| view.get_by(&asked))?,
        (None, None) => return Err(incomplete("a pin is required")),
    };
    let access = Access::new(
        "ListFollowers",
        purpose,
        person.iter().map(|it| it.person).collect(),
    );
    let Some(person) = person else {
        service.disclose(context, reading, access, drop).await?;
        return Err(not_found());
    };
    let (now_ms, today) = (
        citizen.map(|_| service.clock.now_ms()),
        service.reading_day(&reading),
    );
    let read = || {
        reading.read(|view| {
            let mut found = Vec::new();
            for list in view.customer_lists()? {
                if let Some(it) = follower(view, &list, &person, now_ms)?
                    && !is_for_child
                    && is_in_use(view, &list, &it)?
                {
                    found.push(it);
                }
            }
            Ok((found, consents(service, view, &person, today)?))
        })
    };
    let (followers, consents) = service.read_apart(context, read).await?;
    let response = |as_of| v1::ListFollowersResponse {
        followers,
        consents,
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

/// A person's consents, newest first: all that have no recorded end, and the latest of the others.
fn consents(
    service: &Service,
    view: &ReadView,
    person: &PersonVersion,
    today: CalendarDate,
) -> Result<Vec<v1::Consent>, ViewFault> {
    let mut all = Vec::new();
    for record in person.all_records() {
        all.extend(view.consents(record)?);
    }
    all.sort_by_key(|stored| Reverse(stored.consent().given_ms));
    let (mut shown, mut ended) = (Vec::new(), 0);
    for stored in all {
        let has_ended = stored.consent().ended_ms != 0;
        ended += usize::from(has_ended);
        if (!has_ended || ended <= ENDED_MAX)
            && let Some(purpose) = Grant::of(view, &stored.consent().purpose)?
        {
            let consent = Gate {
                view,
                purpose: &purpose,
                today,
            }
            .show(&stored)?;
            let title = service.directory_title(EntryKind::Organisation, &consent.organisation);
            shown.push(v1::Consent {
                organisation_title: title.unwrap_or_default(),
                ..consent
            });
        }
    }
    Ok(shown)
}

/// Whether a list still decides whose events its organisation gets. A consent is shown by itself,
/// and its withdrawal matters here only if it keeps out a paper consent.
fn is_in_use(view: &ReadView, list: &FeedName, follower: &v1::Follower) -> Result<bool, ViewFault> {
    let granted = grants(view, &list.organisation)?;
    let purpose = Grant::of(view, &list.id)?;
    let Some(purpose) = purpose.filter(|it| granted.contains(&it.id)) else {
        return Ok(false);
    };
    if purpose.needs_consent() {
        return Ok(follower.listing.is_none() && purpose.terms.paper_consent);
    }
    Ok(purpose.terms.customers_only
        || list_terms(view, &list.organisation, &purpose)?.customers_only)
}

/// A list's hold on a person. With `now_ms`, it is left out until its purpose's delay has passed.
fn follower(
    view: &ReadView,
    list: &FeedName,
    person: &PersonVersion,
    now_ms: Option<i64>,
) -> Result<Option<v1::Follower>, ViewFault> {
    let mut listings = Vec::new();
    for record in person.all_records() {
        listings.extend(
            view.listing(list, record)?
                .filter(|it| it.is_in_force() || it.refused),
        );
    }
    let purpose = listings
        .first()
        .map_or(Ok(None), |_| Grant::of(view, &list.id))?;
    let Some(purpose) = purpose else {
        return Ok(None);
    };
    let mut terms = Vec::new();
    for listing in listings.iter().filter(|it| it.is_in_force()) {
        let term = Term::of(view, listing, &purpose)?;
        // A shorter delay applies at once, and a longer one to new listings.
        let stored = banyan_wire::cards::given(listing.visible_from_ms).unwrap_or(i64::MAX);
        let visible_from = stored.min(term.listed.get() + purpose.delay_ms());
        let is_visible = purpose.delay_ms() == 0 || now_ms.is_none_or(|it| visible_from <= it);
        terms.extend(is_visible.then_some(term));
    }
    let term = terms.into_iter().max_by_key(|it| it.last_day);
    if term.is_none() && !listings.iter().any(|it| it.refused) {
        return Ok(None);
    }
    let organisation = current(view, EntryKind::Organisation, &list.organisation)?;
    let kinds = purpose.feed.iter().flat_map(|it| &it.kinds);
    Ok(Some(v1::Follower {
        organisation: list.organisation.clone(),
        organisation_title: match organisation.map(|it| it.entry.details) {
            Some(Details::Organisation(it)) => it.title.as_str().into(),
            _ => String::new(),
        },
        purpose: list.id.clone(),
        purpose_title: purpose.title.as_str().into(),
        kinds: kinds.map(|it| it.label().into()).collect(),
        released: labels(&purpose.released)
            .into_iter()
            .map(String::from)
            .collect(),
        may_end: term.is_some(),
        listing: term.as_ref().map(Term::to_wire),
    }))
}

pub(crate) async fn change_follower(
    service: &Service,
    context: &CallContext,
    request: &v1::ChangeFollowerRequest,
) -> Result<v1::ChangeFollowerResponse, ErrorDetail> {
    let mut faults = Faults::default();
    faults.take("organisation", entry_id(&request.organisation));
    faults.take("purpose", entry_id(&request.purpose));
    let list = faults.none(FeedName {
        organisation: request.organisation.clone(),
        id: request.purpose.clone(),
    })?;
    let method = match request.action() {
        FollowerAction::Unspecified => return Err(incomplete("an action is required")),
        FollowerAction::End => "EndListing",
        FollowerAction::Allow => "AllowListing",
    };
    require_level(service, context, Feature::ListingsEnd.level()).await?;
    let plan = |reading: &ReadSnapshot| {
        let now_ms = service.clock.now_ms();
        let Subject { person, parent } = Subject::of(reading, context, &request.pin)?;
        // A parent acts only on consents, and learns nothing of the child's other listings.
        if parent.is_some()
            && !reading
                .read(|view| Grant::of(view, &list.id))?
                .is_some_and(|purpose| purpose.needs_consent())
        {
            return Ok(None);
        }
        let ends = request.action() == FollowerAction::End;
        let mut change = CustomerChange {
            list: Some(list.clone()),
            time_ms: now_ms,
            ..Default::default()
        };
        // A hidden listing gets the same answer as none.
        if let Some(seen) = reading.read(|view| follower(view, &list, &person, Some(now_ms)))? {
            for record in person.all_records() {
                match reading.read(|view| view.listing(&list, record))? {
                    Some(it) if ends && seen.may_end && it.is_in_force() => {
                        change.refuse.push(record.get());
                    }
                    Some(it) if !ends && it.refused => change.allow.push(record.get()),
                    _ => {}
                }
            }
        }
        let (own, pin) = (person.person.get(), pin_to_wire(person.pin.as_ref()));
        if !ends
            && !change.allow.contains(&own)
            && reading.read(|view| view.is_pin_withdrawn(&list, &pin))?
        {
            change.allow.push(own);
        }
        Ok((change.refuse.len() + change.allow.len() > 0).then_some(Change::Customers(change)))
    };
    let (_, changed) = commit(service, context, (method, &list.to_string()), &plan).await?;
    Ok(v1::ChangeFollowerResponse { changed })
}
