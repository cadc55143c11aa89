//! The one right that depends on a record's history: settling the address of a split ward.

use crate::person::state::reading::current;
use crate::person::state::reading::guardianship::as_stored;
use crate::units::may_settle;
use crate::values::address::streets_agree;
use crate::{CalendarDate, Command, Envelope, PersonData, PersonVersion, UnitsOn, View, ViewFault};

/// Whether a command only puts an unsettled home into one of its ward's successors, in the
/// registrar's own area. That needs no consent from the successor that counts the person so far.
pub(crate) fn settles(
    view: &dyn View,
    units: UnitsOn<'_>,
    envelope: &Envelope,
    person: &PersonVersion,
    day: CalendarDate,
) -> Result<bool, ViewFault> {
    let Some(area) = envelope.actor.role.area() else {
        return Ok(false);
    };
    let home = match &envelope.command {
        Command::RegisterHousehold(it) => it.place.as_ref(),
        Command::CorrectPerson(it) => {
            let stored = as_stored(view, person, it, day)?;
            let stored = match &stored {
                Some(sent) => current::as_stored(view, person, sent, day)?,
                None => current::as_stored(view, person, it, day)?,
            }
            .or(stored);
            let data = stored.as_ref().map_or(&it.data, |it| &it.data);
            only_moves(&person.data, data).then_some(&it.data.permanent_residence)
        }
        _ => None,
    };
    let home = home.filter(|it| {
        units.lies_in(it, area) && streets_agree(it, &person.data.permanent_residence)
    });
    home.and_then(|it| units.of(it).next())
        .map_or(Ok(false), |unit| may_settle(view, units, person, unit))
}

fn only_moves(before: &PersonData, after: &PersonData) -> bool {
    let mut moved = before.clone();
    moved.permanent_residence = after.permanent_residence.clone();
    if after.current_residence == after.permanent_residence {
        moved.current_residence = after.current_residence.clone();
    }
    before.permanent_residence != after.permanent_residence && moved == *after
}
