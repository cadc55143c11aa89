//! Keeps the cards that a discarded history invalidated from becoming valid through a restore.

mod imports;

use crate::cards::revoked_signers;
use crate::cards::{
    Card, CardCause, CardCommand, CardSettings, CardState, CardStep, CardView as _,
};
use crate::engine::state::tables::Tables;
use crate::registers::rules::{Read, Restriction, by_restore, carried_reason};
use crate::{Command, CommandName, Timestamp, VersionNumber};
use imports::Imports;

pub(super) fn find(
    own: &dyn Tables,
    later: &dyn Tables,
    since: Timestamp,
) -> Read<Option<Restriction>> {
    use CardState::{Cancelled, Held, Lost, Rejected, Replaced, Revoked};
    let (mut cards, mut imports) = (Vec::new(), Imports::default());
    let restricted = [Held, Replaced, Lost, Revoked, Rejected, Cancelled];
    for (state, id) in later.card_files(&restricted, since)? {
        let before = own.card(id)?;
        if before.as_ref().is_some_and(|it| it.state == state) {
            continue;
        }
        let mut card = later.referenced_card(id)?;
        let last = later.card_event(id, card.version)?.provenance;
        if last.time < since {
            continue;
        }
        let on_hold = later.is_on_hold(&card)?;
        let report = later.invalidation(&card)?;
        // Voiding closes the record as a merge does, but stores no cause.
        if state == Revoked && report.is_none() && was_voided(later, &card)? {
            card.cause = Some(CardCause::Merged);
        }
        // A loss or revocation outlasts the removal of its import.
        if let Some(report) = report.as_ref().filter(|_| card.is_removed()) {
            imports.consider(own, card.clone(), false)?;
            card.state = report.state;
        }
        let was = before.as_ref().map(|it| it.state);
        // The removal of its successor passes that report on again.
        let is_passed_on = was == Some(Replaced)
            && matches!(state, Lost | Revoked)
            && report.is_none()
            && card.cause.is_none();
        // A delivery happened at a counter, whereas a newer import may be the mistake.
        let holds = on_hold || state == Replaced && last.command == CommandName::DeliverCard;
        if before.is_some_and(|it| !steps(&it, &card, holds).is_empty()) {
            cards.push((card, holds));
        } else if !is_passed_on {
            imports.consider(own, card, on_hold)?;
        }
    }
    let signers = &revoked_signers(later)? - &revoked_signers(own)?;
    if signers.is_empty() && cards.is_empty() && imports.is_empty() {
        return Ok(None);
    }
    Ok(Some(by_restore(move |view| {
        let mut all = commands(view, &cards, imports)?;
        for signer in &signers - &revoked_signers(view)? {
            let settings = CardSettings {
                revoked_signers: [signer].into(),
                ..Default::default()
            };
            let command = Command::ConfigureCards(Box::new(settings));
            all.push((format!("card signer {signer}: revoked"), command));
        }
        Ok(all)
    })))
}

/// Whether the voiding of its holder's record changed a file.
fn was_voided(view: &dyn Tables, card: &Card) -> Read<bool> {
    for version in (2..=card.version.get()).rev().map(VersionNumber) {
        if view.card_event(card.id, version)?.provenance.command == CommandName::VoidRecord {
            return Ok(true);
        }
    }
    Ok(false)
}

/// `cards` are the final files of the discarded history, and whether each is on hold.
fn commands(
    view: &dyn Tables,
    cards: &[(Card, bool)],
    imports: Imports,
) -> Read<Vec<(String, Command)>> {
    let mut commands = Vec::new();
    for (later, on_hold) in cards {
        let own = view.referenced_card(later.id)?;
        for (step, effect) in steps(&own, later, *on_hold) {
            let command = CardCommand {
                pin: own.pin,
                card: Some(own.id),
                expected_version: None,
                serial: own.serial(),
                reason: Some(carried_reason()?),
                objection: None,
                step,
            };
            commands.push((
                format!("card file {}: {effect}", own.id),
                Command::Card(Box::new(command)),
            ));
        }
    }
    // Imports and removals change which card the steps above would apply to.
    commands.extend(imports.commands(view)?);
    Ok(commands)
}

/// The steps that make the restored file `own` at least as restricted as `later`.
fn steps(own: &Card, later: &Card, on_hold: bool) -> Vec<(CardStep, &'static str)> {
    use CardState::{Active, Held, Lost, Printing, Produced, Rejected, Replaced, Revoked};

    match (own.state, later.state) {
        (Active, Lost) if !on_hold => vec![(CardStep::ReportLost, "lost")],
        (Held, Lost) if !on_hold => vec![
            (CardStep::Release, "released"),
            (CardStep::ReportLost, "lost"),
        ],
        (Active, Held) if on_hold => vec![(CardStep::Hold, "held")],
        (Active, Replaced) if on_hold => {
            vec![(CardStep::Hold, "held, because it was later replaced")]
        }
        // A held card cannot be reported lost.
        (Active, Lost | Revoked) if later.cause.is_none() && on_hold => {
            vec![(CardStep::Hold, "held"), (CardStep::Revoke, "revoked")]
        }
        (Active | Held, Lost | Revoked) if later.cause.is_none() => {
            vec![(CardStep::Revoke, "revoked")]
        }
        // The change to the person's record may be what the restore undoes, and a hold can end.
        (Active, Revoked) => vec![(
            CardStep::Hold,
            "held, because a discarded change to the record had revoked it",
        )],
        (state, Rejected) if state.is_open() => vec![(CardStep::Reject, "rejected")],
        (Printing | Produced, Held | Lost | Revoked) => vec![(
            CardStep::Spoil,
            "spoiled, because the card was later lost, held or revoked",
        )],
        _ => Vec::new(),
    }
}
