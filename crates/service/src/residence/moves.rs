//! Lists move requests for the wards that take part in them.

use banyan_domain::law::policy::{Action, Fields};
use banyan_domain::mistakes::is_move_taken_back;
use banyan_domain::residence::moves::{Move, MoveList, MoveState, MoveView as _, MoverState};
use banyan_domain::units::Area;
use banyan_domain::{Actor, CalendarDate, PersonId, Pin, Place, View as _};
use banyan_wire::cards::given;
use banyan_wire::errors::Code;
use banyan_wire::moves::move_to_wire;
use banyan_wire::person::{birth_date_to_wire, name_to_wire, pin_to_wire};
use banyan_wire::v1::{self, ErrorDetail, ListMovesResponse as Page};
use tokio::time::Instant;

use crate::pipeline::access_log::{Access, Logged};
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::redaction::judge;
use crate::pipeline::validation::{Faults, incomplete};
use crate::{CallContext, Service};

const PAGE_MAX: usize = 100;
const DAYS_DEFAULT: usize = 30;
const DAYS_MAX: usize = 90;

pub(crate) async fn list_moves(
    service: &Service,
    context: &CallContext,
    request: &v1::ListMovesRequest,
) -> Result<Logged<Page>, ErrorDetail> {
    let mut faults = Faults::default();
    let pin = given(request.pin.as_str()).and_then(|pin| faults.take("pin", Pin::parse(pin)));
    let limit = faults.limit("limit", request.limit, PAGE_MAX, PAGE_MAX);
    let days = faults.limit("days", request.days, DAYS_DEFAULT, DAYS_MAX);
    let purpose = faults.purpose(&request.purpose).flatten();
    faults.none(())?;
    let (list, number, cursor) = (
        MoveList::from_code(request.list),
        request.number,
        request.cursor,
    );
    let selectors = [list.is_some(), pin.is_some(), number != 0];
    if selectors.into_iter().filter(|is_set| *is_set).count() != 1 {
        return Err(incomplete(
            "exactly one of list, pin and number is required",
        ));
    }
    let limit = if request.count_only { 0 } else { limit };
    let reading = service
        .open_reading(context, request.consistency.as_ref())
        .await?;
    let (actor, deadline) = (context.actor().clone(), context.deadline.0);
    let read = move || {
        let numbers = match (list, pin) {
            (Some(list), _) => listed(&reading, &actor, list, cursor, days, deadline)?,
            (_, Some(pin)) => reading.read(|view| {
                let open = view.person_by_pin(&pin)?.map(|it| view.open_move(it));
                Ok(Vec::from_iter(
                    open.transpose()?.flatten().map(|it| it.number),
                ))
            })?,
            _ => vec![number],
        };
        let mut page = Page::default();
        for &number in numbers.iter().take(limit) {
            if let Some(request) = reading.read(|view| view.move_request(number))? {
                page.moves.extend(show(&reading, &actor, &request)?);
            }
        }
        page.total = list.map_or(page.moves.len(), |_| numbers.len()) as u64;
        page.cursor = list.and(numbers.get(limit)).copied().unwrap_or(0);
        Ok((page, reading))
    };
    let (page, reading) = service.read_apart(context, read).await?;
    if request.count_only && list.is_some() {
        let as_of = Some(service.close_reading(reading)?);
        return Ok(Logged::NOTHING.with(Page { as_of, ..page }));
    }
    let movers = page.moves.iter().flat_map(|it| &it.movers);
    let mut persons: Vec<_> = movers.map(|it| PersonId(it.person_id)).collect();
    persons.sort_unstable();
    persons.dedup();
    let access = Access::new("ListMoves", purpose, persons.clone()).identity_of(persons);
    let response = |as_of| Page { as_of, ..page };
    service.disclose(context, reading, access, response).await
}

/// The numbers in the actor's list, from the request `cursor` on.
fn listed(
    reading: &ReadSnapshot,
    actor: &Actor,
    list: MoveList,
    cursor: u32,
    days: usize,
    deadline: Instant,
) -> Result<Vec<u32>, ErrorDetail> {
    let (units, today, area) = (reading.units()?, reading.day(), actor.role.area());
    let days = u16::try_from(days).unwrap_or(u16::MAX);
    let area = Area::new(units, area);
    let mut found = Vec::new();
    reading.read(|view| {
        let from = view
            .move_request(cursor)?
            .map(|it| match list.is_of_closed() {
                true => (it.listed_at(), cursor),
                false => (it.requested.time, cursor),
            });
        view.visit_moves_in(&area, list, from, |time, number| {
            match list.is_of_closed() {
                true if CalendarDate::in_viet_nam(time).days_later(days) < today => {
                    return false;
                }
                true => found.push((!time.get(), number)),
                false => found.push((time.get(), number)),
            }
            Instant::now() < deadline
        })
    })?;
    // A partial list would give a wrong total.
    if Instant::now() >= deadline {
        return Err(ErrorDetail::new(
            Code::DeadlineExceeded,
            "the deadline expired",
        ));
    }
    found.sort_unstable();
    found.dedup();
    Ok(found.into_iter().map(|(_, number)| number).collect())
}

/// A request with the identity fields of its persons, or `None` for an area that has no part in it.
fn show(
    reading: &ReadSnapshot,
    actor: &Actor,
    request: &Move,
) -> Result<Option<v1::Move>, ErrorDetail> {
    let (units, area) = (reading.units()?, actor.role.area());
    let is_ours = |place: &Place| area.is_none_or(|area| units.lies_in(place, area));
    if !is_ours(&request.place) && !request.movers.iter().any(|it| is_ours(&it.home.place())) {
        return Ok(None);
    }
    let (mut shown, is_open) = (move_to_wire(request), request.state == MoveState::Open);
    shown.may_withdraw = is_open && is_ours(&request.place);
    for (mover, row) in request.movers.iter().zip(&mut shown.movers) {
        let is_home = is_ours(&mover.home.place());
        shown.may_confirm |= is_open && is_home && mover.state == MoverState::Waiting;
        shown.may_refuse |= is_open && is_home && mover.state != MoverState::Exempt;
        row.taken_back = reading.read(|view| is_move_taken_back(view, request, mover.person))?;
        let home = row.home.take();
        if let Some(person) = reading.read(|view| view.version(mover.person))? {
            let fields = judge(units, actor, Action::ReadPerson, &person, reading.day())?;
            row.home = home.filter(|_| is_home || fields == Fields::All);
            row.pin = pin_to_wire(person.pin.as_ref());
            row.name = Some(name_to_wire(&person.data.name));
            row.birth_date = Some(birth_date_to_wire(person.data.birth_date));
        }
    }
    // The office that closed a request is often the home that is withheld.
    if request.state != MoveState::Withdrawn
        && shown.movers.iter().any(|it| it.home.is_none())
        && let Some(closed) = shown
            .closed
            .as_mut()
            .filter(|it| it.principal != actor.principal.as_str())
    {
        closed.office.clear();
        closed.principal.clear();
    }
    Ok(Some(shown))
}
