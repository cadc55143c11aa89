//! The stored form of the directory.

use banyan_domain::sharing::directory::{
    Approval, Correction, DirectoryKey, DirectoryValue, EntryId, EntryVersion, Resolution,
};
use banyan_domain::values::Fault;
use banyan_domain::{Locality, Place, Reason, Timestamp, VersionNumber};
use prost::Message as _;

use super::{
    DecodeError, applications, attachments, decode, drafts, read_provenance, stored_provenance,
};
use crate::command::{actor_to_wire, read_actor};
use crate::directory::{
    correction_to_wire, read_entry, read_officer, read_search, read_terms, version_to_wire,
};
use crate::gather::Gather;
use crate::internal_v1::{StoredApproval, StoredApprovals, StoredDirectoryVersion};
use crate::person::{place_to_wire, read_place};
use crate::{moves, v1};

/// Encodes a value of the directory.
#[must_use]
pub fn encode_directory_value(value: &DirectoryValue) -> Vec<u8> {
    match value {
        DirectoryValue::Entry(it) => StoredDirectoryVersion {
            version: Some(v1::DirectoryVersion {
                provenance: Some(stored_provenance(&it.provenance)),
                ..version_to_wire(it)
            }),
            actor: Some(actor_to_wire(&it.provenance.actor)),
            term: it.provenance.position.term,
        }
        .encode_to_vec(),
        DirectoryValue::Draft(it) => drafts::encode_draft(it),
        DirectoryValue::Alias(id, hidden) => drafts::encode_alias(id, *hidden),
        DirectoryValue::Attachment(it) => attachments::encode(it),
        DirectoryValue::Attachments(ids) => attachments::encode_ids(ids),
        DirectoryValue::ParentBars(bars) => super::parent_bars::encode(bars),
        DirectoryValue::Move(it) => moves::to_stored(it).encode_to_vec(),
        DirectoryValue::Receipt(it) => super::receipt::encode_receipt(it),
        DirectoryValue::Application(application) => {
            applications::to_stored(application).encode_to_vec()
        }
        DirectoryValue::Applications(ids) => applications::ids_to_stored(ids, None).encode_to_vec(),
        DirectoryValue::ApplicationEvent(id, state) => {
            applications::ids_to_stored(&[*id], Some(*state)).encode_to_vec()
        }
        DirectoryValue::Figures(figures) => {
            crate::applications::figures_to_wire(figures).encode_to_vec()
        }
        DirectoryValue::Reserved => Vec::new(),
        DirectoryValue::Number(number) => number.encode_to_vec(),
        DirectoryValue::Approvals(all) => {
            let approvals = all.iter().map(|it| StoredApproval {
                search: it.search.to_vec().into(),
                approver: it.approver.as_str().into(),
                time_ms: it.time.get(),
            });
            StoredApprovals {
                approvals: approvals.collect(),
            }
            .encode_to_vec()
        }
        DirectoryValue::Officer(id) => id.as_str().to_owned().encode_to_vec(),
        DirectoryValue::Correction(it) => correction_to_wire(it).encode_to_vec(),
        DirectoryValue::Locality(it) => place_to_wire(&it.place())
            .unwrap_or_default()
            .encode_to_vec(),
    }
}

