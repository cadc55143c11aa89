//! One queued command and its changes of state.

use banyan_domain::outbox::{Hold, Queued, Receipt, Tracking, receipt_or_direct};
use banyan_domain::{
    Actor, AreaCode, CalendarDate, Command, Envelope, IdempotencyKey, PersonId, Reason, Timestamp,
    View, ViewFault,
};
use banyan_seeded_bugs::{SeededBug, planted};
use banyan_wire::command::{command_to_wire, envelope_from_wire, envelope_to_wire};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{StoredOutboxItem, VouchResult, VouchedItem};
use banyan_wire::v1::{self, ErrorDetail, OutboxReason, OutboxState};
use bytes::Bytes;

use crate::{Refusal, vouch};

/// A command that passed the check against the local replica.
#[derive(Clone)]
pub struct Intake {
    /// The command, with the client's key and fingerprint.
    pub envelope: Envelope,
    /// The officer's certificate chain; empty after a sign-in by token.
    pub certificate: Bytes,
    /// The intake time.
    pub now: Timestamp,
    /// See [`Queued::replica_time`].
    pub replica_time: Timestamp,
    /// Whether a direct attempt ended with an unknown outcome.
    pub maybe_sent: bool,
}

/// The officer who retries or withdraws an item.
#[derive(Clone)]
pub struct Reviewer {
    /// The officer.
    pub actor: Actor,
    /// The officer's certificate chain; empty after a sign-in by token.
    pub certificate: Bytes,
    /// A new idempotency key.
    pub key: IdempotencyKey,
    /// The time of the review.
    pub now: Timestamp,
}

/// A stored item with its command parsed.
#[derive(Clone)]
pub struct Item {
    /// The stored form.
    pub stored: StoredOutboxItem,
    /// The plain command, with the actor and key of the latest attempt.
    pub envelope: Envelope,
    /// The facts of the intake.
    pub queued: Queued,
    area: AreaCode,
}

impl Item {
    pub(crate) fn new(sequence: u64, intake: Intake) -> Result<Self, Refusal> {
        let envelope = intake.envelope;
        if !envelope.command.name().is_queueable() || envelope.command.queued().is_some() {
            return Err(Refusal::Kind);
        }
        let mut item = Self {
            stored: StoredOutboxItem {
                sequence,
                ..StoredOutboxItem::default()
            },
            area: envelope.actor.role.area().ok_or(Refusal::Role)?,
            queued: Queued {
                replica_time: intake.replica_time,
                ..Queued::first(&envelope, intake.now)
            },
            envelope,
        };
        item.start(intake.certificate, intake.now);
        item.stored.maybe_sent = intake.maybe_sent;
        Ok(item)
    }

    /// Returns `None` if an outbox could not have stored this.
    #[must_use]
    pub fn parse(stored: StoredOutboxItem) -> Option<Self> {
        let mut envelope = envelope_from_wire(stored.vouched.as_ref()?.envelope.as_ref()?).ok()?;
        let queued = envelope.command.queued()?.clone();
        envelope.command = queued.command.clone();
        let area = queued.officer.role.area()?;
        (stored.state() != OutboxState::Unspecified).then_some(Self {
            stored,
            envelope,
            queued,
            area,
        })
    }

    /// The tracking number.
    #[must_use]
    pub fn tracking(&self) -> Tracking {
        self.queued.tracking()
    }

    /// The area of the officer who took it in.
    #[must_use]
    pub fn area(&self) -> AreaCode {
        self.area
    }

    /// The state.
    #[must_use]
    pub fn state(&self) -> OutboxState {
        self.stored.state()
    }

    /// The centre's decision, unless it concerns another command or province under the same key.
    pub fn receipt(&self, view: &impl View) -> Result<Option<Receipt>, ViewFault> {
        let today = CalendarDate::in_viet_nam(view.counters()?.last_time);
        let units = view.units()?.on(today);
        let province = |area| units.province_around(area);
        Ok(receipt_or_direct(view, self.tracking())?.filter(|it| {
            it.stored.fingerprint == self.envelope.fingerprint
                && it.officer.role.area().map(province) == Some(province(self.area))
        }))
    }

    /// The command as a client would send it.
    #[must_use]
    pub fn command(&self) -> v1::Command {
        command_to_wire(&self.envelope.head, &self.envelope.command)
    }

    /// The public form, without personal data or the node's name.
    #[must_use]
    pub fn to_wire(&self) -> v1::OutboxItem {
        let is_reviewed = self.queued.attempt > 1 || self.queued.hold.is_some();
        let reviewer = is_reviewed.then(|| self.envelope.actor.principal.as_str());
        v1::OutboxItem {
            tracking: self.tracking().to_string(),
            state: self.stored.state,
            reason: self.stored.reason,
            kind: self.envelope.command.name().label().to_owned(),
            officer: self.queued.officer.principal.as_str().to_owned(),
            office: self.envelope.head.office.as_str().to_owned(),
            area: self.area.as_str().to_owned(),
            intake_ms: self.queued.intake.get(),
            settled_ms: self.stored.settled_ms,
            attempt: self.queued.attempt,
            reviewed_by: reviewer.unwrap_or_default().to_owned(),
            maybe_sent: self.stored.maybe_sent,
            exported: self.stored.exported,
            ..v1::OutboxItem::default()
        }
    }

