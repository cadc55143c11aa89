//! Reforms of administrative units, as bytes.

use banyan_domain::values::Fault;
use banyan_domain::{Provenance, ReformNumber, ReformRecord};
use prost::Message;

use super::{DecodeError, decode, read_provenance, stored_provenance};
use crate::command::{actor_to_wire, read_actor, read_reform, reform_to_wire};
use crate::gather::Gather;
use crate::internal_v1::{StoredReform, StoredWithdrawal};

/// The value of a reform. Its number stands in the key.
#[must_use]
pub fn encode_reform(record: &ReformRecord) -> Vec<u8> {
    StoredReform {
        reform: Some(reform_to_wire(&record.reform)),
        provenance: Some(stored_provenance(&record.provenance)),
        actor: Some(actor_to_wire(&record.provenance.actor)),
        term: record.provenance.position.term,
    }
    .encode_to_vec()
}

/// A reform from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_reform(number: ReformNumber, bytes: &[u8]) -> Result<ReformRecord, DecodeError> {
    decode("reform", bytes, |stored: StoredReform| {
        read(number, &stored)
    })
}

/// Encodes the withdrawal of a reform.
#[must_use]
pub fn encode_withdrawal(provenance: &Provenance) -> Vec<u8> {
    StoredWithdrawal {
        provenance: Some(stored_provenance(provenance)),
        actor: Some(actor_to_wire(&provenance.actor)),
        term: provenance.position.term,
    }
    .encode_to_vec()
}

/// Decodes the withdrawal of a reform.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_withdrawal(bytes: &[u8]) -> Result<Provenance, DecodeError> {
    decode("withdrawal", bytes, |stored: StoredWithdrawal| {
        let actor = read_actor(&stored.actor.unwrap_or_default())?;
        read_provenance(&stored.provenance.unwrap_or_default(), actor, stored.term)
    })
}

/// A `StoredReform` without its list of units.
#[derive(prost::Message)]
struct ReformSource {
    #[prost(message, optional, tag = "2")]
    provenance: Option<crate::v1::Provenance>,
}

/// The log index at which a stored reform was entered.
///
/// # Errors
/// The bytes are not a stored reform.
pub fn decode_reform_index(bytes: &[u8]) -> Result<u64, DecodeError> {
    decode("reform", bytes, |stored: ReformSource| {
        let mut gather = Gather::default();
        let index = gather.required("provenance", stored.provenance.as_ref(), |it| {
            Ok(it.position)
        });
        gather.finish(index)
    })
}

fn read(number: ReformNumber, stored: &StoredReform) -> Result<ReformRecord, Vec<Fault>> {
    let mut gather = Gather::default();
    let actor = gather.required("actor", stored.actor.as_ref(), read_actor);
    let reform = gather.required("reform", stored.reform.as_ref(), read_reform);
    let provenance = gather.required("provenance", stored.provenance.as_ref(), |provenance| {
        let actor = actor.ok_or_else(Vec::new)?;
        read_provenance(provenance, actor, stored.term)
    });
    let whole = reform.zip(provenance);
    gather.finish(whole.map(|(reform, provenance)| ReformRecord {
        number,
        reform,
        provenance,
    }))
}