/// Decodes the value stored under a key of this kind.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_directory_value(
    key: &DirectoryKey,
    bytes: &[u8],
) -> Result<DirectoryValue, DecodeError> {
    match key {
        DirectoryKey::Entry(..) => decode_directory_entry(bytes)
            .map(Box::new)
            .map(DirectoryValue::Entry),
        DirectoryKey::Draft(..) => drafts::decode_draft(bytes)
            .map(Box::new)
            .map(DirectoryValue::Draft),
        DirectoryKey::Attachment(_) => attachments::decode_attachment(bytes)
            .map(Box::new)
            .map(DirectoryValue::Attachment),
        DirectoryKey::Attachments(_) => {
            attachments::decode_ids(bytes).map(DirectoryValue::Attachments)
        }
        DirectoryKey::Receipt(_) | DirectoryKey::DirectOutcome(_) => super::decode_receipt(bytes)
            .map(Box::new)
            .map(DirectoryValue::Receipt),
        DirectoryKey::ParentBars(_) => {
            super::parent_bars::decode_bars(bytes).map(DirectoryValue::ParentBars)
        }
        DirectoryKey::Alias(_) => drafts::decode_alias(bytes),
        DirectoryKey::Reserved(_) => Ok(DirectoryValue::Reserved),
        DirectoryKey::Move(_) => decode("move request", bytes, moves::from_stored)
            .map(Box::new)
            .map(DirectoryValue::Move),
        DirectoryKey::Application(_) => {
            decode("application", bytes, applications::read_application)
        }
        DirectoryKey::FiledBy(_)
        | DirectoryKey::AskedOf(_)
        | DirectoryKey::ListedApplication(..)
        | DirectoryKey::ApplicationTimer(..)
        | DirectoryKey::ApplicationOfMove(_)
        | DirectoryKey::ApplicationEvent(_) => {
            decode("list of applications", bytes, applications::read_ids)
        }
        DirectoryKey::ApplicationFigures(..) => decode("figures", bytes, |stored| {
            Ok(applications::figures_from_stored(&stored))
        }),
        DirectoryKey::LastMove
        | DirectoryKey::Declined(..)
        | DirectoryKey::OpenMove(_)
        | DirectoryKey::FirstUse(..)
        | DirectoryKey::Arrival(..)
        | DirectoryKey::Import(..)
        | DirectoryKey::Update(..)
        | DirectoryKey::Registered(_)
        | DirectoryKey::DraftBytes(..) => {
            decode("number", bytes, |it: u64| Ok(DirectoryValue::Number(it)))
        }
        DirectoryKey::Approvals(_) => decode("approvals", bytes, |it: StoredApprovals| {
            let all: Result<_, _> = it.approvals.iter().map(read_approval).collect();
            all.map(DirectoryValue::Approvals)
        }),
        DirectoryKey::Subject(_) => decode("officer", bytes, |id: String| {
            let id = EntryId::new(&id).map_err(|fault| vec![fault.at("id")])?;
            Ok(DirectoryValue::Officer(id))
        }),
        DirectoryKey::Correction(..) => decode("correction request", bytes, read_correction),
        DirectoryKey::OpenCorrection(_) | DirectoryKey::ListedMove(..) => {
            decode("domicile", bytes, |place| {
                let locality = Locality::of(&read_place(&place)?, &Place::default());
                Ok(DirectoryValue::Locality(locality))
            })
        }
    }
}

/// Decodes a version of an entry.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_directory_entry(bytes: &[u8]) -> Result<EntryVersion, DecodeError> {
    decode("directory entry", bytes, |it: StoredDirectoryVersion| {
        let version = it.version.unwrap_or_default();
        let actor = read_actor(&it.actor.unwrap_or_default())?;
        let entry = version.entry.unwrap_or_default();
        let officer = |id: &str, field| {
            let id = crate::cards::given(id).map(EntryId::new);
            id.transpose().map_err(|it| vec![it.at(field)])
        };
        Ok(EntryVersion {
            entry: read_entry(&entry)?,
            terms: read_terms(&entry)?,
            pending: version.pending.as_ref().map(read_officer).transpose()?,
            sponsor: officer(&version.sponsor, "sponsor")?,
            grantor: officer(&version.grantor, "grantor")?,
            version: VersionNumber(version.version),
            provenance: read_provenance(&version.provenance.unwrap_or_default(), actor, it.term)?,
        })
    })
}

fn read_approval(stored: &StoredApproval) -> Result<Approval, Vec<Fault>> {
    Ok(Approval {
        search: read_search(&stored.search)?,
        approver: EntryId::new(&stored.approver).map_err(|fault| vec![fault.at("approver")])?,
        time: Timestamp(stored.time_ms),
    })
}

fn read_correction(stored: v1::Correction) -> Result<DirectoryValue, Vec<Fault>> {
    let mut gather = Gather::default();
    let text = gather.value("text", Reason::new(&stored.text));
    let reply = gather.optional("reply", &stored.reply, Reason::new);
    Ok(DirectoryValue::Correction(Box::new(Correction {
        number: stored.number,
        text: gather.finish(text)?,
        requested: Timestamp(stored.requested_ms),
        resolution: reply.map(|reply| Resolution {
            upheld: stored.upheld,
            reply,
            time: Timestamp(stored.resolved_ms),
        }),
    })))
}
