//! Delivers an outbox over the node's own links. Suspensions and the quota are drawn at random.

use std::time::Duration;

use banyan_consensus::{Clock as _, ReadLevel};
use banyan_domain::{Command, Envelope, outbox::Hold};
use banyan_outbox::vouch;
use banyan_wire::{
    command::command_to_wire,
    errors::Code,
    internal_v1::{VouchReply, VouchRequest},
    v1::ErrorDetail,
};
use openraft_rt::AsyncRuntime as _;
use rand::RngExt as _;

use super::{Client, Failure, Office, Process, lock};
use crate::sim::{
    node::{Ask, Told},
    runtime::{Simulated, now},
};

impl Process<'_> {
    pub(super) async fn drain(&self, mut courier: Client) -> Result<(), Failure> {
        courier.id = self.node.id();
        let mut installed = self.node.machine.installed();
        while self.office.has_work() || self.has_pending() {
            Simulated::sleep(Duration::from_millis(courier.rng.random_range(1..1_000))).await;
            let before = std::mem::replace(&mut installed, self.node.machine.installed());
            if before != installed && self.has_pending() {
                self.office
                    .sometimes("a snapshot was installed while items waited");
            }
            self.receive(&mut courier)?;
            self.deliver(&mut courier).await?;
            if courier.rng.random_bool(0.1)
                && courier
                    .read_at(self.node.id(), ReadLevel::Linearizable)
                    .await
            {
                self.reconcile()?;
            }
        }
        Ok(())
    }

    fn has_pending(&self) -> bool {
        lock(&self.outbox).summary().has_pending()
    }

    fn reconcile(&self) -> Result<(), Failure> {
        let (mut outbox, state) = (lock(&self.outbox), self.node.machine.state());
        if !state.is_damaged() {
            outbox.reconcile(&state.view(), 0, self.node.clock.now())?;
        }
        self.office.audit(&outbox).map(drop)
    }

    async fn deliver(&self, courier: &mut Client) -> Result<(), Failure> {
        let Some(leader) = self.node.status().and_then(|it| it.leader) else {
            return Ok(());
        };
        let limit = courier.rng.random_range(1..20);
        let Some(batch) = lock(&self.outbox).next_batch(limit, self.node.clock.now())? else {
            return Ok(());
        };
        let envelopes = self.office.admit(courier, &batch.request());
        let queued = envelopes.iter().filter_map(|it| it.command.queued());
        let sent = Vec::from_iter(queued.map(|it| it.tracking()));
        let reply = self.office.vouch(courier, leader.get(), envelopes).await;
        let Some(reply) = reply.filter(|_| courier.rng.random_bool(0.85)) else {
            self.office.sometimes("an outbox lost a reply");
            return Ok(());
        };
        let mut outbox = lock(&self.outbox);
        outbox.settle(batch, reply, self.node.clock.now())?;
        for tracking in sent {
            outbox.get(tracking)?.inspect(|it| self.office.observe(it));
        }
        Ok(())
    }
}

impl Office {
    pub(super) fn admit(&self, courier: &mut Client, request: &VouchRequest) -> Vec<Envelope> {
        let admitted = request
            .items
            .iter()
            .map(|it| vouch::admit(it, courier.rng.random()));
        admitted.collect::<Result<_, _>>().unwrap_or_else(|_| {
            self.violated("the leader does not admit an item");
            Vec::new()
        })
    }

    pub(super) async fn vouch(
        &self,
        courier: &mut Client,
        leader: u64,
        envelopes: Vec<Envelope>,
    ) -> Option<VouchReply> {
        let is_spent = now() < self.until && courier.rng.random_bool(0.02);
        let mut results = vec![vouch::over_quota(); envelopes.len()];
        let (mut places, mut proposed) = (Vec::new(), Vec::new());
        for (place, mut envelope) in envelopes.into_iter().enumerate() {
            if envelope.command.queued()?.hold.is_none() {
                if is_spent && matches!(envelope.command.plain(), Command::RegisterBirth(_)) {
                    continue;
                }
                if courier.rng.random_bool(0.1) {
                    vouch::hold(&mut envelope, Hold::OfficerSuspended);
                }
            }
            places.push(place);
            proposed.push(envelope);
        }
        let mut error = None;
        if !proposed.is_empty() {
            match courier.ask(leader, Ask::Submit(proposed.clone())).await? {
                Told::Outcomes(outcomes) => {
                    for (place, outcome) in places.into_iter().zip(&outcomes) {
                        results[place] = vouch::decided(outcome);
                    }
                    // Other clients go on to change these records.
                    let plain = |it: &Envelope| command_to_wire(&it.head, it.command.plain());
                    courier.remember(&Vec::from_iter(proposed.iter().map(plain)), &outcomes);
                }
                told => {
                    error = Some(ErrorDetail {
                        outcome_unknown: !matches!(told, Told::NotProposed(_)),
                        ..ErrorDetail::new(Code::NoQuorum, "the batch has no outcome")
                    });
                }
            }
        }
        Some(VouchReply { results, error })
    }
}
