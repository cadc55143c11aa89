//! Opens, answers and closes [move requests](crate::residence::moves).

mod arrival;
mod register;

pub(crate) use register::Moves;

use super::permanent::{is_newborn_of, joins_parent};
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::{Action, Denial, Resource, decide};
use crate::residence::moves::{
    AnswerMove, Destination, Move, MoveAnswer, MoveRule, MoveState, MoveView as _, Mover,
    MoverState, RequestMove, Stamp,
};
use crate::sharing::directory::{DirectoryKey, DirectoryValue};
use crate::sharing::rules::directory::enabled;
use crate::{
    Accepted, Command, CommandName, Locality, Mutation, PersonVersion, Place, Rejection, ViewFault,
};

pub(crate) fn request(work: &Work<'_>, command: &RequestMove) -> Decided {
    let host = match &command.destination {
        Destination::HouseholdOf(pin) => work.person(pin)?,
        _ => None,
    };
    let mut place = match enabled(work).and_then(|()| may_request(work, command, host.as_ref())) {
        Ok(place) => place.clone(),
        Err(rejection) => return Ok(Err(rejection)),
    };
    let mut persons: Vec<PersonVersion> = Vec::new();
    for (at, member) in command.members.iter().enumerate() {
        // Test persons never live with real ones.
        let first = host.as_ref().or(persons.first());
        let fits = |it: &PersonVersion| first.is_none_or(|first| first.is_test() == it.is_test());
        let Some(person) = work.person(&member.pin)?.filter(fits) else {
            return Ok(Err(Rejection::MemberNotFound { field: field(at) }));
        };
        if work.view.open_move(person.person)?.is_some() {
            return refused(MoveRule::Pending, field(at));
        }
        persons.push(person);
    }
    let mut joins = None;
    if let Some(host) = &host {
        let Some(household) = host.household() else {
            return Ok(Err(Rejection::NotInHousehold));
        };
        let household = work.household(household)?;
        joins = household.head().map(|head| (household.household, head));
        place = household.place;
    }
    let is_permanent = !matches!(command.destination, Destination::Temporary(..));
    let mover = |person: &PersonVersion| {
        let with_parent = persons.iter().any(|other| is_newborn_of(person, other))
            || host
                .as_ref()
                .map_or(Ok(false), |it| joins_parent(work, person, it))?;
        let resource = Resource::Residence {
            person,
            place: &place,
            with_parent: is_permanent && with_parent,
            day: work.today(),
        };
        let register = Action::Submit(CommandName::RegisterHousehold);
        Ok(Mover {
            person: person.person,
            home: home(work, person),
            state: match decide(work.units, &work.envelope.actor, register, &resource) {
                Ok(_) => MoverState::Exempt,
                Err(_) => MoverState::Waiting,
            },
        })
    };
    let request = Move {
        number: work.view.last_move()?.saturating_add(1),
        state: MoveState::Open,
        request: command.clone(),
        movers: persons
            .iter()
            .map(mover)
            .collect::<Result<_, ViewFault>>()?,
        place,
        joins,
        document: work.envelope.head.document.clone(),
        requested: stamp(work),
        closed: None,
        reason: None,
        left: Vec::new(),
    };
    advance(work, None, request, &persons)
}

/// Returns the new address if it is in the actor's area. `host` is the member whom they join.
pub(crate) fn may_request<'a>(
    work: &Work<'_>,
    command: &'a RequestMove,
    host: Option<&'a PersonVersion>,
) -> Result<&'a Place, Rejection> {
    let place = match (&command.destination, host) {
        (Destination::NewHousehold(place) | Destination::Temporary(place, _), _) => place,
        (_, Some(host)) => &host.data.permanent_residence,
        (_, None) => return Err(Rejection::OtherPersonNotFound),
    };
    work.allowed(&Resource::Address(place)).map(|()| place)
}

pub(crate) fn answer(work: &Work<'_>, command: &AnswerMove) -> Decided {
    if let Err(rejection) = enabled(work) {
        return Ok(Err(rejection));
    }
    let named = work.view.person_by_pin(&command.pin)?;
    let is_named = |it: &Move| {
        it.movers.iter().any(|it| Some(it.person) == named)
            || it.request.members.iter().any(|it| it.pin == command.pin)
    };
    let Some(before) = work.view.move_request(command.number)?.filter(is_named) else {
        return refused(MoveRule::Unknown, "number");
    };
    if let Err(rejection) = may_answer(work, &before) {
        return Ok(Err(rejection));
    }
    if before.state != MoveState::Open {
        return refused(MoveRule::Closed, "number");
    }
    let mut request = before.clone();
    request.state = match command.answer {
        MoveAnswer::Refuse => MoveState::Refused,
        MoveAnswer::Withdraw => MoveState::Withdrawn,
        MoveAnswer::Confirm => return confirm(work, &before),
    };
    save(work, Change::default(), Some(&before), request)
}

