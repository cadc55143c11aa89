//! Pages of events, filtered, redacted, counted and logged for one purpose.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;

use banyan_domain::directory::SharedField;
use banyan_domain::drafts::DraftView as _;
use banyan_domain::policy::is_at_home;
use banyan_domain::{
    CalendarDate, Event, EventSequence, PersonId, PersonVersion, Text, UnitsOn, VersionNumber,
    View as _, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::person::pin_to_wire;
use banyan_wire::v1::{ErrorDetail, FeedEvent, ReadEventsRequest, ReadEventsResponse};

use super::cursor::{self, Cursor};
use super::customers::{followed_after, followed_records};
use super::filter::{Filter, Scope};
use crate::directory::query::{labels, relatives, release};
use crate::directory::usage::Used;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const READ: &str = "ReadEvents";
pub(super) const DELIVER: &str = "DeliverEvents";
const PAGE_DEFAULT: usize = 100;
const PAGE_MAX: usize = 200;
const CHUNK: usize = 64;
/// Bounds the work for a page. An event costs 1, and reading its record `RECORD_COST` more.
const COST_MAX: usize = 50_000;
const RECORD_COST: usize = 25;

pub(super) struct Page {
    pub(super) events: Vec<FeedEvent>,
    /// For each event, its source and the relatives whom it names.
    pub(super) sources: Vec<(Event, Vec<PersonId>)>,
    /// The sequence of the last event that was examined.
    pub(super) end: u64,
}

/// How many events an access record counts towards a daily limit.
pub(crate) fn events_in(record: &StoredAccess) -> u64 {
    match (record.method.as_str(), record.outcome.as_str()) {
        (READ | DELIVER, "") => record.asked.into(),
        _ => 0,
    }
}

pub(crate) async fn read_events(
    service: &Service,
    context: &CallContext,
    request: &ReadEventsRequest,
) -> Result<Logged<ReadEventsResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let filter = Filter::parse(&mut faults, &request.purpose, &request.kinds, &request.area);
    let limit = faults.limit("limit", request.limit, PAGE_DEFAULT, PAGE_MAX);
    let from = faults.take("cursor", Cursor::parse(&request.cursor));
    let from = faults.none(from)?.unwrap_or(Cursor::Now);
    let mut reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    if reading.read(|view| from.resolve(view))?.is_none() {
        // The cursor may come from a node that is ahead of this one.
        reading = service.open_latest(context).await?;
    }
    let scope = filter.authorise(&reading, context)?;
    let after = reading.read(|view| from.require(view))??;
    let range = after + 1..u64::MAX;
    let (reading, mut page) = scan(service, reading, scope.clone(), range, limit).await?;
    let logged = page.admit(service, context, &reading, &scope, READ).await?;
    Ok(logged.with(ReadEventsResponse {
        events: page.events,
        cursor: reading.read(|view| cursor::at(view, page.end))?,
        more: !reading
            .read(|view| view.events_from(EventSequence(page.end + 1), 1))?
            .is_empty(),
        as_of: Some(service.close_reading(reading)?),
    }))
}

/// Finds up to `limit` events in a range of sequences, on a blocking thread.
pub(super) async fn scan(
    service: &Service,
    reading: ReadSnapshot,
    scope: Scope,
    range: Range<u64>,
    limit: usize,
) -> Result<(ReadSnapshot, Page), ErrorDetail> {
    let permit = Arc::clone(&service.feed.scans).acquire_owned().await;
    let scan = move || {
        let (_permit, units) = (permit, reading.units()?);
        let page = reading.read(|view| Page::fill(view, units, &scope, &range, limit))?;
        Ok((reading, page))
    };
    let stopped = |_| ErrorDetail::new(Code::ShuttingDown, "the node is stopping");
    tokio::task::spawn_blocking(scan).await.map_err(stopped)?
}

impl Page {
    fn fill(
        view: &ReadView,
        units: UnitsOn<'_>,
        scope: &Scope,
        range: &Range<u64>,
        limit: usize,
    ) -> Result<Self, ViewFault> {
        let mut page = Self {
            events: Vec::new(),
            sources: Vec::new(),
            end: range.start - 1,
        };
        // A list that is shorter than the backlog is cheaper to resolve than the events are.
        let end = range.end.min(view.counters()?.next_event);
        let backlog = end
            .saturating_sub(range.start)
            .min((COST_MAX / RECORD_COST) as u64);
        let followed = match &scope.customers {
            Some(list) => followed_records(view, list, backlog as usize)?,
            None => None,
        };
        let mut cost = 0;
        while cost < COST_MAX {
            let mut chunk = view.events_from(EventSequence(page.end + 1), CHUNK)?;
            chunk.retain(|event| event.sequence.get() < range.end);
            for event in &chunk {
                page.end = event.sequence.get();
                if scope.grant.kinds.contains(&event.kind)
                    && followed
                        .as_ref()
                        .is_none_or(|it| it.contains(&event.person))
                {
                    cost += RECORD_COST;
                    if let Some((shown, relatives)) = show(view, units, scope, event)? {
                        page.events.push(shown);
                        page.sources.push((*event, relatives));
                    }
                }
                if page.events.len() == limit {
                    return Ok(page);
                }
            }
            cost += if chunk.len() == CHUNK {
                CHUNK
            } else {
                COST_MAX
            };
        }
        Ok(page)
    }

