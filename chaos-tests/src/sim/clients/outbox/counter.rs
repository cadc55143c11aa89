//! Registrars who queue, repeat, retry and withdraw commands.

use std::time::Duration;

use banyan_consensus::Clock as _;
use banyan_domain::outbox::{Tracking, receipt};
use banyan_domain::values::limits::KEY_WINDOW_MS;
use banyan_domain::{
    Actor, CalendarDate, Envelope, IdempotencyKey, NodeId, Principal, Reason, Role, Timestamp,
    View as _,
};
use banyan_drill::load::commands;
use banyan_outbox::{Error, Intake, Reviewer, WriteFailure};
use banyan_wire::{command::command_to_wire, v1};
use bytes::Bytes;
use openraft_rt::AsyncRuntime as _;
use rand::{RngExt as _, seq::IndexedRandom as _};

use super::{Client, Failure, Process, lock};
use crate::sim::{
    clock::true_time,
    node::Ask,
    runtime::{Simulated, now},
};

/// No simulated reform abolishes this province, and the drills' stays are in it.
const PROVINCE: &str = "01";
/// How many of the latest requests may be entered again.
const RECENT: usize = 20;

impl Process<'_> {
    pub(super) async fn serve(&self, mut clerk: Client) -> Result<(), Failure> {
        while now() < self.office.until {
            if clerk.rng.random_bool(0.04) {
                let failures = [WriteFailure::Lost, WriteFailure::Unconfirmed];
                let failure = failures[clerk.rng.random_range(0..2)];
                let successes = clerk.rng.random_range(0..4);
                self.office.store.fail_after(successes, failure);
            }
            if clerk.rng.random_bool(0.05) {
                self.export(&mut clerk)?;
            }
            let result = match clerk.rng.random_range(0..10) {
                0..5 => self.take_in(&mut clerk).await,
                5 => self.repeat(&mut clerk).await,
                _ => self.review(&mut clerk),
            };
            if !matches!(result, Err(Error::Refused(_))) {
                result?;
            }
            Simulated::sleep(Duration::from_millis(clerk.rng.random_range(1..400))).await;
        }
        Ok(())
    }

    fn registrar(&self, clerk: &mut Client) -> Option<Actor> {
        let name = ["clerk-1", "clerk-2"].choose(&mut clerk.rng)?;
        Some(Actor {
            principal: Principal::new(name).ok()?,
            role: Role::parse("registrar", PROVINCE).ok()?,
            admitted_by: NodeId(self.node.id()),
            authentication: None,
        })
    }

    fn recent(&self, clerk: &mut Client) -> Option<Envelope> {
        let requests = &lock(&self.office.ledger).requests;
        let recent = &requests[requests.len().saturating_sub(RECENT)..];
        recent.choose(&mut clerk.rng).cloned()
    }

    fn command(&self, clerk: &mut Client) -> Option<v1::Command> {
        let (seed, index) = (clerk.seed, clerk.next_index());
        let day = CalendarDate::new(2026, 2, 25).ok()?;
        let birth = commands::birth(seed, index, day, Some(PROVINCE));
        Some(match clerk.rng.random_range(0..10) {
            0 => commands::death(&clerk.draw()?.0, seed, index),
            1 => commands::stay(&clerk.draw()?.0, seed, index, false),
            2..4 => commands::visit(&clerk.draw()?.0, seed, index),
            // The same event on another paper.
            4 => {
                let earlier = self.recent(clerk)?;
                let mut command = command_to_wire(&earlier.head, &earlier.command);
                command.document.as_mut()?.number = birth.document?.number;
                command
            }
            _ => birth,
        })
    }

    fn request(&self, clerk: &mut Client) -> Option<Envelope> {
        let command = self.command(clerk)?;
        let mut envelope = clerk.envelope(&command)?;
        envelope.actor = self.registrar(clerk)?;
        // A key about to expire stands for an outage of 30 days.
        if clerk.rng.random_bool(0.2) {
            let made = true_time(now()).get() - KEY_WINDOW_MS + clerk.rng.random_range(0..1_000);
            envelope.key = IdempotencyKey::new(Timestamp(made), clerk.rng.random());
        }
        Some(envelope)
    }

    async fn take_in(&self, clerk: &mut Client) -> Result<(), Failure> {
        let Some(envelope) = self.request(clerk) else {
            return Ok(());
        };
        lock(&self.office.ledger).requests.push(envelope.clone());
        let maybe_sent = clerk.rng.random_bool(0.25);
        if maybe_sent {
            send_directly(clerk, &envelope).await;
        }
        self.enqueue(envelope, maybe_sent)
    }

    /// A client sends a request again, to this office or to the leader.
    async fn repeat(&self, clerk: &mut Client) -> Result<(), Failure> {
        let Some(envelope) = self.recent(clerk) else {
            return Ok(());
        };
        let tracking = Tracking::of(&envelope.actor.principal, envelope.key);
        lock(&self.office.ledger).repeated.insert(tracking);
        if clerk.rng.random() {
            return self.enqueue(envelope, false);
        }
        send_directly(clerk, &envelope).await;
        Ok(())
    }

    fn enqueue(&self, envelope: Envelope, maybe_sent: bool) -> Result<(), Failure> {
        let counters = self.node.machine.state().view().counters();
        let area = envelope.actor.role.area();
        let intake = Intake {
            envelope,
            certificate: Bytes::new(),
            now: self.node.clock.now(),
            replica_time: counters.unwrap_or_default().last_time,
            maybe_sent,
        };
        let item = lock(&self.outbox).enqueue(intake, |it| Some(it) == area)?;
        let mut ledger = lock(&self.office.ledger);
        let queued = ledger.queued.entry(self.office.site).or_default();
        queued.insert(item.tracking());
        Ok(())
    }

    /// Tries to retry or withdraw any open item, including one in flight.
    fn review(&self, clerk: &mut Client) -> Result<(), Failure> {
        let mut outbox = lock(&self.outbox);
        let (open, _) = outbox.list(&[], 0, usize::MAX, |_| true)?;
        let (Some(item), Some(actor), Ok(reason)) = (
            open.choose(&mut clerk.rng),
            self.registrar(clerk),
            Reason::new("entered in error"),
        ) else {
            return Ok(());
        };
        let (tracking, now) = (item.tracking(), self.node.clock.now());
        let reviewer = Reviewer {
            actor,
            certificate: Bytes::new(),
            key: IdempotencyKey::new(now, clerk.rng.random()),
            now,
        };
        if clerk.rng.random_bool(0.4) {
            if outbox.withdraw(tracking, reviewer, &reason)?.state() == v1::OutboxState::Withdrawn {
                lock(&self.office.ledger).withdrawn.insert(tracking);
            }
            return Ok(());
        }
        // The replica may lag, or be damaged by a fault.
        let receipt = receipt(&self.node.machine.state().view(), tracking);
        let candidates = receipt.ok().flatten().map(|it| it.candidates);
        outbox.retry(
            tracking,
            reviewer,
            item.queued.attempt,
            candidates.as_deref(),
        )?;
        Ok(())
    }
}

/// An ordinary write whose reply is lost.
async fn send_directly(clerk: &mut Client, envelope: &Envelope) {
    let leader = clerk.nation.leader().map_or(1, |(node, _)| node.id());
    clerk.ask(leader, Ask::Submit(vec![envelope.clone()])).await;
}
