//! Move requests between the wire, the store and the domain.

use banyan_domain::residence::moves::{
    AnswerMove, Destination, Move, MoveAnswer, MoveState, Mover, MoverState, RequestMove, Stamp,
};
use banyan_domain::values::limits::HOUSEHOLD_MEMBERS_MAX;
use banyan_domain::values::{Fault, reasons};
use banyan_domain::{
    Command, HouseholdId, Locality, NewMember, Office, PersonId, Pin, Place, Principal, Reason,
    Relation, RelationToHead, TemporaryStay, Text, Timestamp,
};

use crate::command::{read_household_number, read_to_head, words};
use crate::gather::Gather;
use crate::internal_v1::StoredMove;
use crate::person::{
    date_to_wire, document_to_wire, host_to_wire, place_to_wire, read_date, read_document,
    read_host, read_place, read_place_or_none,
};
use crate::v1::{self, command::Kind};

type Faults = Vec<Fault>;

pub(crate) fn read_request(request: &v1::RequestMove) -> Result<RequestMove, Faults> {
    let mut gather = Gather::default();
    if !(1..=HOUSEHOLD_MEMBERS_MAX).contains(&request.members.len()) {
        gather.add("members", reasons::MOVERS.with(&[&HOUSEHOLD_MEMBERS_MAX]));
        return gather.finish(None);
    }
    let date = gather.required("date", request.date.as_ref(), read_date);
    let until = gather.maybe("until", request.until.as_ref(), read_date);
    gather.nested("", TemporaryStay::new(Place::default(), date, until));
    let stay_host = gather.maybe("host", request.host.as_ref(), read_host);
    if stay_host.is_some() && request.until.is_none() {
        gather.add("host", reasons::STAY_ONLY);
    }
    let joins = !request.other_pin.is_empty();
    let destination = if joins {
        if request.place.is_some() || request.until.is_some() {
            gather.add("other_pin", reasons::DESTINATION);
        }
        let host = gather.value("other_pin", Pin::parse(&request.other_pin));
        host.map(Destination::HouseholdOf)
    } else {
        let place = gather.required("place", request.place.as_ref(), read_place);
        place.map(|place| match until {
            Some(until) => Destination::Temporary(place, until),
            None => Destination::NewHousehold(place),
        })
    };
    let number = gather.optional("number", &request.number, read_household_number);
    if number.is_some() && (joins || request.until.is_some()) {
        gather.add("number", reasons::MOVE_NUMBER);
    }
    let mut members = Vec::new();
    for (at, member) in request.members.iter().enumerate() {
        let is_head = !joins && (at == 0 || request.until.is_some());
        members.extend(gather.nested(&format!("members[{at}]"), read_member(member, is_head)));
    }
    let (destination, date) = gather.finish(destination.zip(date))?;
    Ok(RequestMove {
        members,
        number,
        destination,
        host: stay_host,
        date,
        consented: request.consented,
    })
}

fn read_member(member: &v1::Newcomer, is_head: bool) -> Result<NewMember, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&member.pin));
    let to_head = if is_head {
        if member.relation > 0 && member.relation != Relation::Head.code() {
            gather.add("relation", reasons::MOVER_RELATION);
        }
        Some(RelationToHead::HEAD)
    } else {
        read_to_head(&mut gather, member.relation, &member.relation_text)
    };
    let (pin, to_head) = gather.finish(pin.zip(to_head))?;
    Ok(NewMember { pin, to_head })
}

pub(crate) fn request_to_wire(request: &RequestMove) -> v1::RequestMove {
    let member = |it: &NewMember| v1::Newcomer {
        pin: it.pin.as_str().into(),
        relation: match it.to_head.relation() {
            Relation::Head => 0,
            relation => relation.code(),
        },
        relation_text: words(&it.to_head),
    };
    let (place, other_pin, until) = match &request.destination {
        Destination::NewHousehold(place) => (Some(place), "", None),
        Destination::HouseholdOf(pin) => (None, pin.as_str(), None),
        Destination::Temporary(place, until) => (Some(place), "", Some(*until)),
    };
    v1::RequestMove {
        members: request.members.iter().map(member).collect(),
        number: request.number.as_ref().map_or("", Text::as_str).to_owned(),
        place: place.map(|it| place_to_wire(it).unwrap_or_default()),
        other_pin: other_pin.into(),
        date: Some(date_to_wire(request.date)),
        host: request.host.as_ref().map(host_to_wire),
        until: until.map(date_to_wire),
        consented: request.consented,
    }
}

pub(crate) fn read_answer(answer: MoveAnswer, given: &v1::AnswerMove) -> Result<Command, Faults> {
    let mut gather = Gather::default();
    let pin = gather.value("pin", Pin::parse(&given.pin));
    if given.number == 0 {
        gather.missing("number");
    }
    let reason = match answer {
        MoveAnswer::Confirm => gather.optional("reason", &given.reason, Reason::new),
        _ => gather.value("reason", Reason::new(&given.reason)),
    };
    Ok(Command::AnswerMove(Box::new(AnswerMove {
        number: given.number,
        pin: gather.finish(pin)?,
        answer,
        reason,
    })))
}

pub(crate) fn answer_to_kind(command: &AnswerMove) -> Kind {
    let message = v1::AnswerMove {
        number: command.number,
        pin: command.pin.as_str().into(),
        reason: command.reason.as_ref().map_or("", Reason::as_str).into(),
    };
    answer_kind(command.answer, message)
}

