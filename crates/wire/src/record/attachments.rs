//! The stored form of scans.

use banyan_domain::registers::attachments::{Attachment, AttachmentId, Upload};
use banyan_domain::values::Fault;
use banyan_domain::{PersonId, Provenance, VersionNumber};
use prost::Message as _;

use super::{DecodeError, decode, read_provenance, stored_provenance};
use crate::command::{actor_to_wire, read_actor};
use crate::internal_v1::StoredAttachment;
use crate::internal_v1::stored_attachment::{Decision, Event};

pub(super) fn stored_decision(it: &Provenance) -> Decision {
    Decision {
        provenance: Some(stored_provenance(it)),
        actor: Some(actor_to_wire(&it.actor)),
        term: it.position.term,
    }
}

pub(super) fn read_decision(it: Decision) -> Result<Provenance, Vec<Fault>> {
    let actor = read_actor(&it.actor.unwrap_or_default())?;
    read_provenance(&it.provenance.unwrap_or_default(), actor, it.term)
}

pub(super) fn encode(scan: &Attachment) -> Vec<u8> {
    let event = |&(PersonId(person), VersionNumber(version))| Event { person, version };
    StoredAttachment {
        upload: scan.upload.to_string(),
        events: scan.events.iter().map(event).collect(),
        attached: Some(stored_decision(&scan.attached)),
        withdrawn: scan.withdrawn.as_ref().map(stored_decision),
    }
    .encode_to_vec()
}

/// Decodes a scan.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_attachment(bytes: &[u8]) -> Result<Attachment, DecodeError> {
    let event = |it: &Event| (PersonId(it.person), VersionNumber(it.version));
    decode("scan", bytes, |it: StoredAttachment| {
        Ok(Attachment {
            upload: Upload::parse(&it.upload).map_err(|fault| vec![Fault::new("upload", fault)])?,
            events: it.events.iter().map(event).collect(),
            attached: read_decision(it.attached.unwrap_or_default())?,
            withdrawn: it.withdrawn.map(read_decision).transpose()?,
        })
    })
}

pub(super) fn encode_ids(ids: &[AttachmentId]) -> Vec<u8> {
    Vec::from_iter(ids.iter().flat_map(|it| it.0)).encode_to_vec()
}

pub(super) fn decode_ids(bytes: &[u8]) -> Result<Vec<AttachmentId>, DecodeError> {
    decode("list of scans", bytes, |it: Vec<u8>| {
        match it.as_chunks::<16>() {
            (ids, []) => Ok(ids.iter().copied().map(AttachmentId).collect()),
            _ => Err(vec![Fault::new("ids", "is incomplete")]),
        }
    })
}
