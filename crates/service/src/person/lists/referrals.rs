//! Refers the rows that only the centre may register, and keeps offices from forging a referral.

use banyan_domain::engine::Feature;
use banyan_domain::law::policy::Denial;
use banyan_domain::person::{correction_key, referral_id};
use banyan_domain::sharing::drafts::{DraftKind, DraftView as _};
use banyan_domain::{CalendarDate, Command, Envelope, VersionNumber, View as _, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::directory::entry_id;
use banyan_wire::drafts::draft_to_wire;
use banyan_wire::referral_declined;
use banyan_wire::referrals::{Referral, State};
use banyan_wire::v1::batch_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail, SubmitRequest, outcome};

use super::heads::in_doubt;
use super::{Open, Planned, Run, row_in};
use crate::pipeline::commands::batch::{authorise_at_key, parse};

/// The centre registers what a referral holds, so an office refers only through an import, which
/// checks that the person lives in its area. By itself it can only withdraw a referral.
pub(crate) fn require_unforged(envelope: &Envelope) -> Result<(), ErrorDetail> {
    let is_referral = matches!(
        envelope.command.plain(),
        Command::SaveDraft(it) if it.kind == DraftKind::Referral && !it.hidden
    );
    match is_referral && envelope.actor.role.area().is_some() {
        true => Err(ErrorDetail::denied(Denial::Role)),
        false => Ok(()),
    }
}

/// Whether a row that has this answer is to be referred instead.
pub(super) fn is_referable(submission: &SubmitRequest, answer: &Answer) -> bool {
    let Answer::Error(detail) = answer else {
        return false;
    };
    let unconfirmed = v1::Cause::of("denial", &Denial::NumberUnconfirmed).reason;
    row_in(submission).is_some_and(|it| it.refer)
        && detail.causes.iter().any(|it| it.reason == unconfirmed)
}

fn report() -> Box<v1::RowReport> {
    Box::new(v1::RowReport {
        class: v1::RowClass::New.into(),
        referred: true,
        ..Default::default()
    })
}

impl Run<'_> {
    /// Plans the referral of a refused row, or answers from the one that it has. A row that cannot
    /// be referred keeps its refusal.
    pub(super) fn refer(
        &mut self,
        view: &ReadView,
        today: CalendarDate,
        row: Open,
    ) -> Result<Option<Planned>, ViewFault> {
        let Some(mut referral) = self.referral_of(view, &row)? else {
            return Ok(None);
        };
        referral.import.clone_from(&self.request.import_id);
        let Ok(id) = entry_id(&referral.id) else {
            return Ok(None);
        };
        let stored = view.draft(DraftKind::Referral, &id, None)?;
        let stored = stored.map(|it| draft_to_wire(&it.draft));
        referral.version = stored.as_ref().map_or(0, |it| it.version);
        let same =
            (stored.as_ref().and_then(Referral::of)).filter(|it| it.has_values_of(&referral));
        let answer = match same.map(|it| it.state) {
            Some(State::Waiting) => Answer::Outcome(v1::Outcome {
                replayed: true,
                result: Some(outcome::Result::Accepted(Default::default())),
                row: Some(report()),
                ..Default::default()
            }),
            Some(State::Declined { .. }) => in_doubt(referral_declined()),
            // A confirmed row is new again only if its record was voided.
            Some(State::Confirmed { .. } | State::Withdrawn) | None => {
                let key = correction_key(row.sent.key, VersionNumber(referral.version));
                let save = SubmitRequest {
                    idempotency_key: key.as_bytes().to_vec().into(),
                    command: Some(referral.saved_as(State::Waiting, None)),
                    ..Default::default()
                };
                let units = view.units()?.on(today);
                let parsed = parse(&self.actor, &save, row.sent.salt);
                match parsed.and_then(|it| authorise_at_key(units, it)) {
                    Ok(envelope) => {
                        self.answers[row.at] = None;
                        return Ok(Some(Planned {
                            row,
                            envelope,
                            report: report(),
                        }));
                    }
                    Err(detail) => Answer::Error(detail),
                }
            }
        };
        self.answers[row.at] = Some(answer);
        Ok(None)
    }

    fn referral_of(&self, view: &ReadView, row: &Open) -> Result<Option<Referral>, ViewFault> {
        let command = self.request.submissions[row.at].command.as_ref();
        if let Some((area, form)) = self.actor.role.area().zip(row.sent.command.registration())
            && Feature::ReferredRows.is_on(view.features()?)
        {
            let mut counters = view.counters()?;
            let keyed = referral_id(&counters, area, form);
            // The registry's first command makes the key, so its first batch had none.
            counters.opening = None;
            let unkeyed = referral_id(&counters, area, form);
            let earlier = match entry_id(&unkeyed) {
                Ok(id) => view.draft(DraftKind::Referral, &id, None)?,
                Err(_) => None,
            };
            let id = if earlier.is_some() { unkeyed } else { keyed };
            return Ok(command.and_then(|it| Referral::new(id, it.clone())));
        }
        Ok(None)
    }
}
