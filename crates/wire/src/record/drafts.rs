//! The stored form of drafts and aliases.

use banyan_domain::PersonId;
use banyan_domain::sharing::directory::{DirectoryValue, EntryId};
use banyan_domain::sharing::drafts::DraftVersion;
use prost::Message as _;

use super::{DecodeError, decode, read_provenance, stored_provenance};
use crate::cards::given;
use crate::command::{actor_to_wire, read_actor};
use crate::drafts::{draft_to_wire, read_draft};
use crate::internal_v1::StoredDraft;
use crate::v1;

pub(super) fn encode_draft(it: &DraftVersion) -> Vec<u8> {
    StoredDraft {
        draft: Some(draft_to_wire(&it.draft)),
        person: it.person.map_or(0, |person| person.0),
        creator: Some(actor_to_wire(&it.creator)),
        provenance: Some(stored_provenance(&it.provenance)),
        actor: Some(actor_to_wire(&it.provenance.actor)),
        term: it.provenance.position.term,
    }
    .encode_to_vec()
}

/// Decodes a version of a draft.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_draft(bytes: &[u8]) -> Result<DraftVersion, DecodeError> {
    decode("draft", bytes, |it: StoredDraft| {
        let actor = read_actor(&it.actor.unwrap_or_default())?;
        Ok(DraftVersion {
            draft: read_draft(&it.draft.unwrap_or_default())?,
            person: given(it.person).map(PersonId),
            creator: read_actor(&it.creator.unwrap_or_default())?,
            provenance: read_provenance(&it.provenance.unwrap_or_default(), actor, it.term)?,
        })
    })
}

pub(super) fn encode_alias(id: &EntryId, hidden: bool) -> Vec<u8> {
    v1::Draft {
        id: id.as_str().into(),
        hidden,
        ..Default::default()
    }
    .encode_to_vec()
}

pub(super) fn decode_alias(bytes: &[u8]) -> Result<DirectoryValue, DecodeError> {
    decode("alias", bytes, |it: v1::Draft| {
        let id = EntryId::new(&it.id).map_err(|fault| vec![fault.at("id")])?;
        Ok(DirectoryValue::Alias(id, it.hidden))
    })
}