/// The command that gives an answer.
#[must_use]
pub fn answer_kind(answer: MoveAnswer, message: v1::AnswerMove) -> Kind {
    match answer {
        MoveAnswer::Confirm => Kind::ConfirmMove(message.into()),
        MoveAnswer::Refuse => Kind::RefuseMove(message.into()),
        MoveAnswer::Withdraw => Kind::WithdrawMove(message.into()),
    }
}

/// A request for the wire, without the persons' identities and the caller's rights.
#[must_use]
pub fn move_to_wire(request: &Move) -> v1::Move {
    let mover = |it: &Mover| v1::Mover {
        person_id: it.person.get(),
        state: it.state.code(),
        home: place_to_wire(&it.home.place()),
        ..Default::default()
    };
    let stamp = |it: &Stamp| v1::MoveStamp {
        time_ms: it.time.get(),
        principal: it.by.as_ref().map_or("", |by| by.0.as_str()).into(),
        office: it.by.as_ref().map_or("", |by| by.1.as_str()).into(),
    };
    v1::Move {
        number: request.number,
        state: request.state.code(),
        request: Some(request_to_wire(&request.request)),
        movers: request.movers.iter().map(mover).collect(),
        place: place_to_wire(&request.place),
        document: Some(document_to_wire(&request.document)),
        requested: Some(stamp(&request.requested)),
        closed: request.closed.as_ref().map(stamp),
        reason: request.reason.as_ref().map_or("", Reason::as_str).into(),
        ..Default::default()
    }
}

pub(crate) fn to_stored(request: &Move) -> StoredMove {
    StoredMove {
        request: Some(move_to_wire(request)),
        household: request.joins.map_or(0, |(household, _)| household.get()),
        head: request.joins.map_or(0, |(_, head)| head.get()),
        left: request
            .left
            .iter()
            .filter_map(|it| place_to_wire(&it.place()))
            .collect(),
    }
}

pub(crate) fn from_stored(stored: StoredMove) -> Result<Move, Faults> {
    let (mut gather, it) = (Gather::default(), stored.request.unwrap_or_default());
    let place = read_place_or_none(&mut gather, "place", it.place.as_ref());
    let reason = gather.optional("reason", &it.reason, Reason::new);
    let state = gather.code("state", it.state, MoveState::from_code);
    let left = Vec::from_iter(stored.left.iter().map(|home| {
        let home = read_place_or_none(&mut gather, "left", Some(home));
        Locality::of(&home, &home)
    }));
    Ok(Move {
        number: it.number,
        state: gather.finish(state)?,
        request: read_request(&it.request.unwrap_or_default())?,
        movers: it.movers.iter().map(read_mover).collect::<Result<_, _>>()?,
        place,
        joins: (stored.head != 0).then_some((HouseholdId(stored.household), PersonId(stored.head))),
        document: read_document(&it.document.unwrap_or_default())?,
        requested: read_stamp(&it.requested.unwrap_or_default())?,
        closed: it.closed.as_ref().map(read_stamp).transpose()?,
        reason,
        left,
    })
}

fn read_mover(mover: &v1::Mover) -> Result<Mover, Faults> {
    let mut gather = Gather::default();
    let home = read_place_or_none(&mut gather, "home", mover.home.as_ref());
    let state = gather.code("state", mover.state, MoverState::from_code);
    Ok(Mover {
        person: PersonId(mover.person_id),
        home: Locality::of(&home, &home),
        state: gather.finish(state)?,
    })
}

fn read_stamp(stamp: &v1::MoveStamp) -> Result<Stamp, Faults> {
    let mut gather = Gather::default();
    let principal = gather.optional("principal", &stamp.principal, Principal::new);
    let office = gather.optional("office", &stamp.office, Office::new);
    gather.finish(Some(Stamp {
        time: Timestamp(stamp.time_ms),
        by: principal.zip(office),
    }))
}

/// A command that registers a residence, in the shape that all of them fit.
#[must_use]
pub fn as_request(kind: &Kind) -> Option<v1::RequestMove> {
    let newcomer = |pin: &str, relation: i32, text: &str| v1::Newcomer {
        pin: pin.to_owned(),
        relation,
        relation_text: text.to_owned(),
    };
    Some(match kind {
        Kind::RequestMove(it) => (**it).clone(),
        Kind::RegisterHousehold(it) => {
            let others = it
                .members
                .iter()
                .map(|it| newcomer(&it.pin, it.relation, &it.relation_text));
            v1::RequestMove {
                members: [newcomer(&it.pin, 0, "")]
                    .into_iter()
                    .chain(others)
                    .collect(),
                place: it.place.clone(),
                date: it.date,
                consented: it.consented,
                number: it.number.clone(),
                ..Default::default()
            }
        }
        Kind::JoinHousehold(it) => v1::RequestMove {
            members: vec![newcomer(&it.pin, it.relation, &it.relation_text)],
            other_pin: it.other_pin.clone(),
            date: it.date,
            consented: it.consented,
            ..Default::default()
        },
        Kind::RegisterStay(it) => v1::RequestMove {
            members: vec![newcomer(&it.pin, 0, "")],
            place: it.place.clone(),
            date: it.from,
            until: Some(it.until.unwrap_or_default()),
            host: it.host.clone(),
            ..Default::default()
        },
        _ => return None,
    })
}
