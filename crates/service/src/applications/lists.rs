//! Lists a citizen's or an office's applications, and returns one.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use banyan_domain::applications::{
    ApplicationId, ApplicationList, ApplicationView as _, KEPT_DAYS, LISTED_MAX, speaks_for,
};
use banyan_domain::law::policy::Denial;
use banyan_domain::registers::WorkQueue;
use banyan_domain::sharing::directory::DirectoryKey;
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::units::Area;
use banyan_domain::values::{FaultReason, reasons};
use banyan_domain::{CalendarDate, PersonId, PersonVersion};
use banyan_storage::WorkRange;
use banyan_wire::v1::{self, ErrorDetail, ListApplicationsResponse as Page};

use super::shown::Viewer;
use super::steps::is_own_affair;
use super::{Caller, holder, parse_id};
use crate::pipeline::access_log::Logged;
use crate::pipeline::redaction::denied;
use crate::pipeline::validation::Faults;
use crate::sharing::directory::corrections;
use crate::statistics::unit_in_force;
use crate::{CallContext, Service};

const PAGE_MAX: usize = 100;
const COUNTED_MAX: usize = 10_000;

/// A row of an office's list.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Item {
    Application(ApplicationId),
    Correction { record: PersonId, number: u32 },
}

/// A row with the day that orders it. Its text form is the cursor.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    day: CalendarDate,
    item: Item,
}

impl Position {
    fn text(self) -> String {
        match self.item {
            Item::Application(id) => format!("{}.{id}", self.day),
            Item::Correction { record, number } => {
                format!("{}.{}.{number}", self.day, record.get())
            }
        }
    }

    fn parse(text: &str) -> Option<Self> {
        let (day, item) = text.split_once('.')?;
        let item = match item.split_once('.') {
            None => Item::Application(ApplicationId::parse(item).ok()?),
            Some((record, number)) => Item::Correction {
                record: PersonId(record.parse().ok()?),
                number: number.parse().ok()?,
            },
        };
        Some(Self {
            day: CalendarDate::parse(day).ok()?,
            item,
        })
    }
}

pub(crate) async fn get_application(
    service: &Service,
    context: &CallContext,
    request: &v1::GetApplicationRequest,
) -> Result<Logged<v1::GetApplicationResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let (purpose, id) = (faults.none(purpose)?, parse_id(&request.id)?);
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let caller = Caller::of(&reading, context, &request.pin, &request.purpose)?;
    let mut viewer = Viewer::new(service, context, &reading, caller);
    let (_, mut shown) = viewer.get(id)?;
    if matches!(viewer.caller, Caller::Office) && is_own_affair(service, context, &reading, &shown)?
    {
        shown.actions.clear();
    }
    let access = viewer.access("GetApplication", purpose);
    let response = |as_of| v1::GetApplicationResponse {
        application: Some(shown),
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

pub(crate) async fn list_applications(
    service: &Service,
    context: &CallContext,
    request: &v1::ListApplicationsRequest,
) -> Result<Logged<Page>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose).flatten();
    let purpose = faults.none(purpose)?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let caller = Caller::of(&reading, context, &request.pin, &request.purpose)?;
    let mut viewer = Viewer::new(service, context, &reading, caller);
    let is_office = matches!(viewer.caller, Caller::Office);
    let is_queue = is_office && request.pin.is_empty();
    let list = || {
        if is_queue {
            return of_office(&mut viewer, request);
        }
        let person = match is_office {
            true => holder(&reading, &request.pin)?,
            false => Some(viewer.caller.citizen()?.clone()),
        };
        person.map_or(Ok(Page::default()), |person| {
            of_person(&mut viewer, &person)
        })
    };
    let page = service.read_apart(context, list).await?;
    let access = viewer.access("ListApplications", purpose);
    if request.count_only && is_queue {
        let as_of = Some(service.close_reading(reading)?);
        return Ok(Logged::NOTHING.with(Page { as_of, ..page }));
    }
    service
        .disclose(context, reading, access, |as_of| Page { as_of, ..page })
        .await
}

fn of_person(viewer: &mut Viewer<'_>, person: &PersonVersion) -> Result<Page, ErrorDetail> {
    let (reading, mut applications) = (viewer.reading, Vec::new());
    for application in reading.read(|view| view.filed_by(person))? {
        applications.extend(viewer.show(&application)?);
    }
    if !matches!(viewer.caller, Caller::Office) {
        applications.extend(requests_for_agreement(viewer, person)?);
        for request in corrections::of_person(reading, person, LISTED_MAX)? {
            applications.push(viewer.correction(person, &request)?);
        }
    }
    applications.reverse();
    applications.sort_by_key(|application| Reverse(application.filed_ms));
    Ok(Page {
        total: applications.len() as u64,
        applications,
        ..Default::default()
    })
}

