//! Moves between wards: the new ward requests, and each old ward confirms (feature level 3).
//!
//! A request is stored beside the records and changes none, so it gives the new ward no access.
//! The last confirmation registers everybody in one command.

pub use super::state::MoveView;

use crate::residence::number::HouseholdNumber;
use crate::values::codes::coded;
use crate::{
    CalendarDate, CommandName, Host, HouseholdId, Locality, NewMember, Office, PersonId, Pin,
    Place, Principal, Reason, SourceDocument, Timestamp,
};

/// Where the persons of a request are to live.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Destination {
    /// A new household, headed by the first of them.
    NewHousehold(Place),
    /// The household of this person.
    HouseholdOf(Pin),
    /// A temporary residence with its last day.
    Temporary(Place, CalendarDate),
}

/// Asks to register persons in the actor's area.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RequestMove {
    /// Who moves. In a temporary residence, each counts as a head.
    pub members: Vec<NewMember>,
    /// Where to.
    pub destination: Destination,
    /// The host of a temporary residence.
    pub host: Option<Host>,
    /// The first day there.
    pub date: CalendarDate,
    /// As for [`RegisterHousehold::consented`](crate::RegisterHousehold::consented).
    pub consented: bool,
    /// The number that the office gives a new household (feature level 5).
    pub number: Option<HouseholdNumber>,
}

/// An answer to an open request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MoveAnswer {
    /// An old ward releases its residents.
    Confirm,
    /// An old ward refuses, which ends the request for everybody.
    Refuse,
    /// The new ward takes the request back.
    Withdraw,
}

impl MoveAnswer {
    /// The command that gives this answer.
    #[must_use]
    pub const fn name(self) -> CommandName {
        match self {
            Self::Confirm => CommandName::ConfirmMove,
            Self::Refuse => CommandName::RefuseMove,
            Self::Withdraw => CommandName::WithdrawMove,
        }
    }
}

/// Answers an open request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AnswerMove {
    /// The request.
    pub number: u32,
    /// Any of its persons, so that a mistyped number answers no other request.
    pub pin: Pin,
    /// The answer.
    pub answer: MoveAnswer,
    /// Why. Only a confirmation may have none.
    pub reason: Option<Reason>,
}

coded! {
    /// The state of a request.
    MoveState {
        /// It waits for a confirmation.
        Open = 1 "OPEN",
        /// Everybody is registered at the new address.
        Completed = 2 "COMPLETED",
        /// An old ward refused.
        Refused = 3 "REFUSED",
        /// The new ward took it back.
        Withdrawn = 4 "WITHDRAWN",
        /// A record changed while it was open. That person's [`MoverState`] says how.
        Lapsed = 5 "LAPSED",
    }
}

coded! {
    /// The state of one person in a request.
    MoverState {
        /// The old ward has not confirmed.
        Waiting = 1 "WAITING",
        /// The old ward has confirmed.
        Confirmed = 2 "CONFIRMED",
        /// The requester could already register the person.
        Exempt = 3 "EXEMPT",
        /// The person died or was declared missing.
        Gone = 4 "GONE",
        /// The record was merged into another, parted or voided.
        RecordChanged = 5 "RECORD_CHANGED",
        /// The permanent residence changed ward or ended, or the ground of an exemption went.
        Moved = 6 "MOVED",
    }
}

coded! {
    /// An office's list of requests.
    MoveList {
        /// Those that wait for its confirmation.
        ToConfirm = 1 "TO_CONFIRM",
        /// Its open requests.
        Waiting = 2 "WAITING",
        /// Its closed requests.
        Answered = 3 "ANSWERED",
        /// The completed requests by which its residents have left.
        Departed = 23 "DEPARTED",
    }
}

impl MoveList {
    /// Whether it holds closed requests, which are listed latest first.
    #[must_use]
    pub const fn is_of_closed(self) -> bool {
        matches!(self, Self::Answered | Self::Departed)
    }
}

coded! {
    /// A rule that refuses a request or an answer. The label is its message.
    MoveRule {
        /// Number and person must belong together.
        Unknown = 1 "this person has no move request with that number",
        /// A request is closed once.
        Closed = 2 "the move request is no longer open",
        /// A person is in one open request at a time.
        Pending = 3 "this person is already in an open move request",
        /// A ward confirms once.
        Confirmed = 4 "no person in the request waits for this area's confirmation",
        /// Consent and relations were given for one head and one address.
        HouseholdChanged = 5 "the household to join has changed its head or address since the request",
        /// Only the living move.
        Gone = 6 "this person is deceased or missing",
        /// A person is named once, and is not yet a member.
        Repeated = 7 "this person is named twice or already belongs to the household",
        /// Residences follow each other in time.
        TooEarly = 8 "the date is before this person's birth or present residence",
    }
}

/// A person in a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mover {
    /// The record.
    pub person: PersonId,
    /// The units whose office confirms.
    pub home: Locality,
    /// Whether it has.
    pub state: MoverState,
}

/// When a request was opened or closed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stamp {
    /// The time.
    pub time: Timestamp,
    /// The officer and office; `None` if the request lapsed.
    pub by: Option<(Principal, Office)>,
}

/// A stored request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Move {
    /// From 1, nationwide.
    pub number: u32,
    /// Its state.
    pub state: MoveState,
    /// The command that opened it.
    pub request: RequestMove,
    /// The persons, in the order of the command.
    pub movers: Vec<Mover>,
    /// The new address.
    pub place: Place,
    /// The household to join and its head, as they were when it was opened.
    pub joins: Option<(HouseholdId, PersonId)>,
    /// The family's declaration.
    pub document: SourceDocument,
    /// Its opening.
    pub requested: Stamp,
    /// Its closing.
    pub closed: Option<Stamp>,
    /// The reason of its refusal or withdrawal, or the latest that a confirmation gave.
    pub reason: Option<Reason>,
    /// The old wards that list it as a departure (feature level 5).
    pub left: Vec<Locality>,
}

impl Move {
    /// The time by which it is ordered in its lists.
    #[must_use]
    pub fn listed_at(&self) -> Timestamp {
        self.closed.as_ref().unwrap_or(&self.requested).time
    }
}
