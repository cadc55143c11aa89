//! An outbox in front of the real rules.

use banyan_domain::outbox::{Hold, Tracking, receipt};
use banyan_domain::{
    Actor, ApplyContext, CalendarDate, Envelope, FeatureLevel, IdempotencyKey, MemoryView, NodeId,
    Outcome, Position, Principal, Reason, Role, Timestamp, apply,
};
use banyan_wire::command::{command_from_wire, fingerprint};
use banyan_wire::errors::Code;
use banyan_wire::internal_v1::{VouchReply, VouchRequest, VouchResult};
use banyan_wire::v1::OutboxState::{Accepted, NeedsReview, Waiting, Withdrawn};
use banyan_wire::v1::{self, ErrorDetail, OutboxReason, OutboxState, command::Kind};
use bytes::Bytes;

use crate::*;

mod crashes;
mod delivery;
mod files;
mod intake;
mod review;

const START: Timestamp = Timestamp(1_772_323_200_000);
const DAY_MS: i64 = 86_400_000;

type Tried<T> = Result<T, Error<WriteFailure>>;

fn registrar(name: &str, area: &str) -> Actor {
    Actor {
        principal: Principal::new(name).unwrap(),
        role: Role::parse("registrar", area).unwrap(),
        admitted_by: NodeId(6),
        authentication: None,
    }
}

fn key(made: Timestamp, number: u64) -> IdempotencyKey {
    let mut random = [0; 10];
    random[2..].copy_from_slice(&number.to_be_bytes());
    IdempotencyKey::new(made, random)
}

fn form(number: u64, area: &str) -> v1::Command {
    banyan_synth::births::birth_in(1, number, CalendarDate::in_viet_nam(START), area)
}

fn request(number: u64, area: &str, command: &v1::Command) -> Envelope {
    let (head, parsed) = command_from_wire(command).unwrap();
    Envelope {
        actor: registrar("clerk", area),
        key: key(START, number),
        fingerprint: fingerprint(command),
        salt: 0,
        head,
        command: parsed,
    }
}

fn birth(number: u64) -> Envelope {
    request(number, "40", &form(number, "40"))
}

/// The death of one unregistered person, on the paper with this number.
fn death(number: u64) -> Envelope {
    let mut command = form(number, "40");
    command.kind = Some(Kind::RecordDeath(Box::new(v1::RecordDeath {
        pin: "040226000001".into(),
        death: Some(v1::Death {
            kind: v1::DeathKind::Deceased.into(),
            date: command.document.as_ref().unwrap().issued,
            place: None,
        }),
    })));
    request(number, "40", &command)
}

fn tracking(number: u64) -> Tracking {
    Tracking::of(&Principal::new("clerk").unwrap(), key(START, number))
}

fn refusal<T>(result: Tried<T>) -> Refusal {
    match result.err() {
        Some(Error::Refused(refusal)) => refusal,
        other => panic!("not refused: {other:?}"),
    }
}

fn reply(results: Vec<VouchResult>) -> VouchReply {
    let error = None;
    VouchReply { results, error }
}

struct World {
    store: MemoryStore,
    outbox: Outbox<MemoryStore>,
    centre: MemoryView,
    suspended: bool,
    now: Timestamp,
    /// Numbers log entries and new keys.
    serial: u64,
}

impl World {
    fn with(queued: impl IntoIterator<Item = Envelope>) -> Self {
        let store = MemoryStore::default();
        let mut world = Self {
            outbox: Outbox::open(store.clone(), OPEN_ITEMS_MAX).unwrap(),
            store,
            centre: MemoryView::at_level(FeatureLevel::LATEST),
            suspended: false,
            now: START,
            serial: 1_000_000,
        };
        for envelope in queued {
            world.enqueue(envelope).unwrap();
        }
        world
    }

    fn restart(&mut self) {
        self.outbox = Outbox::open(self.store.clone(), OPEN_ITEMS_MAX).unwrap();
    }

