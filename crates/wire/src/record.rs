//! Stored values between the store and the domain.
//!
//! What stands in a record's key is not stored again in its value: the caller gives it back when decoding. Encoding is
//! deterministic (no maps, default values left out), and decoding gives back exactly what was encoded: replicas hold
//! equal bytes, and a digest over them is a digest over the state. No text that a later release may reword is stored;
//! rejections are kept as numbers and parameters.
//!
//! A value that does not decode is damage or comes from a newer program: the node must stop ([`DecodeError`]).

pub mod access;
mod applications;
mod attachments;
mod cards;
mod directory;
mod drafts;
mod entered;
pub mod feed;
mod household;
mod link;
pub mod outbox;
mod outcome;
mod parent_bars;
mod receipt;
mod reform;
mod rejection;
mod short_stay;
mod transcode;

use std::fmt;

use banyan_domain::values::Fault;
use banyan_domain::{
    AuditRecord, CommandName, Decision, Event, EventKind, EventSequence, Finding, FindingCode,
    LegalBasis, NodeId, Office, PersonData, PersonId, PersonVersion, Pin, Position, Principal,
    Provenance, Reason, Role, Timestamp, VersionNumber,
};
use bytes::Bytes;
use prost::Message;

use crate::command::{actor_to_wire, key_from_wire, read_actor};
use crate::compiled::{Compiled as _, Reader};
use crate::gather::Gather;
use crate::internal_v1::{
    self, LoggedEnvelope, LoggedRecords, StoredAccess, StoredAudit, StoredEvent, StoredPerson,
    StoredVersion,
};
use crate::person::{
    date_to_wire, death_to_wire, document_to_wire, finding_to_wire, link_to_wire, officer_to_wire,
    person_data_to_wire, pin_to_wire, provenance_to_wire, read_date, read_death, read_document,
    read_person_data, residence_to_wire, revision, role_to_wire,
};
use crate::v1;

pub use attachments::decode_attachment;
pub use cards::{decode_card_value, encode_card_value};
pub use directory::{decode_directory_entry, decode_directory_value, encode_directory_value};
pub use drafts::decode_draft;
pub use household::{decode_household, encode_household};
pub use outcome::{decode_outcome, encode_outcome};
pub use receipt::decode_receipt;
pub use reform::{
    decode_reform, decode_reform_index, decode_withdrawal, encode_reform, encode_withdrawal,
};
pub use short_stay::{decode_short_stay, encode_short_stay, short_stay_to_wire};
pub use transcode::{VersionAddresses, VersionParts};

/// Why a stored value is not a record.
#[derive(Debug, Clone, thiserror::Error)]
pub enum DecodeError {
    /// The bytes are not the message.
    #[error("stored {record} is not a protobuf message")]
    Message {
        /// Which record.
        record: &'static str,
        /// What protobuf found.
        #[source]
        source: prost::DecodeError,
    },
    /// The message breaks rules that every stored record keeps. Names fields, never values.
    #[error("stored {record} breaks {} rule(s): {}", faults.len(), listed(faults))]
    Rules {
        /// Which record.
        record: &'static str,
        /// The fields at fault.
        faults: Vec<Fault>,
    },
}

/// The faults on one line.
fn listed(faults: &[Fault]) -> String {
    faults
        .iter()
        .map(ToString::to_string)
        .collect::<Vec<_>>()
        .join("; ")
}

/// Decodes a message and reads it.
fn decode<M: Message + Default, T>(
    record: &'static str,
    bytes: &[u8],
    read: impl FnOnce(M) -> Result<T, Vec<Fault>>,
) -> Result<T, DecodeError> {
    // From a `Reader`, so that records and requests share the decoders of their parts.
    let mut message = M::default();
    let merged = message.merge(Reader::copying(bytes));
    merged.map_err(|source| DecodeError::Message { record, source })?;
    read(message).map_err(|faults| DecodeError::Rules { record, faults })
}

/// The value of a version. Person and version number stand in the key.
#[must_use]
pub fn encode_version(version: &PersonVersion) -> Vec<u8> {
    encode_version_of(version, encode_data(&version.data))
}

/// The data of a person, encoded: the same bytes wherever they are encoded. Its `Debug` hides them.
#[derive(Clone, PartialEq, Eq)]
pub struct EncodedData(Bytes);

