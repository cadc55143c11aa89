//! An office's work queues. Only the persons on the returned page are disclosed and logged.

mod cursor;
mod index;
mod query;
mod recent;
mod sources;

use banyan_domain::cards::fingerprint_duplicate;
use banyan_domain::law::policy::Action;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::{PersonId, View as _};
use banyan_wire::v1::{self, ErrorDetail, WorkQueue};
use tokio::time::Instant;

use crate::cards::viewer::{Viewer, may_see_candidate};
use crate::outbox::read::Tasks;
use crate::person::reading::for_office;
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::redaction::{ResponseBudget, judge};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};
use cursor::Cursor;
use query::Query;
use sources::{CHUNK, Entry, Source};

/// The entries examined for a page. A count that the work index cannot give examines fewer: the
/// second bound for the listed queue, and the third for any other.
const PAGE_ENTRIES_MAX: usize = 100_000;
const TOTAL_ENTRIES_MAX: usize = 10_000;
const COUNT_ENTRIES_MAX: usize = 2_000;

pub(crate) async fn list_work(
    service: &Service,
    context: &CallContext,
    request: &v1::ListWorkRequest,
) -> Result<Logged<v1::ListWorkResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let query = Query::parse(request, &mut faults);
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let viewer = Viewer::new(service, context, reading);
    query.authorise(&viewer)?;
    let deadline = Instant::now() + context.remaining() / 2;
    let tasks = Tasks {
        unit: query.unit,
        search: query.search.clone(),
        after: query.after.map_or(0, |it| it.id),
        limit: query.limit,
    };
    let walk = Walk {
        viewer,
        query,
        deadline,
    };
    let read = move || {
        let (mut page, others) = walk.page()?;
        page.counts = walk.counts()?;
        Ok((page, others, walk.viewer.reading))
    };
    let (mut page, others, reading) = service.read_apart(context, read).await?;
    if let Some(count) = page
        .counts
        .iter_mut()
        .find(|it| it.queue() == WorkQueue::Outbox)
    {
        count.items = tasks.count(service, context)?;
    }
    if request.queue() == WorkQueue::Outbox {
        let (logged, items, next) = tasks.list(service, context, purpose).await?;
        page.items.extend(items.into_iter().map(|it| v1::WorkItem {
            queued: Some(it),
            ..Default::default()
        }));
        if next != 0 {
            page.cursor = Cursor::at(next).text();
        }
        page.as_of = Some(service.close_reading(reading)?);
        return Ok(logged.with(page));
    }
    if request.queue() == WorkQueue::Unspecified {
        let as_of = Some(service.close_reading(reading)?);
        return Ok(Logged::NOTHING.with(v1::ListWorkResponse { as_of, ..page }));
    }
    let mut shown: Vec<_> = page.items.iter().flat_map(|it| &it.person).collect();
    shown.sort_by_key(|it| it.person_id);
    shown.dedup_by_key(|it| it.person_id);
    let persons = shown.iter().map(|it| PersonId(it.person_id)).collect();
    let access = Access::new("ListWork", purpose, persons)
        .showing(shown)
        .naming(others);
    let response = |as_of| v1::ListWorkResponse { as_of, ..page };
    service.disclose(context, reading, access, response).await
}

struct Walk {
    viewer: Viewer,
    query: Query,
    deadline: Instant,
}

impl Walk {
    /// Offers entries to `take` until it declines one or the budget is spent, and returns where to
    /// resume. `None` is the end of the queue. `expected` entries are read first.
    fn run(
        &self,
        queue: WorkQueue,
        mut after: Option<Cursor>,
        expected: usize,
        budget: usize,
        mut take: impl FnMut(Entry) -> Result<bool, ErrorDetail>,
    ) -> Result<Option<Cursor>, ErrorDetail> {
        let mut source = Source::new(self, queue, expected.min(CHUNK))?;
        let mut examined = 0;
        loop {
            let chunk = source.after(after)?;
            if chunk.is_empty() {
                return Ok(None);
            }
            if examined >= budget || examined > 0 && Instant::now() > self.deadline {
                return Ok(after);
            }
            examined += chunk.len();
            source.size = CHUNK;
            for (cursor, entry) in chunk {
                if let Some(entry) = entry
                    && (crate::mistakes::amendments::awaits_reinstatement(&entry.person)
                        || queue == WorkQueue::Recent && entry.person.is_voided()
                        || !self
                            .viewer
                            .reading
                            .read(|view| view.is_withdrawn(&entry.person))?)
                    && !take(*entry)?
                {
                    return Ok(after);
                }
                after = Some(cursor);
            }
        }
    }

    fn counts(&self) -> Result<Vec<v1::WorkCount>, ErrorDetail> {
        let indexed = self.indexed_counts()?;
        let count = |&queue: &WorkQueue| match indexed.get(&queue) {
            Some(&items) => Ok(v1::WorkCount {
                queue: queue.into(),
                items,
                at_least: false,
            }),
            None => self.count_entries(queue),
        };
        self.query.counted.iter().map(count).collect()
    }

    fn count_entries(&self, queue: WorkQueue) -> Result<v1::WorkCount, ErrorDetail> {
        let budget = if queue == self.query.listed {
            TOTAL_ENTRIES_MAX
        } else {
            COUNT_ENTRIES_MAX
        };
        let mut items = 0;
        let rest = self.run(queue, None, CHUNK, budget, |_| {
            items += 1;
            Ok(true)
        })?;
        Ok(v1::WorkCount {
            queue: queue.into(),
            items,
            at_least: rest.is_some(),
        })
    }

    /// Returns the page, and the other records that its tasks name.
    fn page(&self) -> Result<(v1::ListWorkResponse, Vec<PersonId>), ErrorDetail> {
        let Self { viewer, query, .. } = self;
        let (units, day) = (viewer.reading.units()?, viewer.reading.day());
        let (mut items, mut room) = (Vec::new(), ResponseBudget::default());
        let mut others = Vec::new();
        // One more entry shows whether another page follows.
        let (queue, expected) = (query.listed, query.limit + 1);
        let rest = self.run(queue, query.after, expected, PAGE_ENTRIES_MAX, |entry| {
            if !query.matches(&entry) {
                return Ok(true);
            }
            let fields = judge(units, &viewer.actor, Action::ReadPerson, &entry.person, day)?;
            let card = entry.card.map(|it| viewer.show(&it)).transpose()?;
            let mut item = v1::WorkItem {
                person: Some(
                    viewer
                        .reading
                        .read(|view| for_office(view, &entry.person, fields, viewer.today))?,
                ),
                card: card.map(|card| v1::Card {
                    capture: None,
                    ..card
                }),
                ..entry.details
            };
            let mut other = None;
            if let Some(task) = &mut item.task
                && task.kind() == v1::TaskKind::FingerprintDuplicate
                && may_see_candidate(&viewer.actor)
            {
                other = viewer.reading.read(|view| {
                    fingerprint_duplicate(view, &entry.person)?
                        .map_or(Ok(None), |it| view.version(it))
                })?;
                task.other = other
                    .as_ref()
                    .map(|it| it.whose().text())
                    .unwrap_or_default();
            }
            let fits = items.len() < query.limit && room.takes(&item);
            others.extend(other.filter(|_| fits).map(|it| it.person));
            items.extend(fits.then_some(item));
            Ok(fits)
        })?;
        let page = v1::ListWorkResponse {
            items,
            cursor: rest.map(Cursor::text).unwrap_or_default(),
            ..Default::default()
        };
        Ok((page, others))
    }
}
