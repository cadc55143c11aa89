//! Gives a person who was registered without a PIN a new one, or the one that they already hold.

use banyan_seeded_bugs::{SeededBug, planted};

use super::{allotment, findings, registration};
use crate::engine::command::AllotPin;
use crate::engine::command::metadata::CommandName;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::gates::Feature;
use crate::engine::rules::change::Change;
use crate::engine::rules::work::{Decided, Work};
use crate::law::policy::{Action, Resource, decide_with};
use crate::person::person_ref::PersonRef;
use crate::person::pin::Pin;
use crate::person::version::PersonVersion;

pub(crate) fn decide(work: &Work<'_>, command: &AllotPin) -> Decided {
    let current = match work.on_record(&PersonRef::Record(command.person))? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if current.pin.is_some() && !planted(SeededBug::AllottedTwice) {
        return Ok(Err(Rejection::PinNotDue));
    }
    match command.pin {
        None => allotment::give(work, &current, EventKind::PinAllotted),
        Some(pin) if work.has(Feature::IssuedPinLater) => enter(work, &current, pin),
        // Not reached, because the leader refuses the command until the level is enabled.
        Some(_) => Ok(Err(Rejection::PinNotDue)),
    }
}

/// Enters an issued PIN if the actor could register the person with it.
fn enter(work: &Work<'_>, current: &PersonVersion, pin: Pin) -> Decided {
    let form = Resource::Registration {
        data: &current.data,
        pin: Some(&pin),
    };
    let (actor, action) = (
        &work.envelope.actor,
        Action::Submit(CommandName::RegisterPerson),
    );
    if let Err(denial) = decide_with(work.features, work.units, actor, action, &form) {
        return Ok(Err(Rejection::NotAllowed { denial }));
    }
    let is_released = match registration::check(work, &pin, &current.data)? {
        Ok(is_released) => is_released,
        Err(rejection) => return Ok(Err(rejection)),
    };
    let mut version = work.successor(current);
    version.pin = Some(pin);
    version.findings.extend(findings::misissued(work, &version));
    let mut mutations = Vec::with_capacity(6);
    registration::bind(work, pin, current.person, is_released, &mut mutations)?;
    let event = EventKind::PinAllotted;
    Ok(Ok(Change::new(mutations, Some(current), version, event)))
}
