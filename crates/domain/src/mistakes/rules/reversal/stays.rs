//! Reads back what an event did to the terms of a temporary residence.

use std::sync::Arc;

use super::event::Party;
use super::fields;
use super::parting::pin_of;
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::{CalendarDate, Command, CommandName, EndStay, PersonVersion, TemporaryStay};

/// Whether a command registers or ends the stays of a family as one event.
pub(super) fn is_joint(work: &Work<'_>, event: &PersonVersion) -> bool {
    use CommandName::{ConfirmMove, EndStay, RegisterStay, RequestMove};
    work.has(Feature::StayTerms)
        && matches!(
            event.provenance.command,
            RegisterStay | EndStay | RequestMove | ConfirmMove
        )
}

/// Restores the terms from before an event, and keeps what has changed in them since.
pub(super) fn restore(work: &Work<'_>, party: &mut Party) {
    // Correcting a stay's date recomputes its terms, so use that version as the baseline.
    // Correcting a move's date does not.
    let is_move = party.before.official_residence() != party.made.official_residence();
    let redates = |it: &&PersonVersion| {
        !is_move
            && it
                .revision
                .amends
                .iter()
                .any(|it| it.event == party.made.version)
    };
    let made = &party
        .stored
        .iter()
        .find(redates)
        .unwrap_or(&party.made)
        .data;
    let (now, before) = (&party.next.data, &party.before.data);
    let has_changed = now.temporary_residence != made.temporary_residence;
    let stay = match has_changed && work.has(Feature::StayTerms) {
        true => TemporaryStay::without_change(now, before, made, work.today()),
        false => before.temporary_residence.clone(),
    };
    Arc::make_mut(&mut party.next.data).temporary_residence = stay;
}

/// The term that an event registered, renewed or ended.
pub(super) fn term<'a>(
    before: &'a PersonVersion,
    made: &'a PersonVersion,
) -> Option<&'a TemporaryStay> {
    let now = made.data.temporary_residence.as_ref();
    if made.provenance.command != CommandName::EndStay {
        return now.map(|stay| made.since.and_then(|day| stay.on(day)).unwrap_or(stay));
    }
    let is_gone = |old: &&TemporaryStay| {
        now.is_none_or(|stay| stay.terms().all(|term| term.from() != old.from()))
    };
    let mut earlier = before.data.temporary_residence.as_ref()?.terms();
    earlier.rfind(is_gone)
}

/// Returns the command that enters one person's stay or absence, or its end, again.
pub(super) fn command_of(work: &Work<'_>, party: &Party) -> Option<Command> {
    if let Some(stay) = fields::stay_begun(party) {
        return Some(Command::RegisterStay(Box::new(stay)));
    }
    let mut end = match party.made.provenance.command {
        CommandName::EndAbsence => EndStay::new(pin_of(party)?, true),
        CommandName::EndStay => EndStay::new(pin_of(party)?, false),
        _ => return None,
    };
    if !end.absence && work.has(Feature::StayTerms) {
        let ended = term(&party.before, &party.made)?;
        let last_day = party.date().map(CalendarDate::previous);
        let stay = party.before.data.temporary_residence.as_ref();
        end.from = ended
            .from()
            .filter(|_| stay.is_some_and(|it| !it.earlier().is_empty()));
        end.last_day = last_day.filter(|last| ended.has_begun(*last));
    }
    Some(Command::EndStay(Box::new(end)))
}