    fn enqueue(&mut self, envelope: Envelope) -> Tried<Item> {
        let area = envelope.actor.role.area();
        let intake = Intake {
            envelope,
            certificate: Bytes::new(),
            now: self.now,
            replica_time: Default::default(),
            maybe_sent: false,
        };
        self.outbox.enqueue(intake, |it| Some(it) == area)
    }

    fn reviewer(&mut self) -> Reviewer {
        self.serial += 1;
        Reviewer {
            actor: registrar("head", "40"),
            certificate: Bytes::new(),
            key: key(self.now, self.serial),
            now: self.now,
        }
    }

    fn retry(&mut self, number: u64, attempt: u32) -> Tried<Item> {
        let reviewer = self.reviewer();
        self.outbox.retry(tracking(number), reviewer, attempt, None)
    }

    fn withdraw(&mut self, number: u64) -> Tried<Item> {
        let (reviewer, reason) = (self.reviewer(), Reason::new("entered in error").unwrap());
        self.outbox.withdraw(tracking(number), reviewer, &reason)
    }

    fn apply(&mut self, envelope: &Envelope) -> Outcome {
        self.serial += 1;
        let (term, index) = (1, self.serial);
        let context = ApplyContext {
            position: Position { term, index },
            ordinal: 0,
            time: self.now,
        };
        let transition = apply(&self.centre, &context, envelope).unwrap();
        self.centre.absorb(transition.mutations);
        transition.outcome
    }

    fn batch(&mut self) -> Tried<Option<Batch>> {
        self.outbox.next_batch(BATCH_ITEMS_MAX, self.now)
    }

    fn decide(&mut self, batch: &Batch) -> VouchReply {
        self.vouch(batch.request())
    }

    fn vouch(&mut self, request: VouchRequest) -> VouchReply {
        let results = request.items.into_iter().map(|item| {
            let mut envelope = vouch::admit(&item, self.serial).unwrap();
            if self.suspended {
                vouch::hold(&mut envelope, Hold::OfficerSuspended);
            }
            vouch::decided(&self.apply(&envelope))
        });
        reply(results.collect())
    }

    fn answer(&mut self, reply: VouchReply) -> usize {
        let batch = self.batch().unwrap().unwrap();
        self.outbox.settle(batch, reply, self.now).unwrap()
    }

    fn lose_reply(&mut self) -> Tried<()> {
        let batch = self.batch()?.unwrap();
        self.decide(&batch);
        Ok(())
    }

    fn drain(&mut self) -> Tried<()> {
        while let Some(batch) = self.batch()? {
            let reply = self.decide(&batch);
            assert!(self.outbox.settle(batch, reply, self.now)? > 0);
        }
        Ok(())
    }

    fn reconcile(&mut self) -> Tried<()> {
        let mut next = Some(0);
        while let Some(after) = next {
            next = self.outbox.reconcile(&self.centre, after, self.now)?;
        }
        Ok(())
    }

    /// Restores the centre from a backup that precedes every command.
    fn restore(&mut self) {
        self.centre = MemoryView::at_level(FeatureLevel::LATEST);
    }

    /// Advances the clock and the replicated time.
    fn wait_days(&mut self, days: i64) {
        self.now.0 += days * DAY_MS;
        let key = key(self.now, 0);
        self.apply(&Envelope { key, ..death(0) });
    }

    fn item(&self, number: u64) -> v1::OutboxItem {
        let item = self.outbox.get(tracking(number)).unwrap();
        item.unwrap().to_wire_personal()
    }

    fn states(&self) -> Vec<OutboxState> {
        let all = [Waiting, Accepted, NeedsReview, Withdrawn];
        let (items, _) = self.outbox.list(&all, 0, usize::MAX, |_| true).unwrap();
        items.iter().map(Item::state).collect()
    }

    fn persons(&self) -> usize {
        self.centre.versions().count()
    }
}