impl fmt::Debug for EncodedData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<person data>")
    }
}

/// Encodes the data of a person.
#[must_use]
pub fn encode_data(data: &PersonData) -> EncodedData {
    EncodedData(person_data_to_wire(data).encode_to_vec().into())
}

/// For each command of a log entry (an encoded `LogPayload`) the data that a `RegisterPerson` carries, uncopied; none for another command.
///
/// # Errors
/// The bytes are no `LogPayload`.
pub fn registered(payload: Bytes) -> Result<Vec<Option<EncodedData>>, prost::DecodeError> {
    let batch = LoggedRecords::decode(payload)?.batch.unwrap_or_default();
    let data = |envelope: LoggedEnvelope| {
        let register = envelope.command?.register_person?;
        Some(EncodedData(register.data))
    };
    Ok(batch.commands.into_iter().map(data).collect())
}

/// [`encode_version`] for a version whose data are encoded already: whoever proposed a registration did so for all nodes.
#[must_use]
pub fn encode_version_of(version: &PersonVersion, data: EncodedData) -> Vec<u8> {
    let provenance = &version.provenance;
    StoredVersion {
        version: Some(StoredPerson {
            pin: pin_to_wire(version.pin.as_ref()),
            data: data.0,
            death: version.death.as_ref().map(death_to_wire),
            death_recorded: version.death_recorded.map_or(0, VersionNumber::get),
            residence: version.residence.as_ref().map(residence_to_wire),
            links: version.links.iter().map(link_to_wire).collect(),
            findings: version.findings.iter().map(finding_to_wire).collect(),
            provenance: Some(stored_provenance(provenance).with_intake(version.intake)),
            since: version.since.map(date_to_wire),
            officer: officer_to_wire(version),
            revision: revision::write(&version.revision),
        }),
        late_change: version.late_change.as_deref().map(|it| encode_data(it).0),
        idempotency_key: Bytes::copy_from_slice(version.key.as_bytes()),
        actor: Some(actor_to_wire(&provenance.actor)),
        term: provenance.position.term,
        entered: version.entered.as_deref().map(entered::write),
    }
    .encode_to_vec()
}

/// Without the actor, who is stored beside it.
fn stored_provenance(provenance: &Provenance) -> v1::Provenance {
    v1::Provenance {
        principal: String::new(),
        role: String::new(),
        area: String::new(),
        authentication: String::new(),
        ..provenance_to_wire(provenance)
    }
}

/// A version from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_version(
    person: PersonId,
    version: VersionNumber,
    bytes: &[u8],
) -> Result<PersonVersion, DecodeError> {
    decode("version", bytes, |stored: StoredVersion| {
        read_version(person, version, &stored)
    })
}

fn read_version(
    person: PersonId,
    version: VersionNumber,
    stored: &StoredVersion,
) -> Result<PersonVersion, Vec<Fault>> {
    let mut gather = Gather::default();
    let key = gather.nested(
        "",
        key_from_wire(&stored.idempotency_key).map_err(|fault| vec![fault]),
    );
    let actor = gather.required("actor", stored.actor.as_ref(), read_actor);
    let absent = StoredPerson::default();
    let inner = stored.version.as_ref().unwrap_or(&absent);
    let pin = gather.optional("pin", &inner.pin, Pin::parse);
    let since = gather.maybe("since", inner.since.as_ref(), read_date);
    let officer = gather.optional("officer", &inner.officer, Principal::new);
    let encoded = (!inner.data.is_empty()).then_some(&inner.data);
    let read_data = |encoded: &Bytes| {
        let message = v1::PersonData::decoded(Reader::sharing(encoded));
        let message = message.map_err(|_| vec![Fault::new("", "is not a protobuf message")])?;
        read_person_data(&message)
    };
    let data = gather.required("data", encoded, read_data);
    let late_change = gather.maybe("late_change", stored.late_change.as_ref(), read_data);
    let death = gather.maybe("death", inner.death.as_ref(), read_death);
    let residence = gather.maybe(
        "residence",
        inner.residence.as_ref(),
        household::read_residence,
    );
    let entered = gather.maybe("entered", stored.entered.as_ref(), entered::read);
    let revision = gather.maybe("revision", inner.revision.as_deref(), revision::read);
    let links = link::read_links(&mut gather, &inner.links);
    let findings = read_findings(&mut gather, &inner.findings);
    let provenance = gather.required("provenance", inner.provenance.as_ref(), |provenance| {
        let actor = actor.ok_or_else(Vec::new)?;
        read_provenance(provenance, actor, stored.term)
    });
    let whole = move || {
        Some(PersonVersion {
            person,
            version,
            since,
            pin,
            data: data?.into(),
            late_change: late_change.map(Into::into),
            death,
            death_recorded: (inner.death_recorded != 0)
                .then_some(VersionNumber(inner.death_recorded)),
            residence,
            links,
            officer,
            findings,
            provenance: provenance?,
            intake: inner.provenance.as_ref()?.intake(),
            entered,
            revision: revision.unwrap_or_default(),
            key: key?,
        })
    };
    gather.finish(whole())
}

