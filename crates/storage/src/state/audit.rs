//! Range reads of the audit trail, and its index by person.
//!
//! A command that made a version is found through that version. The index lists the others, from
//! the [opening](banyan_domain::Opening) on. Its key is the tag 0x99, the person and the inverted
//! log index; it has no value.

use std::ops::Range;

use banyan_domain::{AuditRecord, Decision, Mutation, PersonId, ViewFault};
use banyan_wire::record;

use super::batch::Changes;
use super::records::Records;
use super::schema::tags::AUDIT_BY_PERSON;
use super::schema::{self, Family};
use super::view::{StateView, fault};

fn index_key(person: PersonId, log_index: u64) -> Vec<u8> {
    let words = [person.get(), !log_index].map(u64::to_be_bytes);
    [&[AUDIT_BY_PERSON], words.as_flattened()].concat()
}

/// Indexes the audit record among the mutations of one command.
pub(super) fn stage_index(changes: &mut Changes, mutations: &[Mutation]) {
    if !matches!(mutations.last(), Some(Mutation::PutCounters(it)) if it.opening.is_some()) {
        return;
    }
    for mutation in mutations {
        if let Mutation::AppendAudit(record) = mutation
            && let Some(person) = record.person
            && (record.version.is_none() || record.decision != Decision::Accepted)
        {
            changes.put(
                Family::Indexes,
                &index_key(person, record.position.index),
                &[],
            );
        }
    }
}

impl<S: Records> StateView<S> {
    /// The latest log index up to `last` with an indexed command about a person.
    pub fn audited_at(&self, person: PersonId, last: u64) -> Result<Option<u64>, ViewFault> {
        let (from, until, mut found) = (index_key(person, last), index_key(person, 0), None);
        self.records
            .scan(Family::Indexes, &from, &until, |key, _| {
                found = key.last_chunk().map(|it| !u64::from_be_bytes(*it));
                Ok(false)
            })?;
        Ok(found)
    }

    /// The audit records in a range of log index and ordinal, in order.
    pub fn audit_between(&self, range: Range<(u64, u32)>) -> Result<Vec<AuditRecord>, ViewFault> {
        let [from, until] =
            [range.start, range.end].map(|(index, ordinal)| schema::audit_key(index, ordinal));
        let mut records = Vec::new();
        self.records
            .scan(Family::Audit, &from, &until, |key, plain| {
                let (index, ordinal) = schema::parse_audit_key(key)
                    .ok_or_else(|| fault("an AUDIT key has a wrong length"))?;
                records.push(record::decode_audit(index, ordinal, plain).map_err(fault)?);
                Ok(true)
            })?;
        Ok(records)
    }
}
