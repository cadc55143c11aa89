//! The outcome of a command, stored under its idempotency key for retries.

use crate::cards::MadeCard;
use crate::engine::command::rejection::Rejection;
use crate::person::pin::Pin;
use crate::person::record::Finding;
use crate::residence::short_stay::{MadeStay, ShortStay};
use crate::units::ReformNumber;
use crate::values::ids::{Fingerprint, PersonId, Position, Timestamp, VersionNumber};

/// The effect of an accepted command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Accepted {
    /// It made a version of a person's record.
    Version(MadeVersion),
    /// It made a version of a short stay.
    Stay(MadeStay),
    /// It changed the administrative units.
    Reform(ReformNumber),
    /// It changed a card file.
    Card(MadeCard),
    /// It changed holidays or campaign targets.
    CardSettings,
    /// It made this version of a directory entry, or opened or closed a person's correction request
    /// with this number.
    Recorded(Option<PersonId>, u32),
}

impl Accepted {
    /// Whom it is about; nobody for a reform, or for a guest who has no record.
    #[must_use]
    pub const fn person(&self) -> Option<PersonId> {
        match self {
            Self::Version(made) => Some(made.person),
            Self::Stay(made) if made.person.get() == ShortStay::NO_RECORD.get() => None,
            Self::Stay(made) => Some(made.person),
            Self::Card(made) => Some(made.person),
            Self::Recorded(person, _) => *person,
            Self::Reform(_) | Self::CardSettings => None,
        }
    }

    /// The version of a person's record that it made.
    #[must_use]
    pub const fn version(&self) -> Option<&MadeVersion> {
        match self {
            Self::Version(made) => Some(made),
            _ => None,
        }
    }
}

/// The version that a command made; of several the one of whom the command is about.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MadeVersion {
    /// Whose record.
    pub person: PersonId,
    /// The number; a new one where one was allotted. None: the person waits for it, and is named by record until then.
    pub pin: Option<Pin>,
    /// The version that the command made.
    pub version: VersionNumber,
    /// What was kept as written without confirmation; of a death, what is said of the death itself.
    pub findings: Vec<Finding>,
}

/// What became of a command, and where and when that was decided.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Outcome {
    /// Accepted, or why not.
    pub result: Result<Accepted, Rejection>,
    /// Log position of the decision; of the first one for a replay.
    pub position: Position,
    /// Replicated time of the decision.
    pub time: Timestamp,
    /// Whether this is the first outcome of an earlier try with the same key.
    pub replayed: bool,
}

/// What is kept under a principal's key: enough to answer every retry with the first outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredOutcome {
    /// Hash of the command that was decided: tells a retry from a reuse.
    pub fingerprint: Fingerprint,
    /// What was decided.
    pub verdict: Verdict,
}

/// What was decided under a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Verdict {
    /// The command made a version, which holds the rest of the outcome and names the key.
    Accepted {
        /// Whose record.
        person: PersonId,
        /// The version.
        version: VersionNumber,
        /// Of a command about two persons: the record of the other one as policy judged it.
        other: Option<(PersonId, VersionNumber)>,
    },
    /// The command made a version of a short stay.
    Stayed {
        /// Which.
        made: MadeStay,
        /// The guest's record as policy judged it.
        judged: Option<(PersonId, VersionNumber)>,
        /// Log position of the decision.
        position: Position,
        /// Replicated time of the decision.
        time: Timestamp,
    },
    /// The command changed the administrative units.
    Reformed {
        /// By which reform.
        reform: ReformNumber,
        /// Log position of the decision.
        position: Position,
        /// Replicated time of the decision.
        time: Timestamp,
    },
    /// A card command was accepted.
    Card {
        /// The file that it changed; `None` for settings.
        made: Option<MadeCard>,
        /// The person's record as policy judged it.
        judged: Option<(PersonId, VersionNumber)>,
        /// Log position of the decision.
        position: Position,
        /// Replicated time of the decision.
        time: Timestamp,
    },
    /// A directory command was accepted.
    Recorded {
        /// As in [`Accepted::Recorded`].
        number: u32,
        /// The person's record as policy judged it.
        judged: Option<(PersonId, VersionNumber)>,
        /// Log position of the decision.
        position: Position,
        /// Replicated time of the decision.
        time: Timestamp,
    },
    /// The command was refused.
    Rejected {
        /// Why.
        rejection: Rejection,
        /// What policy had allowed it against.
        judged: AuthorisedScope,
        /// Log position of the decision.
        position: Position,
        /// Replicated time of the decision.
        time: Timestamp,
    },
}

/// What policy allowed a command against before it was refused for another reason: a retry is judged by the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuthorisedScope {
    /// Policy said no, or was not asked: the refusal follows from the command alone or says that nobody is there.
    Nothing,
    /// What the command itself says, as for a registration.
    Command,
    /// A version of a record.
    Record {
        /// Whose.
        person: PersonId,
        /// The version.
        version: VersionNumber,
        /// Of a command about two persons: the record of the other one.
        other: Option<(PersonId, VersionNumber)>,
    },
}
