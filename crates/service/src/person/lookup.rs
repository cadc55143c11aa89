//! Look-ups of one person, by number, and history.
//!
//! Look-ups run on the worker thread that took the request. A look-up of a record in the cache costs 5 to 20 µs, the hand-over to
//! a pool of blocking threads and back more than that; one that goes to the disk delays its neighbours on the same worker by
//! about 0.1 ms, and Raft and its peers, on a runtime of their own, not at all. What is bounded in size is read so (one
//! person, or one person's versions); what is longer runs on a thread of storage (`batch_get`).

use banyan_domain::civil::entered_by;
use banyan_domain::law::policy::{Action, Denial, Fields};
use banyan_domain::values::limits::HISTORY_PAGE_MAX;
use banyan_domain::{
    CalendarDate, Cmnd, PersonRef, PersonVersion, Timestamp, VersionNumber, ViewFault,
};
use banyan_storage::ReadView;
use banyan_wire::person;
use banyan_wire::person::person_data_to_wire;
use banyan_wire::v1::get_person_request::Number;
use banyan_wire::v1::{
    self, ErrorDetail, GetHistoryRequest, GetHistoryResponse, GetPersonRequest, GetPersonResponse,
};

use super::reading::{current_to_wire, for_citizen, for_office, inferred_fields};
use crate::mistakes::amendments::{Amendments, corrected_relation, is_amendable};
use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::long_work::Size;
use crate::pipeline::redaction::{ResponseBudget, denied, is_found, judge_look_up, with_fields};
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

pub(crate) async fn get_person(
    service: &Service,
    context: &CallContext,
    request: &GetPersonRequest,
) -> Result<Logged<GetPersonResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let number = match &request.number {
        None => return Err(incomplete("a number is required: pin or cmnd")),
        Some(Number::Pin(text)) => faults
            .take("pin", PersonRef::parse(text))
            .map(SearchNumber::PersonRef),
        Some(Number::Cmnd(text)) => faults
            .take("cmnd", Cmnd::parse(text))
            .map(SearchNumber::Cmnd),
    };
    let true_on = request.true_on.as_ref();
    let true_on = true_on.and_then(|day| faults.take_all(person::date_from_wire(day, "true_on")));
    let (Some(number), Some(purpose)) = (number, faults.none(purpose)?) else {
        return Err(incomplete("a number is required: pin or cmnd"));
    };
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    if request.known_at_ms != 0 {
        service.check_reached(&reading, Timestamp(request.known_at_ms))?;
    }
    let found = reading.read(|view| match &number {
        SearchNumber::PersonRef(whose) => view.get_by(whose),
        SearchNumber::Cmnd(cmnd) => view.get_by_cmnd(cmnd),
    })?;
    // Who may see what follows from the record as it stands, also of what was known earlier.
    let judged = found.map(|person| {
        let fields = judge_look_up(&reading, context.actor(), Action::ReadPerson, &person)?;
        Ok::<_, ErrorDetail>((person, fields))
    });
    let found = judged.transpose()?.filter(|(_, fields)| match &number {
        SearchNumber::PersonRef(whose) => is_found(whose, *fields),
        SearchNumber::Cmnd(_) => true,
    });
    // Even the identity fields of the past reveal withheld facts, such as a former name or the
    // date of a death.
    if (true_on.is_some() || request.known_at_ms != 0)
        && found
            .as_ref()
            .is_some_and(|(_, fields)| *fields != Fields::All)
    {
        return Err(denied(context.actor(), Denial::OutsideArea));
    }
    let persons = found.iter().map(|(person, _)| person.person).collect();
    let replaced = found.as_ref().is_some_and(|(newest, _)| match &number {
        SearchNumber::PersonRef(whose) => whose.pin().is_some_and(|pin| newest.pin != Some(*pin)),
        SearchNumber::Cmnd(_) => false,
    });
    let then = match request.known_at_ms {
        0 => Timestamp(i64::MAX),
        then => Timestamp(then),
    };
    let record_then = |newest: &PersonVersion, view: &ReadView| match &number {
        SearchNumber::PersonRef(whose) => view.record_then(newest, whose, then),
        SearchNumber::Cmnd(_) => Ok(newest.person),
    };
    let shown = match (found, true_on) {
        (Some((newest, fields)), Some(day)) => {
            let truth =
                reading.read(|view| view.true_on(record_then(&newest, view)?, day, then))?;
            truth.map(|truth| (truth, fields))
        }
        (Some((newest, fields)), None) if newest.provenance.time > then => {
            let known = reading.read(|view| view.known_at(record_then(&newest, view)?, then))?;
            known.map(|known| (known, fields))
        }
        (found, _) => found,
    };
    let place_dates = match &shown {
        Some((person, Fields::All)) if request.place_dates => {
            reading.read(|view| crate::units::places::dates(view, person))?
        }
        _ => Vec::new(),
    };
    let inferred = match &shown {
        Some((person, Fields::All)) if request.inferred => {
            reading.read(|view| inferred_fields(view, person))?
        }
        _ => Vec::new(),
    };
    let redacted = shown.iter().filter(|it| it.1 != Fields::All);
    let mut access =
        Access::new("GetPerson", purpose, persons).identity_of(redacted.map(|it| it.0.person));
    if let (true, SearchNumber::PersonRef(whose)) = (replaced, &number) {
        access.named_pin = whose.pin().copied();
    }
    let known_on = (request.known_at_ms != 0).then(|| CalendarDate::in_viet_nam(then));
    let past = true_on.or(known_on);
    let day = past.unwrap_or_else(|| service.reading_day(&reading));
    let current_address = match &shown {
        Some((person, Fields::All)) if request.inferred => {
            Some(reading.read(|view| current_to_wire(view, person, day))?)
        }
        _ => None,
    };
    let offers = match &shown {
        Some((newest, Fields::All)) if request.offers && past.is_none() => {
            reading.read(|view| service.offers_on(view, context.actor(), newest))?
        }
        _ => Vec::new(),
    };
    let is_own = past.is_none() && context.actor().citizen().is_some();
    if let (Some(comparison), Some((person, fields))) = (&context.comparison, &shown) {
        reading.read(|view| comparison.for_office(view, person, *fields, day, !is_own))?;
    }
    let shown = shown.map(|(person, fields)| {
        reading.read(|view| match fields {
            Fields::All if is_own => for_citizen(view, &person, day),
            _ => for_office(view, &person, fields, day),
        })
    });
    let shown = shown.transpose()?;
    let response = |as_of| GetPersonResponse {
        replaced: replaced && shown.is_some(),
        person: shown.map(|it| v1::PersonVersion {
            place_dates,
            inferred,
            current_address,
            ..it
        }),
        offers,
        as_of,
    };
    service.disclose(context, reading, access, response).await
}

