//! The replicated state of the directory: one typed key space behind [`View::directory_value`].

mod grantor;
mod searches;
mod token_account;

pub use token_account::TokenAccount;

use super::{Approval, Correction, EntryId, EntryKind, EntryVersion, Subject};
use crate::applications::{
    Application, ApplicationId, ApplicationList, ApplicationState, Figures, Month, Procedure,
};
use crate::outbox::{Receipt, Tracking};
use crate::registers::attachments::{Attachment, AttachmentId};
use crate::residence::moves::{Move, MoveList};
use crate::sharing::drafts::{DraftKind, DraftVersion};
use crate::{CalendarDate, IdempotencyKey, Locality, PersonId, VersionNumber, View, ViewFault};

/// A key of the directory.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum DirectoryKey {
    /// A replaced version of an entry or, with `None`, the current one.
    Entry(EntryKind, EntryId, Option<VersionNumber>),
    /// The officer who signs in with a subject.
    Subject(Subject),
    /// An earlier correction request or, with `None`, the latest one.
    Correction(PersonId, Option<u32>),
    /// The domicile of a person with an open request.
    OpenCorrection(PersonId),
    /// A replaced version of a draft or, with `None`, the current one.
    Draft(DraftKind, EntryId, Option<VersionNumber>),
    /// A record's alias.
    Alias(PersonId),
    /// A reserved PIN.
    Reserved(crate::Pin),
    /// The searches that an officer may run.
    Approvals(EntryId),
    /// When a principal first used a UUIDv4 as an idempotency key, in milliseconds.
    FirstUse(EntryId, IdempotencyKey),
    /// The record that was registered under an [`IdempotencyKey::once`].
    Registered(IdempotencyKey),
    /// The bytes of drafts that a principal saved on a day.
    DraftBytes(EntryId, CalendarDate),
    /// A move request.
    Move(u32),
    /// The number of the latest move request.
    LastMove,
    /// The number of a person's open move request.
    OpenMove(PersonId),
    /// A move request in a locality's list, with its time and number.
    ListedMove(MoveList, Locality, crate::Timestamp, u32),
    /// A scan.
    Attachment(AttachmentId),
    /// The scans of a record.
    Attachments(PersonId),
    /// The bars on the documents of a child's record.
    ParentBars(PersonId),
    /// The id of the import that began with this record, made by an office of this area.
    Import(PersonId, Option<crate::AreaCode>),
    /// The receipt of a queued command.
    Receipt(Tracking),
    /// The receipt of a queueable command that was accepted directly. It outlives the key.
    DirectOutcome(Tracking),
    /// The number of a guest's latest short stay that began on a day.
    Arrival(PersonId, CalendarDate),
    /// The id of the update that began with this event sequence, made by an office of this area.
    Update(u64, Option<crate::AreaCode>),
    /// An online application.
    Application(ApplicationId),
    /// The latest applications that were filed under a record.
    FiledBy(PersonId),
    /// The applications for which a record's person was asked to agree. Some may be closed.
    AskedOf(PersonId),
    /// When the first person last declined an application of the second, in milliseconds.
    Declined(PersonId, PersonId),
    /// An application in a locality's list.
    ListedApplication(ApplicationList, Locality, CalendarDate, ApplicationId),
    /// An application that lapses, or whose scans expire, after a day.
    ApplicationTimer(CalendarDate, ApplicationId),
    /// The application that waits for a move request.
    ApplicationOfMove(u32),
    /// What an `ApplicationChanged` event is about.
    ApplicationEvent(crate::EventSequence),
    /// A month's figures of a procedure.
    ApplicationFigures(Month, Locality, Procedure),
}

