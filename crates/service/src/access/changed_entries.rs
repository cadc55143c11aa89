//! Finds the directory entry that a command of the audit trail changed.
//!
//! An audit record does not name the entry, but each version of an entry has its log position.

use std::collections::BTreeMap;

use banyan_domain::sharing::directory::{DirectoryView as _, EntryKind, EntryVersion};
use banyan_domain::{AuditRecord, CommandName, Decision, VersionNumber, ViewFault};
use banyan_storage::ReadView;
use banyan_wire::v1::ChangedEntry;

/// The log index, principal and office of a command.
type Origin = (u64, String, String);

/// The changes that the directory's history has from some log index on.
pub(super) struct ChangedEntries(BTreeMap<Origin, Vec<ChangedEntry>>);

impl ChangedEntries {
    /// Reads the directory only if one of the records changed it.
    pub(super) fn of(view: &ReadView, records: &[AuditRecord]) -> Result<Self, ViewFault> {
        let mut changes = Self(BTreeMap::new());
        let indexes = records
            .iter()
            .filter(|it| is_change(it))
            .map(|it| it.position.index);
        let Some(first) = indexes.min() else {
            return Ok(changes);
        };
        let is_recent = |it: &EntryVersion| it.provenance.position.index >= first;
        for &kind in EntryKind::ALL {
            let mut recent = Vec::<EntryVersion>::new();
            view.visit_directory(kind, "", |it| {
                recent.extend(Some(it).filter(is_recent));
                true
            })?;
            while let Some(version) = recent.pop() {
                let number = VersionNumber(version.version.get().saturating_sub(1));
                let before = view.entry_at(kind, &version.entry.id, Some(number))?;
                changes.add(&version, before.as_ref());
                recent.extend(before.filter(is_recent));
            }
        }
        Ok(changes)
    }

    fn add(&mut self, version: &EntryVersion, before: Option<&EntryVersion>) {
        let (entry, source) = (&version.entry, &version.provenance);
        let change = match (before.map(|it| it.entry.suspended), entry.suspended) {
            (None | Some(false), true) => "suspended",
            (None, false) => "added",
            (Some(true), false) => "restored",
            (Some(_), _) => "edited",
        };
        let origin = (
            source.position.index,
            source.actor.principal.as_str().to_owned(),
            source.office.as_str().to_owned(),
        );
        self.0.entry(origin).or_default().push(ChangedEntry {
            kind: entry.kind().label().to_owned(),
            id: entry.id.as_str().to_owned(),
            version: version.version.get(),
            change: change.to_owned(),
        });
    }

    /// One officer's changes in one log entry have records that differ in nothing that is listed.
    /// Each gets one of those changes, and the same one on every page.
    pub(super) fn get(
        &self,
        view: &ReadView,
        record: &AuditRecord,
    ) -> Result<Option<ChangedEntry>, ViewFault> {
        if !is_change(record) {
            return Ok(None);
        }
        let (own, index) = (origin(record), record.position.index);
        let earlier = view.audit_between((index, 0)..(index, record.ordinal))?;
        let rank = earlier
            .iter()
            .filter(|it| is_change(it) && origin(it) == own)
            .count();
        // The history was read newest first.
        Ok(self
            .0
            .get(&own)
            .and_then(|all| all.iter().nth_back(rank))
            .cloned())
    }
}

fn is_change(record: &AuditRecord) -> bool {
    record.command == CommandName::ChangeDirectory && record.decision == Decision::Accepted
}

fn origin(record: &AuditRecord) -> Origin {
    (
        record.position.index,
        record.actor.principal.as_str().to_owned(),
        record.office.as_str().to_owned(),
    )
}