/// The pending applications that a citizen can answer, for themselves or for a child.
fn requests_for_agreement(
    viewer: &mut Viewer<'_>,
    citizen: &PersonVersion,
) -> Result<Vec<v1::Application>, ErrorDetail> {
    let (reading, today) = (viewer.reading, viewer.today);
    let ids = reading.read(|view| {
        let mut ids = BTreeSet::new();
        let kin = citizen.links.iter().map(|link| link.person);
        for record in citizen.all_records().chain(kin) {
            let asked = view.application_ids(&DirectoryKey::AskedOf(record))?;
            if !asked.is_empty() && speaks_for(view, citizen, record, today)? {
                ids.extend(asked);
            }
        }
        Ok(ids)
    })?;
    let mut requests = Vec::new();
    for id in ids {
        let application = reading.read(|view| view.application(id))?;
        if let Some(pending) = application.filter(|application| application.state.is_pending()) {
            requests.extend(
                viewer
                    .show(&pending)?
                    .filter(|shown| !shown.is_applicant && !shown.actions.is_empty()),
            );
        }
    }
    Ok(requests)
}

fn of_office(
    viewer: &mut Viewer<'_>,
    request: &v1::ListApplicationsRequest,
) -> Result<Page, ErrorDetail> {
    let (reading, actor) = (viewer.reading, viewer.context.actor());
    let (units, mut faults) = (reading.units()?, Faults::default());
    let limit = faults.limit("limit", request.limit, PAGE_MAX, PAGE_MAX);
    let unit = faults
        .take("unit", unit_in_force(units, &request.unit))
        .flatten();
    let invalid = || FaultReason::from("must be the cursor of the previous page");
    let from =
        (!request.cursor.is_empty()).then(|| Position::parse(&request.cursor).ok_or_else(invalid));
    let from = faults.take("cursor", from.transpose()).flatten();
    let list = v1::ApplicationList::try_from(request.list);
    let list = faults.take(
        "list",
        list.map_err(|_| reasons::ONE_OF.with(&[&"QUEUE, WAITING, CLOSED, OVERDUE"])),
    );
    let list = faults.none(list.unwrap_or_default())?;
    if unit
        .zip(actor.role.area())
        .is_some_and(|(unit, own)| !units.is_within(unit, own))
    {
        return Err(denied(actor, Denial::OutsideArea));
    }
    let found = positions(
        viewer,
        &Area::new(units, unit.or(actor.role.area())),
        list,
        from,
    )?;
    let mut page = Page {
        total: found.len() as u64,
        ..Default::default()
    };
    if request.count_only {
        return Ok(page);
    }
    page.cursor = found
        .iter()
        .nth(limit)
        .map(|next| next.text())
        .unwrap_or_default();
    for position in found.iter().take(limit) {
        match position.item {
            Item::Application(id) => page.applications.push(viewer.get(id)?.1),
            Item::Correction { record, number } => {
                let person = viewer.person(record)?;
                let open = corrections::answerable(reading, &person)?;
                for (_, request) in open.iter().filter(|(_, request)| request.number == number) {
                    page.applications.push(viewer.correction(&person, request)?);
                }
            }
        }
    }
    Ok(page)
}

/// The first rows of a list from a position on.
fn positions(
    viewer: &mut Viewer<'_>,
    area: &Area<'_>,
    list: v1::ApplicationList,
    from: Option<Position>,
) -> Result<BTreeSet<Position>, ErrorDetail> {
    let (reading, today) = (viewer.reading, viewer.today);
    let (stored, oldest) = match list {
        v1::ApplicationList::Waiting => (ApplicationList::Waiting, None),
        v1::ApplicationList::Closed => {
            let day = (0..KEPT_DAYS).fold(today, |day, _| day.previous());
            let item = Item::Application(ApplicationId::from_bytes([0; 10]));
            (ApplicationList::Closed, Some(Position { day, item }))
        }
        _ => (ApplicationList::Queue, None),
    };
    let (from, mut found) = (from.max(oldest), BTreeSet::new());
    // Returns false if no later row can be among the first.
    let mut add = |position: Position| {
        if list == v1::ApplicationList::Overdue && position.day >= today {
            return false;
        }
        found.extend((Some(position) >= from).then_some(position));
        found.len() <= COUNTED_MAX || found.pop_last() != Some(position)
    };
    let start = from.map(|from| match from.item {
        Item::Application(id) => (from.day, id),
        Item::Correction { .. } => (from.day, ApplicationId::from_bytes([u8::MAX; 10])),
    });
    let requesters = reading.read(|view| {
        view.visit_applications_in(area, stored, start, |day, id| {
            add(Position {
                day,
                item: Item::Application(id),
            })
        })?;
        if stored != ApplicationList::Queue || !view.has_work_index()? {
            return Ok(Vec::new());
        }
        let found =
            WorkRange::of(WorkQueue::Corrections).first(view, area, (None, 0), COUNTED_MAX)?;
        Ok(Vec::from_iter(
            found.iter().map(|(_, record, ..)| PersonId(*record)),
        ))
    })?;
    for record in requesters {
        let person = viewer.person(record)?;
        if corrections::may_see(reading, viewer.context.actor(), &person)?
            && !reading.read(|view| view.is_withdrawn(&person))?
        {
            for (_, request) in corrections::answerable(reading, &person)? {
                let item = Item::Correction {
                    record: person.person,
                    number: request.number,
                };
                add(Position {
                    day: viewer.correction_due(&request)?,
                    item,
                });
            }
        }
    }
    Ok(found)
}