pub(crate) async fn get_history(
    service: &Service,
    context: &CallContext,
    request: &GetHistoryRequest,
) -> Result<Logged<GetHistoryResponse>, ErrorDetail> {
    let mut faults = Faults::default();
    let purpose = faults.purpose(&request.purpose);
    let whose = faults.take("pin", PersonRef::parse(&request.pin));
    let limit = faults.limit("limit", request.limit, HISTORY_PAGE_MAX, HISTORY_PAGE_MAX);
    let (Some(whose), Some(purpose)) = (whose, faults.none(purpose)?) else {
        return Err(incomplete("a pin is required"));
    };
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let mut persons = Vec::new();
    let mut page = GetHistoryResponse::default();
    // Who may see a record follows from the record as it stands; its history goes with it.
    let newest = reading.read(|view| view.get_by(&whose))?;
    let judged = newest.map(|newest| {
        let fields = judge_look_up(&reading, context.actor(), Action::ReadHistory, &newest)?;
        Ok::<_, ErrorDetail>((newest, fields))
    });
    let found = judged.transpose()?;
    if let Some((newest, fields)) = found.filter(|(_, fields)| is_found(&whose, *fields)) {
        persons.push(newest.person);
        let after = VersionNumber(request.after_version);
        if fields == Fields::All {
            let later = newest.version.get().saturating_sub(after.get());
            let size = Size::Records(later as usize);
            let read = || reading.read(|view| history_page(view, &newest, after, limit));
            page = service.compute(context.actor(), size, read).await?;
        } else if after < newest.version {
            // Outside the caller's area, the history is the current version only.
            page.versions.push(with_fields(&newest, fields));
        }
    }
    let access = Access::new("GetHistory", purpose, persons).showing(page.versions.first());
    let response = |as_of| GetHistoryResponse { as_of, ..page };
    service.disclose(context, reading, access, response).await
}

/// Returns up to `limit` unredacted versions.
fn history_page(
    view: &ReadView,
    newest: &PersonVersion,
    after: VersionNumber,
    limit: usize,
) -> Result<GetHistoryResponse, ViewFault> {
    let (mut page, mut room) = (GetHistoryResponse::default(), ResponseBudget::default());
    let amendments = Amendments::after(view, newest.person, after.max(VersionNumber(1)))?;
    let mut before = view.version_at(newest.person, after)?;
    let mut marked = Vec::new();
    view.visit_history(newest.person, after, |version| {
        let entered = Some(entered_by(&version)).filter(|it| *it != version.data);
        let mut shown = with_fields(&version, Fields::All);
        shown.entered = entered.map(|it| person_data_to_wire(&it).into());
        shown.amended = amendments.of(version.version);
        page.more = page.versions.len() == limit || !room.takes(&shown);
        if !page.more {
            page.versions.push(shown);
            let is_marked = version.entered.iter().any(|it| it.is_confirmation);
            marked.extend(is_marked.then(|| version.clone()));
            page.reversible
                .extend(amendments.reversible(before.as_ref(), &version, newest));
        }
        before = Some(version);
        !page.more
    })?;
    for version in &marked {
        page.relations.extend(corrected_relation(view, version)?);
    }
    if !page.reversible.is_empty() && !is_amendable(view, newest)? {
        page.reversible.clear();
    }
    Ok(page)
}

enum SearchNumber {
    PersonRef(PersonRef),
    Cmnd(Cmnd),
}