fn read_provenance(
    provenance: &v1::Provenance,
    actor: banyan_domain::Actor,
    term: u64,
) -> Result<Provenance, Vec<Fault>> {
    let mut gather = Gather::default();
    let office = gather.value("office", Office::new(&provenance.office));
    let legal_basis = gather.code("legal_basis", provenance.legal_basis, LegalBasis::from_code);
    let document = gather.required("document", provenance.document.as_ref(), read_document);
    let command = read_label(
        &mut gather,
        "command",
        CommandName::ALL,
        CommandName::label,
        &provenance.command,
    );
    let reason = gather.optional("reason", &provenance.reason, Reason::new);
    let whole = move || {
        Some(Provenance {
            time: Timestamp(provenance.time_ms),
            actor,
            office: office?,
            legal_basis: legal_basis?,
            document: document?,
            command: command?,
            reason,
            position: Position {
                term,
                index: provenance.position,
            },
        })
    };
    gather.finish(whole())
}

fn read_findings(gather: &mut Gather, findings: &[v1::Finding]) -> Vec<Finding> {
    let mut read = Vec::with_capacity(findings.len());
    for finding in findings {
        let code = read_label(
            gather,
            "findings.code",
            FindingCode::ALL,
            FindingCode::label,
            &finding.code,
        );
        if let Some(code) = code {
            read.push(Finding {
                code,
                field: finding.field.clone(),
            });
        }
    }
    read
}

/// The value whose label a text is.
fn read_label<T: Copy>(
    gather: &mut Gather,
    field: &str,
    all: &[T],
    label: impl Fn(T) -> &'static str,
    text: &str,
) -> Option<T> {
    let found = all.iter().copied().find(|value| label(*value) == text);
    if found.is_none() {
        gather.add(field, "is a value that this version does not know");
    }
    found
}

/// The value of an event. Its sequence stands in the key.
#[must_use]
pub fn encode_event(event: &Event) -> Vec<u8> {
    StoredEvent {
        kind: event.kind.label().to_owned(),
        person_id: event.person.get(),
        version: event.version.get(),
        position: event.log_index,
        time_ms: event.time.get(),
    }
    .encode_to_vec()
}

/// An event from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_event(sequence: EventSequence, bytes: &[u8]) -> Result<Event, DecodeError> {
    decode("event", bytes, |stored: StoredEvent| {
        let mut gather = Gather::default();
        let kind = read_label(
            &mut gather,
            "kind",
            EventKind::ALL,
            EventKind::label,
            &stored.kind,
        );
        gather.finish(kind.map(|kind| Event {
            sequence,
            kind,
            person: PersonId(stored.person_id),
            version: VersionNumber(stored.version),
            log_index: stored.position,
            time: Timestamp(stored.time_ms),
        }))
    })
}

/// How an audit record spells the decisions that are no rejections.
const ACCEPTED: &str = "accepted";
const REPLAYED: &str = "replayed";

/// The value of an audit record. Log index and ordinal stand in the key.
#[must_use]
pub fn encode_audit(audit: &AuditRecord) -> Vec<u8> {
    let decision = match &audit.decision {
        Decision::Accepted => ACCEPTED,
        Decision::Replayed => REPLAYED,
        Decision::Rejected(name) => name,
    };
    StoredAudit {
        actor: Some(actor_to_wire(&audit.actor)),
        command: audit.command.label().to_owned(),
        decision: decision.to_owned(),
        person_id: audit.person.map_or(0, PersonId::get),
        version: audit.version.map_or(0, VersionNumber::get),
        office: audit.office.as_str().to_owned(),
        idempotency_key: Bytes::copy_from_slice(audit.key.as_bytes()),
        time_ms: audit.time.get(),
        term: audit.position.term,
        document: audit.document.as_ref().map(document_to_wire),
    }
    .encode_to_vec()
}

