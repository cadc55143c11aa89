//! Change events. They refer to records by key and hold no personal data.

use crate::values::codes::coded;
use crate::values::ids::{EventSequence, PersonId, Timestamp, VersionNumber};

coded! {
    /// Kind of an event.
    EventKind {
        /// A person was registered from a form.
        PersonRegistered = 1 "PersonRegistered",
        /// A birth was registered.
        BirthRegistered = 2 "BirthRegistered",
        /// A record was corrected.
        PersonCorrected = 3 "PersonCorrected",
        /// A death or disappearance was recorded.
        DeathRecorded = 4 "DeathRecorded",
        /// The record of a death or disappearance was taken back.
        DeathAnnulled = 5 "DeathAnnulled",
        /// A marriage was registered.
        MarriageRegistered = 6 "MarriageRegistered",
        /// A marriage has ended otherwise than by death.
        MarriageEnded = 7 "MarriageEnded",
        /// A father or mother was recognised.
        ParentageRegistered = 8 "ParentageRegistered",
        /// A parentage was found to be none.
        ParentageEnded = 9 "ParentageEnded",
        /// An adoption was registered.
        AdoptionRegistered = 10 "AdoptionRegistered",
        /// An adoption has ended.
        AdoptionEnded = 11 "AdoptionEnded",
        /// A guardian was appointed.
        GuardianshipRegistered = 12 "GuardianshipRegistered",
        /// A guardianship has ended otherwise than by death.
        GuardianshipEnded = 13 "GuardianshipEnded",
        /// The record follows another person's event, such as a spouse's death. The feed sends
        /// this as the kind of change that it amounts to.
        KinChanged = 14 "KinChanged",
        /// A new number has taken the place of the old one, which leads to the person for ever.
        PinReestablished = 15 "PinReestablished",
        /// The person was registered in a household, with or without others.
        ResidenceRegistered = 16 "ResidenceRegistered",
        /// The person has become the head of the household.
        HeadChanged = 17 "HeadChanged",
        /// The permanent residence was taken off the record.
        ResidenceEnded = 18 "ResidenceEnded",
        /// A temporary residence or an absence was put on record, renewed, or taken off.
        StayChanged = 19 "StayChanged",
        /// Somebody who was registered without a number has got one.
        PinAllotted = 20 "PinAllotted",
        /// The person has another name, sex, nationality, ethnicity or religion from a day on.
        PersonChanged = 21 "PersonChanged",
        /// The record may be of the same person as another one, or it was found not to be.
        DuplicateReported = 22 "DuplicateReported",
        /// Two records of one person have become one. Of the closed record this is the last event.
        RecordsMerged = 23 "RecordsMerged",
        /// Two records that had been merged are of two persons.
        RecordsParted = 24 "RecordsParted",
        /// The person acts in the registry under another name than before, or no more.
        OfficerNamed = 25 "OfficerNamed",
        /// The record's place on a list of customers has ended. This makes no version.
        ListingEnded = 26 "ListingEnded",
        /// An application that a trusted portal filed has a new state. This makes no version.
        ApplicationChanged = 27 "ApplicationChanged",
    }
}

impl EventKind {
    /// Whether the event makes a version of a record.
    #[must_use]
    pub const fn makes_version(self) -> bool {
        !matches!(self, Self::ListingEnded | Self::ApplicationChanged)
    }
}

/// One event. Sequences are gapless from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Event {
    /// Its place among all events.
    pub sequence: EventSequence,
    /// What happened.
    pub kind: EventKind,
    /// To whose record.
    pub person: PersonId,
    /// The version that it made.
    pub version: VersionNumber,
    /// Index of the log entry.
    pub log_index: u64,
    /// Replicated time.
    pub time: Timestamp,
}
