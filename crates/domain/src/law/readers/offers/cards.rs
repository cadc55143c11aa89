//! Which steps an officer may take on a card file.

use std::collections::BTreeMap;

use super::trial::unless_own;
use super::{Offer, with_case};
use crate::cards::{
    Capture, Card, CardCommand, CardRule, CardStep, CardView as _, ImagePosition, rules,
};
use crate::{Actor, Command, CommandName, Rejection, Timestamp, View, ViewFault};

/// Tries the steps among `wanted` that an office takes at the counter.
///
/// # Errors
/// The state cannot be read.
pub fn offers_on_card(
    view: &dyn View,
    actor: &Actor,
    card: &Card,
    wanted: &[CommandName],
    now: Timestamp,
) -> Result<Vec<(CommandName, Offer)>, ViewFault> {
    let person = view.person_by_pin(&card.pin)?.unwrap_or(card.person);
    let Some(holder) = view.version(person)? else {
        return Ok(Vec::new());
    };
    with_case(view, actor, &holder, now, |case| {
        let mut offers = Vec::new();
        for step in steps(card) {
            let name = step.name();
            if !wanted.contains(&name) {
                continue;
            }
            let command = CardCommand {
                pin: card.pin,
                card: Some(card.id),
                expected_version: None,
                serial: None,
                reason: None,
                objection: None,
                step,
            };
            let judged = match case.tries(command, Command::Card, rules::decide)? {
                // The form for a delivery starts with that check, so only a hold is left.
                Err(Rejection::CardRefused {
                    rule: CardRule::HolderUnverified,
                    ..
                }) => match view.holds(&holder)?.is_empty() {
                    true => Ok(()),
                    false => Err(Rejection::CardRefused {
                        rule: CardRule::CardHeld,
                        state: None,
                    }),
                },
                judged => judged,
            };
            let judged = judged.and(unless_own(case.is_own_affair));
            offers.push((name, judged.err().map_or(Offer::Allowed, Offer::Refused)));
        }
        Ok(offers)
    })
}

fn steps(card: &Card) -> [CardStep; 12] {
    let capture = Capture {
        round: card.next_round().unwrap_or_default(),
        images: BTreeMap::from([(ImagePosition::Portrait, [0; 32])]),
        missing: BTreeMap::new(),
        features: None,
    };
    [
        CardStep::Capture(capture),
        CardStep::Check,
        CardStep::Approve,
        CardStep::Deliver,
        CardStep::Spoil,
        CardStep::Return,
        CardStep::Withdraw,
        CardStep::Reject,
        CardStep::ReportLost,
        CardStep::Hold,
        CardStep::Release,
        CardStep::Revoke,
    ]
}