/// A value of the directory, in the order of the keys.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DirectoryValue {
    /// A version of an entry.
    Entry(Box<EntryVersion>),
    /// An officer's principal.
    Officer(EntryId),
    /// A correction request.
    Correction(Box<Correction>),
    /// A domicile.
    Locality(Locality),
    /// A version of a draft.
    Draft(Box<DraftVersion>),
    /// An alias, and whether it is hidden.
    Alias(EntryId, bool),
    /// The PIN is reserved.
    Reserved,
    /// Unused approvals, some of which may have expired.
    Approvals(Vec<Approval>),
    /// A number, whose meaning depends on the key.
    Number(u64),
    /// A move request.
    Move(Box<Move>),
    /// A scan.
    Attachment(Box<Attachment>),
    /// The scans of a record, oldest first.
    Attachments(Vec<AttachmentId>),
    /// The bars of a record, oldest first.
    ParentBars(Vec<crate::registers::parent_access::ParentBar>),
    /// The receipt of a queued command.
    Receipt(Box<Receipt>),
    /// An online application.
    Application(Box<Application>),
    /// Tracking numbers of applications, oldest first.
    Applications(Vec<ApplicationId>),
    /// An application, and the state that its applicant was shown.
    ApplicationEvent(ApplicationId, ApplicationState),
    /// A month's figures of a procedure.
    Figures(Box<Figures>),
}

/// Typed reads of the directory. Each fails only if the state cannot be read.
pub trait DirectoryView: View {
    /// The current version of an entry.
    fn entry(&self, kind: EntryKind, id: &EntryId) -> Result<Option<EntryVersion>, ViewFault> {
        self.entry_at(kind, id, None)
    }

    /// A replaced version of an entry or, with `None`, the current one.
    fn entry_at(
        &self,
        kind: EntryKind,
        id: &EntryId,
        version: Option<VersionNumber>,
    ) -> Result<Option<EntryVersion>, ViewFault> {
        let key = DirectoryKey::Entry(kind, id.clone(), version);
        Ok(match self.directory_value(&key)? {
            Some(DirectoryValue::Entry(entry)) => Some(*entry),
            _ => None,
        })
    }

    /// The value of a key that holds a number.
    fn number(&self, key: &DirectoryKey) -> Result<Option<u64>, ViewFault> {
        Ok(match self.directory_value(key)? {
            Some(DirectoryValue::Number(number)) => Some(number),
            _ => None,
        })
    }

    /// Whether one person may hold both accounts: they are the same, or have the same sponsor, or
    /// one is the other's sponsor.
    fn may_be_one_person(&self, one: &EntryId, other: &EntryId) -> Result<bool, ViewFault> {
        let holder = |id: &EntryId| {
            let sponsor = self
                .entry(EntryKind::Officer, id)?
                .and_then(|it| it.sponsor);
            Ok::<_, ViewFault>(sponsor.unwrap_or_else(|| id.clone()))
        };
        Ok(one == other || holder(one)? == holder(other)?)
    }

    /// The officer who signs in with a subject.
    fn subject_holder(&self, subject: &Subject) -> Result<Option<EntryId>, ViewFault> {
        let key = DirectoryKey::Subject(subject.clone());
        Ok(match self.directory_value(&key)? {
            Some(DirectoryValue::Officer(id)) => Some(id),
            _ => None,
        })
    }

    /// An earlier correction request or, with `None`, the latest one.
    fn correction(
        &self,
        person: PersonId,
        number: Option<u32>,
    ) -> Result<Option<Correction>, ViewFault> {
        let key = DirectoryKey::Correction(person, number);
        Ok(match self.directory_value(&key)? {
            Some(DirectoryValue::Correction(correction)) => Some(*correction),
            _ => None,
        })
    }

    /// The open correction requests of one record, oldest first.
    fn open_corrections(&self, record: PersonId) -> Result<Vec<Correction>, ViewFault> {
        let Some(latest) = self.correction(record, None)? else {
            return Ok(Vec::new());
        };
        let mut all = Vec::new();
        for number in 1..latest.number {
            all.extend(self.correction(record, Some(number))?);
        }
        all.push(latest);
        all.retain(|request| request.resolution.is_none());
        Ok(all)
    }
}

impl<V: View + ?Sized> DirectoryView for V {}
