//! A new number for somebody whose old one says what is not so any more (Circular 59/2021/TT-BCA Art. 6).

use super::{allotment, findings};
use crate::engine::command::ReestablishPin;
use crate::engine::command::rejection::Rejection;
use crate::engine::event::EventKind;
use crate::engine::rules::work::{Decided, Work};
use crate::engine::state::view::ViewFault;
use crate::person::version::PersonVersion;
use crate::values::ids::VersionNumber;

pub(crate) fn decide(work: &Work<'_>, command: &ReestablishPin) -> Decided {
    let current = match work.on_record(&command.pin.into())? {
        Ok(current) => current,
        Err(rejection) => return Ok(Err(rejection)),
    };
    if current.version != command.expected_version {
        return Ok(Err(Rejection::VersionConflict {
            current: current.version,
        }));
    }
    // The digits of its country may have been entered wrongly, or only after the number was given.
    let is_of_another_country = findings::is_of_another_country(work.units, &current);
    if !current.is_to_be_renumbered() && !is_of_another_country {
        return Ok(Err(Rejection::PinNotDue));
    }
    if let Err(rejection) = made_due_by_others(work, &current)? {
        return Ok(Err(rejection));
    }
    allotment::give(work, &current, EventKind::PinReestablished)
}

/// Refuses an actor who has made any of the changes for which a new number is due. What others have corrected since excuses nobody.
fn made_due_by_others(
    work: &Work<'_>,
    current: &PersonVersion,
) -> Result<Result<(), Rejection>, ViewFault> {
    let mut later = current.clone();
    while later.version.get() > 1 && later.is_to_be_renumbered() {
        let before = work.version_at(current.person, VersionNumber(later.version.get() - 1))?;
        if let Err(rejection) = crate::sharing::rules::two_officers::may_follow(
            work,
            &later.provenance.actor.principal,
        )? && (before.pin.is_none()
            || !findings::due(work.units, &before, &later.data).is_empty())
        {
            return Ok(Err(rejection));
        }
        later = before;
    }
    if later.is_to_be_renumbered() {
        // The record was entered with a PIN that did not fit.
        return crate::sharing::rules::two_officers::may_follow(
            work,
            &later.provenance.actor.principal,
        );
    }
    Ok(Ok(()))
}
