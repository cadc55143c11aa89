//! Scans of supporting documents. An event is named by the version of a record that it made. The
//! state describes each scan; the file itself is in object storage.

mod upload;

use crate::law::policy::Resource;
use crate::values::codes::coded;
use crate::{
    CalendarDate, CommandName, PersonId, PersonRef, PersonVersion, Provenance, Reason, Rejection,
    VersionNumber,
};

pub use super::state::attachments::AttachmentView;
pub use upload::{AttachmentId, Hour, ScanFile, ScanFormat, Upload};

/// The size limit of one scan.
pub const BYTES_MAX: usize = 7 << 20;
/// The scans of one event, without withdrawn ones.
pub const PER_EVENT_MAX: usize = 20;
/// The scans of one record, including withdrawn ones.
pub const PER_RECORD_MAX: usize = 500;

coded! {
    /// Why a scan was not stored, attached, withdrawn or read.
    AttachmentRule {
        /// The record has no such version.
        NoEvent = 1 "the record has no such version",
        /// The event has this file.
        AlreadyAttached = 2 "this file is already attached to the event",
        /// See [`PER_EVENT_MAX`].
        EventFull = 3 "an event has at most 20 scans; combine pages in one PDF",
        /// See [`PER_RECORD_MAX`].
        RecordFull = 4 "a record has at most 500 scans, including withdrawn ones",
        /// The upload cannot be used.
        StaleUpload = 5 "the upload has expired or was for another record; upload the file again",
        /// The person has no such scan.
        Unknown = 6 "the person has no scan with this id",
        /// The scan was withdrawn, or its record voided.
        Withdrawn = 7 "the scan was withdrawn; only the centre can still read it",
        /// The scan is another office's.
        OtherOffice = 8 "only the office that attached a scan, or one above it, can withdraw it",
    }
}

impl From<AttachmentRule> for Rejection {
    fn from(rule: AttachmentRule) -> Self {
        Self::AttachmentRefused { rule }
    }
}

/// Attaches or withdraws a scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AttachmentCommand {
    /// The person.
    pub whose: PersonRef,
    /// What to do.
    pub step: AttachmentStep,
    /// What the scan shows, or why it is withdrawn.
    pub note: Option<Reason>,
}

/// What an [`AttachmentCommand`] does.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AttachmentStep {
    /// Attaches a stored file.
    Attach(Upload),
    /// Withdraws a scan. Its file is kept, so that no officer can destroy evidence.
    Withdraw(AttachmentId),
}

impl AttachmentStep {
    pub(crate) const fn name(&self) -> CommandName {
        match self {
            Self::Attach(_) => CommandName::AttachScan,
            Self::Withdraw(_) => CommandName::WithdrawScan,
        }
    }
}

/// An attached scan. It stays with its records, so merging and parting need not move it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Attachment {
    /// The file.
    pub upload: Upload,
    /// The event's version in each record: the person's, and the other party's of a relationship.
    pub events: Vec<(PersonId, VersionNumber)>,
    /// Who attached it. The reason describes the scan.
    pub attached: Provenance,
    /// Who withdrew it, and why.
    pub withdrawn: Option<Provenance>,
}

impl Attachment {
    /// The event in this person's record, or in one that was merged into it.
    #[must_use]
    pub fn event_of(&self, person: &PersonVersion) -> Option<(PersonId, VersionNumber)> {
        let event = |record| self.events.iter().find(|it| it.0 == record).copied();
        person.all_records().find_map(event)
    }

    /// Whether it is attached to this event and not withdrawn.
    #[must_use]
    pub fn supports(&self, person: PersonId, version: VersionNumber) -> bool {
        self.withdrawn.is_none() && self.events.contains(&(person, version))
    }

    /// What decides who may withdraw it: the area of the office that attached it.
    #[must_use]
    pub fn owner(&self) -> Resource<'static> {
        let area = self.attached.actor.role.area();
        area.map_or(Resource::Units, Resource::Residents)
    }
}

/// What decides who may attach to an event, or read a scan. Like a card file, it is open in the
/// person's area and in that of the office that `made` it.
#[must_use]
pub fn resource<'a>(
    person: &'a PersonVersion,
    made: &Provenance,
    day: CalendarDate,
) -> Resource<'a> {
    Resource::Card {
        data: &person.data,
        filed_in: made.actor.role.area(),
        day,
    }
}

/// The rule that keeps a file from an event, given all scans of the event's record.
#[must_use]
pub fn obstacle(
    scans: &[Attachment],
    (person, version): (PersonId, VersionNumber),
    file: &ScanFile,
) -> Option<AttachmentRule> {
    let of_event = scans.iter().filter(|it| it.supports(person, version));
    if of_event.clone().any(|it| it.upload.file == *file) {
        Some(AttachmentRule::AlreadyAttached)
    } else if of_event.count() >= PER_EVENT_MAX {
        Some(AttachmentRule::EventFull)
    } else {
        (scans.len() >= PER_RECORD_MAX).then_some(AttachmentRule::RecordFull)
    }
}