fn confirm(work: &Work<'_>, before: &Move) -> Decided {
    let (mut request, mut persons) = (before.clone(), Vec::new());
    for mover in &mut request.movers {
        if mover.state == MoverState::Waiting && acts_for(work, &mover.home.place()) {
            mover.state = MoverState::Confirmed;
        }
        persons.push(work.record(mover.person)?);
    }
    if request == *before {
        return refused(MoveRule::Confirmed, "number");
    }
    advance(work, Some(before), request, &persons)
}

/// Only the new ward withdraws, and only an old ward that was asked confirms or refuses.
fn may_answer(work: &Work<'_>, request: &Move) -> Result<(), Rejection> {
    let was_asked = |it: &Mover| it.state != MoverState::Exempt && acts_for(work, &it.home.place());
    let allowed = match work.envelope.command.name() {
        CommandName::WithdrawMove => acts_for(work, &request.place),
        _ => request.movers.iter().any(was_asked),
    };
    let denial = Denial::OutsideArea;
    allowed
        .then_some(())
        .ok_or(Rejection::NotAllowed { denial })
}

/// Authorises the retry of an accepted request or answer.
pub(crate) fn may_repeat(work: &Work<'_>, number: u32) -> Result<Result<(), Rejection>, ViewFault> {
    let missing = || ViewFault::Unreadable(format!("move request {number} is missing"));
    let request = work.view.move_request(number)?.ok_or_else(missing)?;
    Ok(match work.envelope.command {
        Command::RequestMove(_) => work.allowed(&Resource::Address(&request.place)),
        _ => may_answer(work, &request),
    })
}

fn acts_for(work: &Work<'_>, place: &Place) -> bool {
    work.allowed(&Resource::Address(place)).is_ok()
}

/// Checks the request against today's records, and completes it if nobody waits.
fn advance(
    work: &Work<'_>,
    before: Option<&Move>,
    mut request: Move,
    persons: &[PersonVersion],
) -> Decided {
    let work = &work.counting_from(Some(request.request.date));
    let change = match arrival::decide(work, &request, persons)? {
        Ok(change) => change,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if !change.records.is_empty() {
        request.state = MoveState::Completed;
        request.left = wards_left(work, &request);
    }
    save(work, change, before, request)
}

/// The old wards that lose a resident. A temporary resident keeps theirs.
fn wards_left(work: &Work<'_>, request: &Move) -> Vec<Locality> {
    let is_temporary = matches!(request.request.destination, Destination::Temporary(..));
    if is_temporary || !work.has(Feature::Departures) {
        return Vec::new();
    }
    let mut homes = Vec::from_iter(request.movers.iter().map(|it| it.home));
    homes.retain(|home| {
        *home != Locality::default() && !work.units.is_same_commune(&home.place(), &request.place)
    });
    homes.sort_unstable();
    homes.dedup();
    homes
}

fn save(work: &Work<'_>, mut change: Change, before: Option<&Move>, mut request: Move) -> Decided {
    let reason = work.envelope.command.reason().cloned();
    if request.state != MoveState::Open {
        request.closed = Some(stamp(work));
    }
    request.reason = match request.state {
        MoveState::Open if !work.has(Feature::ConfirmationReasons) => None,
        MoveState::Open | MoveState::Completed => reason.or(request.reason),
        _ => reason,
    };
    let subject = crate::engine::rules::judged_subject(work)?.map(|(person, _)| person);
    change.answer_with(Accepted::Recorded(subject, request.number));
    change.then(store(before, request));
    Ok(Ok(change))
}

fn store(before: Option<&Move>, request: Move) -> Vec<Mutation> {
    let (mut old, mut new) = (before.map(Move::index).unwrap_or_default(), request.index());
    old.retain(|entry| !new.contains(entry));
    if before.is_none() {
        let number = DirectoryValue::Number(request.number.into());
        new.push((DirectoryKey::LastMove, number));
    }
    let key = DirectoryKey::Move(request.number);
    new.push((key, DirectoryValue::Move(Box::new(request))));
    let removed = old.into_iter().map(|(key, _)| (key, None));
    let all = removed.chain(new.into_iter().map(|(key, value)| (key, Some(value))));
    all.map(|(key, value)| Mutation::SetDirectory(key, value))
        .collect()
}

/// The units whose office confirms that a person leaves.
fn home(work: &Work<'_>, person: &PersonVersion) -> Locality {
    let (units, data) = (work.units, &person.data);
    let stay = data.temporary_residence.as_ref();
    let stay = stay.and_then(|it| it.live_terms(work.today()).next());
    let stay = stay.map(|it| it.place());
    let places = [&data.permanent_residence, &data.birth_registration_place];
    let known = places
        .into_iter()
        .chain(stay)
        .find(|it| units.province_of(it).is_some());
    known.map_or_else(Locality::default, |it| Locality::of(it, it))
}

fn stamp(work: &Work<'_>) -> Stamp {
    let (actor, head) = (&work.envelope.actor, &work.envelope.head);
    Stamp {
        time: work.time,
        by: Some((actor.principal.clone(), head.office.clone())),
    }
}

fn field(at: usize) -> String {
    format!("members[{at}].pin")
}

fn refused(rule: MoveRule, field: impl Into<String>) -> Decided {
    let field = field.into();
    Ok(Err(Rejection::MoveRefused { rule, field }))
}
