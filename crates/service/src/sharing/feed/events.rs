//! Reads of the feed: pages that are counted and logged for one purpose.

use std::sync::Arc;

use banyan_domain::sharing::EventLog as _;
use banyan_domain::units::edition_of;
use banyan_domain::{Text, ViewFault};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::StoredAccess;
use banyan_wire::v1::{ErrorDetail, ReadEventsRequest, ReadEventsResponse};

use super::cursor::{Cursor, Position};
use super::filter::{Filter, Scope};
use super::page::{Item, Page, Reader};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::erased::spawn_blocking;
use crate::pipeline::validation::Faults;
use crate::sharing::directory::query::labels;
use crate::sharing::directory::usage::Used;
use crate::{CallContext, Service};

const READ: &str = "ReadEvents";
pub(super) const DELIVER: &str = "DeliverEvents";
const PAGE_DEFAULT: usize = 100;
const PAGE_MAX: usize = 200;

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
    let edition = edition_of(reading.units()?);
    let from = reading.read(|view| from.require(view, edition))??;
    let (reading, mut page) =
        scan(service, reading, scope.clone(), (from, u64::MAX), limit).await?;
    let logged = page.admit(service, context, &reading, &scope, READ).await?;
    let (cursor, more) = with_reader(service, &reading, &scope, |it| {
        let has_later = !it.view.event_page(page.end.sequence + 1, 1)?.is_empty();
        Ok((
            it.cursor(page.end)?,
            has_later || it.is_behind_units(page.end)?,
        ))
    })?;
    Ok(logged.with(ReadEventsResponse {
        events: page.items.into_iter().map(|it| it.event).collect(),
        cursor,
        more,
        as_of: Some(service.close_reading(reading)?),
    }))
}

pub(super) fn with_reader<T>(
    service: &Service,
    reading: &ReadSnapshot,
    scope: &Scope,
    read: impl FnOnce(&Reader<'_>) -> Result<T, ViewFault>,
) -> Result<T, ErrorDetail> {
    let (cache, edition) = (&service.feed.cache, edition_of(reading.units()?));
    reading.read(|view| {
        read(&Reader {
            today: service.reading_day(reading),
            view,
            cache,
            scope,
            edition,
        })
    })
}

/// Finds up to `limit` events after a position and before a sequence, on a blocking thread.
pub(super) async fn scan(
    service: &Service,
    reading: ReadSnapshot,
    scope: Scope,
    (from, until): (Position, u64),
    limit: usize,
) -> Result<(ReadSnapshot, Page), ErrorDetail> {
    let permit = Arc::clone(&service.feed.scans).acquire_owned().await;
    let service = service.clone();
    let scan = move || {
        let _permit = permit;
        let page = with_reader(&service, &reading, &scope, |it| it.page(from, until, limit))?;
        Ok((reading, page))
    };
    let stopped = |_| ErrorDetail::new(Code::ShuttingDown, "the node is stopping");
    spawn_blocking(scan).await.map_err(stopped)?
}

impl Page {
    /// Shortens the page to what today's limit allows, and writes its access record.
    pub(super) async fn admit(
        &mut self,
        service: &Service,
        context: &CallContext,
        reading: &ReadSnapshot,
        scope: &Scope,
        method: &'static str,
    ) -> Result<Logged<()>, ErrorDetail> {
        if self.items.is_empty() {
            return Ok(Logged::NOTHING);
        }
        let key = (context.organisation(), scope.purpose.id.as_str());
        let wanted = Used {
            events: self.items.len() as u64,
            ..Used::default()
        };
        let count = service
            .charge(context, reading, &scope.purpose, wanted)
            .await?
            .events as usize;
        if let Some(withheld) = self.items.get(count) {
            self.end = withheld.before;
        }
        self.items.truncate(count);
        let mut persons = Vec::from_iter(self.items.iter().map(|it| it.person));
        persons.sort_unstable();
        persons.dedup();
        let mut access = Access::new(method, Text::new(key.1).ok(), persons)
            .naming(self.items.iter().flat_map(|it| it.relatives.clone()));
        access.asked = count as u32;
        let is_application = |it: &Item| it.event.application.is_some();
        access.released = vec!["pin"];
        let has_no_fields = |item: &Item| is_application(item) || !item.event.consent_id.is_empty();
        if !self.items.iter().all(has_no_fields) {
            access.released.extend(labels(&scope.purpose.released));
        }
        access.released.extend(
            self.items
                .iter()
                .any(is_application)
                .then_some("application"),
        );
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
