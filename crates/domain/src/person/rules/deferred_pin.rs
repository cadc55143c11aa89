//! Assigns a PIN to a person who was registered without one.

use banyan_seeded_bugs::{SeededBug, planted};

use super::allotment;
use crate::engine::command::AllotPin;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::rules::work::{Decided, Work};
use crate::person::person_ref::PersonRef;

pub(crate) fn decide(work: &Work<'_>, command: &AllotPin) -> Decided {
    let current = match work.on_record(&PersonRef::Record(command.person))? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if current.pin.is_some() && !planted(SeededBug::AllottedTwice) {
        return Ok(Err(Rejection::PinNotDue));
    }
    allotment::give(work, &current, EventKind::PinAllotted)
}
