//! The JSON form of move requests.

use schemars::JsonSchema;
use serde::Serialize;

use super::data::Host;
use super::{AsOf, Document, Place, date, full_name, timestamp, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct MovePage {
    pub moves: Vec<Move>,
    /// The number of requests from this page to the end of the list.
    total: u64,
    cursor: Option<u32>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub struct Move {
    pub number: u32,
    pub state: String,
    pub movers: Vec<Mover>,
    place: Option<Place>,
    /// A member of the household to join.
    pub other_pin: Option<String>,
    /// The number that was requested for a new household.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub household_number: Option<String>,
    pub date: Option<String>,
    /// The last day of a temporary residence.
    pub until: Option<String>,
    /// The host of a temporary residence.
    #[serde(skip_serializing_if = "Option::is_none")]
    host: Option<Host>,
    document: Option<Document>,
    pub requested: Option<MoveStamp>,
    pub closed: Option<MoveStamp>,
    pub reason: Option<String>,
    may_confirm: bool,
    may_refuse: bool,
    may_withdraw: bool,
}

#[derive(Serialize, JsonSchema)]
pub struct Mover {
    pub pin: String,
    pub name: String,
    pub birth_date: Option<String>,
    pub relation: Option<String>,
    pub relation_text: Option<String>,
    pub state: String,
    /// The units of the old home. They are withheld from other areas.
    home: Option<Place>,
    /// Present if the request was completed, and this person's move was later undone.
    #[serde(skip_serializing_if = "Option::is_none")]
    taken_back: Option<bool>,
}

#[derive(Serialize, JsonSchema)]
pub struct MoveStamp {
    pub time: Option<String>,
    pub principal: Option<String>,
    pub office: Option<String>,
}

impl MovePage {
    pub fn of(page: v1::ListMovesResponse) -> Self {
        Self {
            moves: page.moves.into_iter().map(Move::of).collect(),
            total: page.total,
            cursor: given(page.cursor),
            as_of: page.as_of.as_ref().map(AsOf::of),
        }
    }
}

impl Move {
    pub fn of(it: v1::Move) -> Self {
        let state = word(it.state().as_str_name(), "MOVE_STATE_");
        let request = it.request.unwrap_or_default();
        let mover = |(it, named): (v1::Mover, v1::Newcomer)| Mover {
            state: word(it.state().as_str_name(), "MOVER_STATE_"),
            pin: it.pin,
            name: full_name(&it.name.unwrap_or_default()),
            birth_date: it.birth_date.as_ref().map(date),
            relation: given(word(named.relation().as_str_name(), "RELATION_")),
            relation_text: given(named.relation_text),
            home: it.home.as_ref().map(Place::of),
            taken_back: it.taken_back.then_some(true),
        };
        let stamp = |it: v1::MoveStamp| MoveStamp {
            time: timestamp(it.time_ms),
            principal: given(it.principal),
            office: given(it.office),
        };
        Self {
            number: it.number,
            state,
            movers: it
                .movers
                .into_iter()
                .zip(request.members)
                .map(mover)
                .collect(),
            place: it.place.as_ref().map(Place::of),
            other_pin: given(request.other_pin),
            household_number: given(request.number),
            date: request.date.as_ref().map(date),
            until: request.until.as_ref().map(date),
            host: request.host.as_ref().map(Host::of),
            document: it.document.as_ref().map(Document::of),
            requested: it.requested.map(stamp),
            closed: it.closed.map(stamp),
            reason: given(it.reason),
            may_confirm: it.may_confirm,
            may_refuse: it.may_refuse,
            may_withdraw: it.may_withdraw,
        }
    }
}
