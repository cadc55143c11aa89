//! What keeps an officer from taking an event back.

use super::trial::reason;
use super::with_case;
use crate::mistakes::rules::reversal;
use crate::{
    Actor, Command, PersonVersion, Rejection, RevertEvent, RevertRule, RevertStep, Timestamp,
    VersionNumber, View, ViewFault,
};

/// The rejection that a later entry would cause, as this actor would get it. `stored` is the
/// newest version of the record.
///
/// # Errors
/// The state cannot be read.
pub fn obstacle_to_reversal(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    event: VersionNumber,
    now: Timestamp,
) -> Result<Option<Rejection>, ViewFault> {
    // A request needs the least authority, but a second one is refused before it is examined.
    let step = match stored.revision.request {
        Some(_) => RevertStep::Revert,
        None => RevertStep::Request,
    };
    let revert = RevertEvent::new(step, stored.whose(), event, reason()?);
    let judged = with_case(view, actor, stored, now, |case| {
        case.tries(revert, Command::RevertEvent, reversal::decide)
    })?;
    Ok(judged.err().filter(|rejection| {
        matches!(
            rejection,
            Rejection::RevertRefused {
                rule: RevertRule::HasDependent | RevertRule::HasFinalDependent,
                ..
            }
        )
    }))
}

/// The denial that this actor would get for confirming the record's open request, such as for
/// having entered the event.
///
/// # Errors
/// The state cannot be read.
pub fn denial_of_request(
    view: &dyn View,
    actor: &Actor,
    stored: &PersonVersion,
    now: Timestamp,
) -> Result<Option<Rejection>, ViewFault> {
    let Some((asked, _)) = stored.revision.request else {
        return Ok(None);
    };
    let revert = RevertEvent {
        date: asked.date,
        ..RevertEvent::new(RevertStep::Revert, stored.whose(), asked.event, reason()?)
    };
    let judged = with_case(view, actor, stored, now, |case| {
        case.tries(revert, Command::RevertEvent, reversal::decide)
    })?;
    let is_denial = |rejection: &Rejection| matches!(rejection, Rejection::NotAllowed { .. });
    Ok(judged.err().filter(is_denial))
}
