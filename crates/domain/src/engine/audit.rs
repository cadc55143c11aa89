//! The audit record of a decision: one for each command that was applied, refused and replayed ones too.

use crate::engine::command::idempotency::IdempotencyKey;
use crate::engine::command::metadata::CommandName;
use crate::engine::command::provenance::{Actor, Office, SourceDocument};
use crate::values::ids::{PersonId, Position, Timestamp, VersionNumber};

/// How a command was decided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Decision {
    /// It took effect.
    Accepted,
    /// It was a retry; the first outcome was answered.
    Replayed,
    /// It was refused, with the rejection's stable name.
    Rejected(String),
}

/// Who asked for what, and how it was decided. Holds no data of the record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AuditRecord {
    /// Log position.
    pub position: Position,
    /// Place in the entry's batch, from 0.
    pub ordinal: u32,
    /// Who.
    pub actor: Actor,
    /// Where.
    pub office: Office,
    /// The source document of an accepted command whose result has no provenance to hold it.
    pub document: Option<SourceDocument>,
    /// Which command.
    pub command: CommandName,
    /// How it was decided.
    pub decision: Decision,
    /// Whose record it was about, as far as the registry knows: a refusal names the person too.
    pub person: Option<PersonId>,
    /// The version made.
    pub version: Option<VersionNumber>,
    /// The request's key.
    pub key: IdempotencyKey,
    /// Replicated time.
    pub time: Timestamp,
}
