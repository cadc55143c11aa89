//! The stored receipt of a queued command.

use banyan_domain::outbox::Receipt;
use banyan_domain::{CommandName, Office, PersonId, Principal, Timestamp};
use prost::Message as _;

use super::{DecodeError, decode, decode_outcome, encode_outcome};
use crate::command::{actor_to_wire, read_actor};
use crate::gather::Gather;
use crate::internal_v1::StoredReceipt;

pub(super) fn encode_receipt(it: &Receipt) -> Vec<u8> {
    StoredReceipt {
        command: it.kind.code(),
        officer: Some(actor_to_wire(&it.officer)),
        office: it.office.as_str().into(),
        intake_ms: it.intake.get(),
        attempt: it.attempt,
        reviewed_by: it.reviewed_by.as_ref().map_or("", |it| it.as_str()).into(),
        candidates: it.candidates.iter().map(|it| it.get()).collect(),
        outcome: encode_outcome(&it.stored).into(),
    }
    .encode_to_vec()
}

/// Decodes a receipt.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_receipt(bytes: &[u8]) -> Result<Receipt, DecodeError> {
    decode("receipt", bytes, |it: StoredReceipt| {
        let mut gather = Gather::default();
        let kind = gather.code("command", it.command, CommandName::from_code);
        let officer = gather.required("officer", it.officer.as_ref(), read_actor);
        let office = gather.value("office", Office::new(&it.office));
        let reviewed_by = gather.optional("reviewed_by", &it.reviewed_by, Principal::new);
        let stored = decode_outcome(&it.outcome);
        let stored = stored.map_err(|error| gather.add("outcome", error.to_string()));
        let whole = move || {
            Some(Receipt {
                kind: kind?,
                officer: officer?,
                office: office?,
                intake: Timestamp(it.intake_ms),
                attempt: it.attempt,
                reviewed_by,
                candidates: it.candidates.into_iter().map(PersonId).collect(),
                stored: stored.ok()?,
            })
        };
        gather.finish(whole())
    })
}
