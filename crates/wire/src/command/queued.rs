//! The log's encoding of a queued command. It is part of the envelope, which clients never send.

use banyan_domain::outbox::{Hold, Queued};
use banyan_domain::values::Fault;
use banyan_domain::{Command, PersonId, Timestamp};
use bytes::Bytes;

use super::{actor_to_wire, key_from_wire, read_actor};
use crate::gather::Gather;
use crate::internal_v1::QueuedAttempt;

pub(super) fn to_wire(queued: &Queued) -> Box<QueuedAttempt> {
    Box::new(QueuedAttempt {
        officer: Some(actor_to_wire(&queued.officer)),
        idempotency_key: Bytes::copy_from_slice(queued.key.as_bytes()),
        intake_ms: queued.intake.get(),
        replica_time_ms: queued.replica_time.get(),
        attempt: queued.attempt,
        hold: queued.hold.map_or(0, Hold::code),
        seen: queued.seen.iter().map(|it| it.get()).collect(),
    })
}

pub(super) fn read(it: &QueuedAttempt, command: Command) -> Result<Command, Vec<Fault>> {
    let mut gather = Gather::default();
    let officer = gather.required("officer", it.officer.as_ref(), read_actor);
    let key = key_from_wire(&it.idempotency_key).map_err(|fault| vec![fault]);
    let key = gather.nested("", key);
    let hold = (it.hold != 0).then(|| gather.code("hold", it.hold, Hold::from_code));
    gather.finish(officer.zip(key).map(|(officer, key)| {
        Command::Queued(Box::new(Queued {
            command,
            officer,
            key,
            intake: Timestamp(it.intake_ms),
            replica_time: Timestamp(it.replica_time_ms),
            attempt: it.attempt,
            hold: hold.flatten(),
            seen: it.seen.iter().copied().map(PersonId).collect(),
        }))
    }))
}
