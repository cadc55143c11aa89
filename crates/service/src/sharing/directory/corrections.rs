//! Lists correction requests: a person's own, or an office's open tasks.

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::{Action, Denial, Fields};
use banyan_domain::registers::{WorkQueue, kept_record};
use banyan_domain::sharing::directory::{Correction, DirectoryView as _};
use banyan_domain::sharing::drafts::DraftView as _;
use banyan_domain::units::Area;
use banyan_domain::{Actor, PersonId, PersonVersion, Pin, View as _};
use banyan_storage::WorkRange;
use banyan_wire::cards::given;
use banyan_wire::directory::correction_to_wire;
use banyan_wire::person::{name_to_wire, pin_to_wire};
use banyan_wire::v1::{self, ErrorDetail, ListCorrectionsResponse as Page};

use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::{denied, judge};
use crate::pipeline::validation::Faults;
use crate::{CallContext, Service};

const PAGE_MAX: usize = 100;
/// Queue entries that one call examines. Beyond that, a page may be empty and have a cursor.
const SCAN_MAX: usize = 200_000;

pub(crate) async fn list_corrections(
    service: &Service,
    context: &CallContext,
    request: &v1::ListCorrectionsRequest,
) -> Result<Logged<Page>, ErrorDetail> {
    let mut faults = Faults::default();
    let pin = given(request.pin.as_str()).and_then(|pin| faults.take("pin", Pin::parse(pin)));
    let limit = faults.limit("limit", request.limit, PAGE_MAX, PAGE_MAX);
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (actor, from) = (context.actor(), PersonId(request.cursor));
    let list = || {
        let person = match (pin, actor.citizen()) {
            (Some(pin), _) => reading.read(|view| view.get_by_pin(&pin))?,
            (None, Some(own)) => reading.read(|view| view.version(own))?,
            (None, None) => return open_in_area(&reading, actor, from, limit),
        };
        let Some(person) = person else {
            return Ok(Page::default());
        };
        if !may_see(&reading, actor, &person)? {
            return Err(denied(actor, Denial::OutsideArea));
        }
        let requests = of_person(&reading, &person, limit)?;
        let corrections = requests
            .iter()
            .map(|request| show(&person, request))
            .collect();
        Ok(Page {
            corrections,
            ..Default::default()
        })
    };
    let page = service.read_apart(context, list).await?;
    let mut persons: Vec<_> = page
        .corrections
        .iter()
        .map(|it| PersonId(it.person_id))
        .collect();
    persons.dedup();
    let access = Access::new("ListCorrections", purpose, persons);
    let response = |as_of| Page { as_of, ..page };
    service.disclose(context, reading, access, response).await
}

/// A person's latest requests, newest first in each record.
pub(crate) fn of_person(
    reading: &ReadSnapshot,
    person: &PersonVersion,
    limit: usize,
) -> Result<Vec<Correction>, ErrorDetail> {
    let (open, mut requests) = (answerable(reading, person)?, Vec::new());
    for record in person.all_records() {
        let mut number = None;
        while requests.len() < limit
            && number != Some(0)
            && let Some(request) = reading.read(|view| view.correction(record, number))?
        {
            number = Some(request.number.saturating_sub(1));
            if request.resolution.is_some() || open.contains(&(record, request.clone())) {
                requests.push(request);
            }
        }
    }
    Ok(requests)
}

fn open_in_area(
    reading: &ReadSnapshot,
    actor: &Actor,
    from: PersonId,
    limit: usize,
) -> Result<Page, ErrorDetail> {
    let (units, area) = (reading.units()?, actor.role.area());
    let (mut page, mut records, mut examined) = (Page::default(), Vec::new(), 0);
    reading.read(|view| {
        if area.is_some() && view.has_work_index()? {
            let found = WorkRange::of(WorkQueue::Corrections).first(
                view,
                &Area::new(units, area),
                (None, from.0),
                limit + 1,
            )?;
            records.extend(found.iter().take(limit).map(|it| PersonId(it.1)));
            page.cursor = found.iter().nth(limit).map_or(0, |it| it.1);
            return Ok(());
        }
        view.visit_open_corrections(from, |record, domicile| {
            examined += 1;
            let is_ours = area.is_none_or(|area| domicile.lies_in(units, area));
            if examined > SCAN_MAX || is_ours && records.len() == limit {
                page.cursor = record.get();
            } else if is_ours {
                records.push(record);
            }
            page.cursor == 0
        })
    })?;
    for record in records {
        if let Some(person) = reading.read(|view| kept_record(view, record))?
            && may_see(reading, actor, &person)?
            && !reading.read(|view| view.is_withdrawn(&person))?
            && let open = answerable(reading, &person)?
            && open.first().is_some_and(|(first, _)| *first == record)
        {
            page.corrections
                .extend(open.iter().map(|(_, request)| show(&person, request)));
        }
    }
    Ok(page)
}

/// The open requests that a reply can close, each with its record. A request of a merged record
/// waits while an earlier one has its number, or below feature level 5 while any other is open.
pub(crate) fn answerable(
    reading: &ReadSnapshot,
    person: &PersonVersion,
) -> Result<Vec<(PersonId, Correction)>, ErrorDetail> {
    reading.read(|view| {
        let has_several = Feature::SeveralCorrections.is_on(view.features()?);
        let mut open: Vec<(PersonId, Correction)> = Vec::new();
        for record in person.all_records() {
            for request in view.open_corrections(record)? {
                if open
                    .iter()
                    .all(|(_, earlier)| has_several && earlier.number != request.number)
                {
                    open.push((record, request));
                }
            }
        }
        Ok(open)
    })
}

pub(crate) fn may_see(
    reading: &ReadSnapshot,
    actor: &Actor,
    person: &PersonVersion,
) -> Result<bool, ErrorDetail> {
    let (units, day) = (reading.units()?, reading.day());
    Ok(judge(units, actor, Action::ReadPerson, person, day)? == Fields::All)
}

pub(crate) fn show(person: &PersonVersion, request: &Correction) -> v1::Correction {
    v1::Correction {
        person_id: person.person.get(),
        pin: pin_to_wire(person.pin.as_ref()),
        name: Some(name_to_wire(&person.data.name)),
        ..correction_to_wire(request)
    }
}
