//! Commands that a cut-off node queued, and their permanent receipts (feature level 3).

pub(crate) mod rules;
mod state;
mod tracking;

pub use state::{receipt, receipt_or_direct};
pub use tracking::{Number, Tracking};

use crate::values::codes::coded;
use crate::{
    Actor, AreaCode, Command, CommandName, Envelope, IdempotencyKey, Office, PersonId, Principal,
    Rejection, Role, StoredOutcome, Timestamp, UnitsOn, Verdict,
};

coded! {
    /// Why a queued command was not executed.
    Hold {
        /// The officer was suspended, or lost the role or the certificate.
        OfficerSuspended = 1 "the queued command needs review: its officer is no longer authorised",
        /// The office withdrew it. This is final.
        Withdrawn = 2 "the queued command was withdrawn",
        /// The leader refused it for another reason.
        Refused = 3 "the queued command needs review: the centre refused it",
        /// The birth matches a record that no officer has ruled out.
        ProbableDuplicate = 4 "the queued birth needs review: the child may already be registered",
    }
}

/// One attempt to submit a queued command. The envelope has the actor and key of this attempt, and
/// the original fingerprint. The public API cannot express it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Queued {
    /// The command, the same in every attempt.
    pub command: Command,
    /// The officer who took it in.
    pub officer: Actor,
    /// The key under which it was taken in.
    pub key: IdempotencyKey,
    /// When it was taken in, as its node claims.
    pub intake: Timestamp,
    /// The time of the last decision in the replica against which it was checked.
    pub replica_time: Timestamp,
    /// 1, plus one for each retry.
    pub attempt: u32,
    /// Why it must not be executed.
    pub hold: Option<Hold>,
    /// The probable duplicates that an officer has ruled out.
    pub seen: Vec<PersonId>,
}

impl Queued {
    /// The first attempt for a client's request, checked against an up-to-date replica.
    #[must_use]
    pub fn first(envelope: &Envelope, intake: Timestamp) -> Self {
        Self {
            command: envelope.command.plain().clone(),
            officer: envelope.actor.clone(),
            key: envelope.key,
            intake,
            replica_time: intake,
            attempt: 1,
            hold: None,
            seen: Vec::new(),
        }
    }

    /// Replaces an envelope's command with this attempt.
    #[must_use]
    pub fn wrap(self, envelope: Envelope) -> Envelope {
        Envelope {
            command: Command::Queued(Box::new(self)),
            ..envelope
        }
    }

    /// The tracking number.
    #[must_use]
    pub fn tracking(&self) -> Tracking {
        Tracking::of(&self.officer.principal, self.key)
    }
}

impl Command {
    /// The attempt, if the command comes from an outbox.
    #[must_use]
    pub const fn queued(&self) -> Option<&Queued> {
        match self {
            Self::Queued(queued) => Some(queued),
            _ => None,
        }
    }

    /// The command as the client sent it, whether or not it is queued or part of an update.
    #[must_use]
    pub const fn plain(&self) -> &Self {
        match self {
            Self::Queued(queued) => queued.command.plain(),
            Self::OfUpdate(command, _) => command.plain(),
            _ => self,
        }
    }
}

impl CommandName {
    /// Whether a cut-off node may queue the command.
    #[must_use]
    pub const fn is_queueable(self) -> bool {
        matches!(
            self,
            Self::RegisterBirth
                | Self::RecordDeath
                | Self::NotifyStay
                | Self::RegisterStay
                | Self::DeclareAbsence
        )
    }
}

/// The latest decision on a queued command. It is written with the effect and never dropped.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Receipt {
    /// The command.
    pub kind: CommandName,
    /// The officer who took it in.
    pub officer: Actor,
    /// The office that took it in.
    pub office: Office,
    /// When it was taken in.
    pub intake: Timestamp,
    /// The attempt that was decided; 0 for a direct request.
    pub attempt: u32,
    /// Who retried or withdrew it.
    pub reviewed_by: Option<Principal>,
    /// The records behind [`Hold::ProbableDuplicate`].
    pub candidates: Vec<PersonId>,
    /// The decision.
    pub stored: StoredOutcome,
}

impl Receipt {
    /// Why the command had no effect.
    #[must_use]
    pub const fn rejection(&self) -> Option<&Rejection> {
        match &self.stored.verdict {
            Verdict::Rejected { rejection, .. } => Some(rejection),
            _ => None,
        }
    }

    /// Whether the command took effect.
    #[must_use]
    pub const fn is_accepted(&self) -> bool {
        self.rejection().is_none()
    }
}

/// Whether an actor may see the items that were taken in for `area`.
#[must_use]
pub fn sees(units: UnitsOn<'_>, actor: &Actor, area: AreaCode) -> bool {
    match actor.role.area() {
        Some(own) => own == area || units.is_within(area, own),
        None => matches!(actor.role, Role::Centre | Role::Operator),
    }
}
