//! Carries forward the removal of imported cards, and restrictions on cards whose import is
//! discarded. Importing their list again would otherwise make them valid.

use std::cmp::Reverse;

use crate::Command;
use crate::cards::{
    Card, CardCommand, CardKey, CardState, CardStep, CardView as _, ExistingCard, StatedExpiry,
};
use crate::engine::state::tables::Tables;
use crate::registers::rules::{Read, carried_reason, holder};

/// Final files of the discarded history, and whether each is on hold.
#[derive(Default)]
pub(super) struct Imports(Vec<(Card, bool)>);

impl Imports {
    pub(super) fn consider(&mut self, own: &dyn Tables, later: Card, on_hold: bool) -> Read<()> {
        if step(own, &later, on_hold)?.is_some() {
            self.0.push((later, on_hold));
        }
        Ok(())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn commands(mut self, own: &dyn Tables) -> Read<Vec<(String, Command)>> {
        // Newest first: each removal makes the card before it current, for its own steps. A
        // corrected row follows the removal of the mistaken one.
        let known = own.card_number(&CardKey::Total)?;
        self.0.sort_by_key(|(it, on_hold)| {
            (
                it.id.get() > known,
                Reverse(it.applied),
                it.pin,
                it.is_removed(),
                !on_hold,
            )
        });
        // A card that was removed and imported again has several files.
        self.0
            .dedup_by_key(|(it, _)| (it.id.get() > known, it.applied, it.pin, it.is_removed()));
        let mut commands = Vec::new();
        for (later, on_hold) in &self.0 {
            if let Some((step, effect)) = step(own, later, *on_hold)? {
                let command = CardCommand {
                    pin: later.pin,
                    card: step.is_management().then_some(later.id),
                    expected_version: None,
                    serial: None,
                    reason: Some(carried_reason()?),
                    objection: None,
                    step,
                };
                commands.push((
                    format!("card file {}: {effect}", later.id),
                    Command::Card(Box::new(command)),
                ));
            }
        }
        Ok(commands)
    }
}

fn step(own: &dyn Tables, later: &Card, on_hold: bool) -> Read<Option<(CardStep, &'static str)>> {
    // A state that only the list gave returns with the list.
    if !later.imported || later.version.get() == 1 {
        return Ok(None);
    }
    if let Some(before) = own.card(later.id)? {
        return Ok(match (before.state, later.state) {
            (_, state) if state != CardState::Lost && own.is_on_hold(&before)? => None,
            (state, CardState::Cancelled) if state.was_delivered() => {
                Some((CardStep::RemoveImport(later.applied), "import removed"))
            }
            // The removal of its successor has made this card current again.
            (CardState::Replaced, CardState::Lost) => Some((CardStep::ReportLost, "lost")),
            (CardState::Replaced, CardState::Held | CardState::Revoked) => {
                Some((CardStep::Hold, "held"))
            }
            _ => None,
        });
    }
    let mut card = ExistingCard::new(later.applied);
    if let Some(approval) = later.approval {
        card.expiry = approval
            .expires
            .map_or(StatedExpiry::Never, StatedExpiry::On);
    }
    card.state = match later.state {
        CardState::Lost | CardState::Revoked if later.cause.is_none() => later.state,
        _ if on_hold => CardState::Held,
        _ => return Ok(None),
    };
    card.on_hold = on_hold && card.state != CardState::Held;
    let Some(person) = holder(own, &later.pin)? else {
        return Ok(None);
    };
    for file in own.files_of(&person)? {
        if file.bears(later.pin, card.issued)
            && (file.state == card.state || own.is_on_hold(&file)?)
        {
            return Ok(None);
        }
    }
    Ok(Some((
        CardStep::Import(Box::new(card)),
        "imported again as not valid",
    )))
}