    /// [`Self::to_wire`] with the outcome, the error, the note and a newborn's name.
    #[must_use]
    pub fn to_wire_personal(&self) -> v1::OutboxItem {
        // The state and the reason already describe a hold.
        let outcome = self.stored.outcome.clone();
        let outcome = outcome.filter(|it| !rejection(it).is_some_and(is_hold));
        v1::OutboxItem {
            person_name: match &self.envelope.command {
                Command::RegisterBirth(birth) | Command::BirthWithPin(birth, _) => {
                    birth.name.full()
                }
                _ => String::new(),
            },
            outcome,
            error: self.stored.error.clone(),
            note: self.stored.note.clone(),
            discarded_pins: self.stored.discarded_pins.clone(),
            ..self.to_wire()
        }
    }

    /// Whether there is something to send to the centre.
    pub(crate) fn is_pending(&self) -> bool {
        self.state() == OutboxState::Waiting || self.stored.withdrawal_pending
    }

    /// Whether it waits to be executed, rather than to be withdrawn.
    pub(crate) fn awaits_effect(&self) -> bool {
        self.state() == OutboxState::Waiting && !self.stored.withdrawal_pending
    }

    /// Whether sending it counts against the daily quota.
    pub(crate) fn needs_quota(&self) -> bool {
        self.awaits_effect() && matches!(self.envelope.command, Command::RegisterBirth(_))
    }

    pub(crate) fn retry(
        &mut self,
        reviewer: Reviewer,
        dismissed: Option<&[PersonId]>,
    ) -> Result<(), Refusal> {
        if self.state() != OutboxState::NeedsReview {
            return Err(Refusal::NotInReview);
        }
        if self.stored.reason() == OutboxReason::ProbableDuplicate {
            let seen = &mut self.queued.seen;
            seen.extend(dismissed.ok_or(Refusal::ProbableDuplicate)?);
            seen.sort_unstable();
            seen.dedup();
        }
        self.queued.attempt = self.queued.attempt.saturating_add(1);
        self.review(reviewer, None)
    }

    pub(crate) fn withdraw(&mut self, reviewer: Reviewer, reason: &Reason) -> Result<(), Refusal> {
        if self.state() == OutboxState::Accepted {
            return Err(Refusal::Accepted);
        }
        if self.stored.maybe_sent {
            return Err(Refusal::MaybeSent);
        }
        let now = reviewer.now;
        self.review(reviewer, Some(Hold::Withdrawn))?;
        // A file may reach the centre first, so only the centre can tell which of the two counts.
        if self.stored.exported && !planted(SeededBug::ExportedItemWithdrawn) {
            self.stored.set_reason(OutboxReason::WithdrawalRequested);
        } else {
            self.stored.set_state(OutboxState::Withdrawn);
            self.stored.settled_ms = now.get();
        }
        self.stored.withdrawal_pending = true;
        self.stored.note = reason.as_str().to_owned();
        Ok(())
    }

    /// Records the centre's decision.
    pub(crate) fn settle(&mut self, mut result: VouchResult, now: Timestamp) {
        let stored = &mut self.stored;
        // The tracking number's receipt belongs to another command or province.
        if stored.withdrawal_pending
            && let Some(outcome) = &result.outcome
            && let Some(rejected) =
                rejection(outcome).filter(|it| !outcome.replayed && !is_hold(it))
        {
            result = vouch::refused(ErrorDetail::rejected(rejected.clone()));
        }
        // A withdrawal that the leader refuses to record stands, or it could never leave review.
        if stored.withdrawal_pending && result.outcome.is_none() {
            result.set_state(OutboxState::Withdrawn);
            result.set_reason(OutboxReason::Unspecified);
        }
        (stored.state, stored.reason) = (result.state, result.reason);
        stored.settled_ms = result.outcome.as_ref().map_or(now.get(), |it| it.time_ms);
        (stored.outcome, stored.error) = (result.outcome, result.error);
        (stored.maybe_sent, stored.withdrawal_pending) = (false, false);
    }

    fn review(&mut self, reviewer: Reviewer, hold: Option<Hold>) -> Result<(), Refusal> {
        reviewer.actor.role.area().ok_or(Refusal::Role)?;
        (self.envelope.actor, self.envelope.key) = (reviewer.actor, reviewer.key);
        self.queued.hold = hold;
        self.start(reviewer.certificate, reviewer.now);
        Ok(())
    }

    /// Replaces the stored form with an unsent attempt.
    fn start(&mut self, certificate: Bytes, now: Timestamp) {
        let envelope = self.queued.clone().wrap(self.envelope.clone());
        self.stored = StoredOutboxItem {
            sequence: self.stored.sequence,
            exported: self.stored.exported,
            held_for: self.stored.held_for,
            discarded_pins: std::mem::take(&mut self.stored.discarded_pins),
            state: OutboxState::Waiting.into(),
            vouched: Some(VouchedItem {
                envelope: Some(envelope_to_wire(&envelope)),
                certificate,
                shown_ms: now.get(),
            }),
            ..StoredOutboxItem::default()
        };
    }
}

fn rejection(outcome: &v1::Outcome) -> Option<&v1::Rejected> {
    match outcome.result.as_ref()? {
        v1::outcome::Result::Rejected(rejected) => Some(rejected),
        v1::outcome::Result::Accepted(_) => None,
    }
}

fn is_hold(rejected: &v1::Rejected) -> bool {
    rejected.code == Code::OutboxItemHeld.label()
}