    /// Shortens the page to what today's limit allows, and writes its access record.
    pub(super) async fn admit(
        &mut self,
        service: &Service,
        context: &CallContext,
        reading: &ReadSnapshot,
        scope: &Scope,
        method: &'static str,
    ) -> Result<Logged<()>, ErrorDetail> {
        if self.events.is_empty() {
            return Ok(Logged::NOTHING);
        }
        let key = (context.organisation(), scope.purpose.id.as_str());
        let wanted = Used {
            events: self.events.len() as u64,
            ..Used::default()
        };
        let count = service
            .charge(context, reading, &scope.purpose, wanted)
            .await?
            .events as usize;
        if let Some(withheld) = self.events.get(count) {
            self.end = withheld.sequence - 1;
        }
        self.events.truncate(count);
        self.sources.truncate(count);
        let mut persons = Vec::from_iter(self.sources.iter().map(|it| it.0.person));
        persons.sort_unstable();
        persons.dedup();
        let mut access = Access::new(method, Text::new(key.1).ok(), persons)
            .naming(self.sources.iter().flat_map(|it| it.1.clone()));
        access.asked = count as u32;
        access.released = [vec!["pin"], labels(&scope.purpose.released)].concat();
        let logged = service
            .record_access(context, access, reading.as_of())
            .await;
        logged.inspect_err(|_| {
            service
                .usage
                .refund_events(key, count as u64, service.clock.now_ms())
        })
    }
}

/// The event as the scope shows it now, and the relatives whom it names. The home before the event counts too, so that an area learns
/// who has left it.
pub(super) fn show(
    view: &ReadView,
    units: UnitsOn<'_>,
    scope: &Scope,
    event: &Event,
) -> Result<Option<(FeedEvent, Vec<PersonId>)>, ViewFault> {
    let missing =
        || ViewFault::Unreadable(format!("event {} has no version", event.sequence.get()));
    let newest = || view.version(event.person)?.ok_or_else(missing);
    let mut current = None;
    // Most events are not about a customer, so this comes before any other read.
    if let Some(list) = &scope.customers
        && followed_after(view, list, current.insert(newest()?))?
            .is_none_or(|it| it >= event.sequence.get())
    {
        return Ok(None);
    }
    let after = view
        .version_at(event.person, event.version)?
        .ok_or_else(missing)?;
    let before = match event.version.get() {
        0 | 1 => None,
        later => view.version_at(event.person, VersionNumber(later - 1))?,
    };
    let day = CalendarDate::in_viet_nam(event.time);
    let is_inside = |it: &PersonVersion| {
        [scope.grant.area, scope.narrowed_to]
            .into_iter()
            .flatten()
            .all(|area| is_at_home(units, &it.data, area, day))
    };
    if after.pin.is_none() || !(is_inside(&after) || before.as_ref().is_some_and(is_inside)) {
        return Ok(None);
    }
    let current = current.map_or_else(newest, Ok)?;
    // Of a void record, only the voiding remains: subscribers may hold its earlier events.
    let voids = after.is_voided() && !before.as_ref().is_some_and(PersonVersion::is_voided);
    if view.is_withdrawn(&current)? && (!voids || view.is_hidden(event.person)?) {
        return Ok(None);
    }
    let kept = after
        .merged_into()
        .map_or(Ok(None), |kept| view.version(kept))?;
    let status_only = BTreeSet::from([SharedField::LifeStatus]);
    let fields = if after.is_voided() {
        &status_only
    } else {
        &scope.purpose.released
    };
    // No event follows on the first day of a stay.
    let facts = banyan_domain::internal::read(view, &after, day)?.with_later_stay();
    let released = release(&facts, fields);
    let shown = FeedEvent {
        cursor: cursor::after(Some(event)),
        sequence: event.sequence.get(),
        kind: event.kind.label().into(),
        time_ms: event.time.get(),
        pin: pin_to_wire(after.pin.as_ref()),
        version: event.version.get(),
        data: released.data,
        under_review: released.under_review,
        life_status: released.life_status,
        previous_pin: pin_to_wire(
            before
                .and_then(|it| it.pin)
                .filter(|pin| after.pin != Some(*pin))
                .as_ref(),
        ),
        merged_into: pin_to_wire(kept.and_then(|it| it.pin).as_ref()),
    };
    Ok(Some((shown, relatives(&facts, fields))))
}
