//! Move requests whose effect was taken back.

use crate::mistakes::revision::Standing;
use crate::person::state::history;
use crate::residence::moves::{Move, MoveState};
use crate::{CommandName, PersonId, View, ViewFault};

/// Whether a person's part in a completed move request was taken back or annulled.
///
/// # Errors
/// The history cannot be read.
pub fn is_move_taken_back(
    view: &dyn View,
    request: &Move,
    person: PersonId,
) -> Result<bool, ViewFault> {
    let (MoveState::Completed, Some(closed)) = (request.state, &request.closed) else {
        return Ok(false);
    };
    let versions = history(view, person)?;
    Ok(versions.iter().any(|it| {
        it.provenance.time == closed.time
            && matches!(
                it.provenance.command,
                CommandName::RequestMove | CommandName::ConfirmMove
            )
            && Standing::of(it, &versions) == Standing::Reverted
    }))
}