/// An audit record from its key and its value.
///
/// # Errors
/// [`DecodeError`]: the node must stop.
pub fn decode_audit(index: u64, ordinal: u32, bytes: &[u8]) -> Result<AuditRecord, DecodeError> {
    decode("audit record", bytes, |stored: StoredAudit| {
        read_audit(index, ordinal, &stored)
    })
}

fn read_audit(index: u64, ordinal: u32, stored: &StoredAudit) -> Result<AuditRecord, Vec<Fault>> {
    let mut gather = Gather::default();
    let actor = gather.required("actor", stored.actor.as_ref(), read_actor);
    let office = gather.value("office", Office::new(&stored.office));
    let document = gather.maybe("document", stored.document.as_ref(), read_document);
    let command = read_label(
        &mut gather,
        "command",
        CommandName::ALL,
        CommandName::label,
        &stored.command,
    );
    let key = gather.nested(
        "",
        key_from_wire(&stored.idempotency_key).map_err(|fault| vec![fault]),
    );
    let decision = match stored.decision.as_str() {
        "" => {
            gather.missing("decision");
            Decision::Accepted
        }
        ACCEPTED => Decision::Accepted,
        REPLAYED => Decision::Replayed,
        name => Decision::Rejected(name.to_owned()),
    };
    let whole = move || {
        Some(AuditRecord {
            position: Position {
                term: stored.term,
                index,
            },
            ordinal,
            actor: actor?,
            office: office?,
            document,
            command: command?,
            decision,
            person: (stored.person_id != 0).then_some(PersonId(stored.person_id)),
            version: (stored.version != 0).then_some(VersionNumber(stored.version)),
            key: key?,
            time: Timestamp(stored.time_ms),
        })
    };
    gather.finish(whole())
}

/// Who read whom, where and why: kept in the serving node's journal for every read of a person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Access {
    /// When, by the node's clock.
    pub time: Timestamp,
    /// Who.
    pub principal: Principal,
    /// In which role.
    pub role: Role,
    /// By which method, for instance `GetPerson`.
    pub method: String,
    /// Whose records were shown; empty where nothing was found.
    pub persons: Vec<PersonId>,
    /// Why, in the reader's words; at most 100 characters.
    pub purpose: String,
    /// Index of the newest entry that the answer is based on.
    pub position: u64,
    /// Numbers asked for, by a method that takes several; 0 for others.
    pub asked: u32,
}

/// The value of an access record.
#[must_use]
pub fn encode_access(access: &Access) -> Vec<u8> {
    let (role, area) = role_to_wire(&access.role);
    StoredAccess {
        time_ms: access.time.get(),
        principal: access.principal.as_str().to_owned(),
        role: role.to_owned(),
        area: area.to_owned(),
        method: access.method.clone(),
        person_ids: access.persons.iter().map(|person| person.get()).collect(),
        purpose: access.purpose.clone(),
        position: access.position,
        asked: access.asked,
        ..StoredAccess::default()
    }
    .encode_to_vec()
}

/// An access record from its value.
///
/// # Errors
/// [`DecodeError`].
pub fn decode_access(bytes: &[u8]) -> Result<Access, DecodeError> {
    decode("access record", bytes, |stored: StoredAccess| {
        let actor = internal_v1::Actor {
            principal: stored.principal,
            role: stored.role,
            area: stored.area,
            admitted_by: 0,
            authentication: 0,
        };
        let actor = read_actor(&actor)?;
        debug_assert_eq!(
            actor.admitted_by,
            NodeId(0),
            "an access record names no admitting node"
        );
        Ok(Access {
            time: Timestamp(stored.time_ms),
            principal: actor.principal,
            role: actor.role,
            method: stored.method,
            persons: stored.person_ids.into_iter().map(PersonId).collect(),
            purpose: stored.purpose,
            position: stored.position,
            asked: stored.asked,
        })
    })
}

#[cfg(test)]
pub(crate) mod tests;
