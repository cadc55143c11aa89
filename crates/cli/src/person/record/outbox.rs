//! Queued commands as text.

use banyan_wire::errors::Code;
use banyan_wire::json::outbox::{accepted, error};
use banyan_wire::json::{date, word};
use banyan_wire::person::birth_data;
use banyan_wire::v1::{self, OutboxReason, OutboxState, command::Kind};

use super::{Rows, field_rows};
use crate::residence::guests;
use crate::shell::moment;
use crate::shell::output::{table, text_of};
use crate::units::names::Named;

pub(crate) fn list(items: &[v1::OutboxItem]) -> String {
    let mut table = table(["tracking", "queued", "command", "person", "office", "state"]);
    for it in items {
        let (intake, state) = (moment::local(it.intake_ms), state(it));
        table.add_row([
            &it.tracking,
            &intake,
            &it.kind,
            &it.person_name,
            &it.office,
            &state,
        ]);
    }
    text_of(&table)
}

pub(crate) fn card(item: &v1::OutboxItem, units: &Named) -> String {
    let mut rows = Rows::new(units);
    rows.row("tracking", &item.tracking);
    rows.row("state", &state(item));
    if let Some(error) = error(item) {
        rows.row("cause", &format!("{}: {}", error.code, error.message));
    }
    if item.state() == OutboxState::NeedsReview {
        rows.row("next", next_step(item));
    }
    if let Some(accepted) = accepted(item) {
        rows.row("number (PIN)", &accepted.pin);
        if accepted.stay != 0 {
            let late = if accepted.late { ": reported late" } else { "" };
            rows.row("stay", &format!("{}{late}", guests::stay_numbers(accepted)));
        }
        for finding in &accepted.findings {
            rows.row("finding", &format!("{} in {}", finding.code, finding.field));
        }
    }
    rows.row("discarded PIN", &item.discarded_pins.join(", "));
    rows.row("command", &item.kind);
    rows.row("person", &item.person_name);
    let intake = moment::local(item.intake_ms);
    rows.row(
        "queued",
        &format!("{intake} by {}, {}", item.officer, item.office),
    );
    rows.row("node", &item.node);
    if item.settled_ms != 0 {
        rows.row("decided", &moment::local(item.settled_ms));
    }
    rows.row("reviewed by", &item.reviewed_by);
    rows.row("note", &item.note);
    if let Some(command) = item.command.clone() {
        entered(&mut rows, command);
    }
    let mut text = rows.text();
    if !item.candidates.is_empty() {
        text += "\n\nThis may be the same person as:\n";
        text += &super::list(&item.candidates);
    }
    text
}

fn next_step(item: &v1::OutboxItem) -> &'static str {
    match (item.reason(), error(item).and_then(|it| it.known_code())) {
        (OutboxReason::ProbableDuplicate, _) => "withdraw it, or retry with --not-duplicate",
        (OutboxReason::OfficerSuspended, _) => "another registrar checks the paper and retries",
        (OutboxReason::KeyExpired, _) => "retry it",
        (OutboxReason::Undone, _) => "retry it, and replace any documents that were issued",
        (_, Some(Code::NotAllowedAtDecision)) => {
            "if the person has moved away, withdraw it and pass the paper to their new office"
        }
        (_, Some(Code::PersonNotFound)) => "withdraw it, and look for another record of the person",
        (_, Some(Code::VersionConflict)) => {
            "check `person history` and `residence get`, then retry or withdraw it"
        }
        (_, Some(Code::FormAlreadyRegistered)) => "check the existing entry, then withdraw it",
        _ => "remove the cause and retry it, or withdraw it",
    }
}

fn entered(rows: &mut Rows<'_>, command: v1::Command) {
    let day = |it: Option<v1::Date>| it.as_ref().map(date).unwrap_or_default();
    rows.row("document", &command.document.unwrap_or_default().number);
    let period = |from, until| format!("{from} to {}", day(until));
    let (pin, place, when) = match command.kind {
        Some(Kind::RegisterBirth(it)) => {
            return field_rows(rows, birth_data(*it), v1::LinkEnding::Unspecified);
        }
        Some(Kind::RecordDeath(it)) => {
            let death = it.death.unwrap_or_default();
            (it.pin, death.place, day(death.date))
        }
        Some(Kind::RegisterStay(it)) => (it.pin, it.place, period(day(it.from), it.until)),
        Some(Kind::NotifyStay(it)) => (
            Vec::from_iter(it.all_guests().iter().map(guests::describe)).join("; "),
            it.place,
            period(moment::local(it.arrived_ms), it.until),
        ),
        _ => return,
    };
    rows.row("entered for", &pin);
    rows.row("when", &when);
    rows.place("where", place.as_ref());
}

pub(crate) fn state(item: &v1::OutboxItem) -> String {
    let state = word(item.state().as_str_name(), "OUTBOX_STATE_").replace('_', " ");
    let reason = match item.reason() {
        OutboxReason::Rejected => "rejected by the registry",
        OutboxReason::OfficerSuspended => "the officer is no longer authorised",
        OutboxReason::KeyExpired => "its key has expired",
        OutboxReason::ProbableDuplicate => "probable duplicate",
        OutboxReason::Refused => "could not be processed",
        OutboxReason::Undone => "discarded by a restore or recovery",
        OutboxReason::WithdrawalRequested => "withdrawal requested",
        OutboxReason::Quota => "the daily quota is used up",
        OutboxReason::Unspecified if item.maybe_sent && item.state() == OutboxState::Waiting => {
            "may have reached the centre"
        }
        OutboxReason::Unspecified
            if item.state() == OutboxState::Accepted && !item.note.is_empty() =>
        {
            "the withdrawal came too late, so the registration stands"
        }
        OutboxReason::Unspecified => return state,
    };
    format!("{state}: {reason}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_next_step_depends_on_the_cause() {
        for (code, advice) in [
            (Code::NotAllowedAtDecision, "new office"),
            (Code::PersonNotFound, "another record"),
            (Code::OutboxFull, "remove the cause"),
        ] {
            let item = v1::OutboxItem {
                state: OutboxState::NeedsReview.into(),
                reason: OutboxReason::Refused.into(),
                error: Some(v1::ErrorDetail::new(code, "")),
                ..Default::default()
            };
            assert!(next_step(&item).contains(advice), "{code:?}");
        }
    }
}
