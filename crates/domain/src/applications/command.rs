//! The commands about applications, and what an application reads from the command that it holds.

use std::collections::BTreeSet;

use super::{ApplicationId, Procedure};
use crate::registers::attachments::Upload;
use crate::residence::moves::Destination;
use crate::sharing::directory::EntryId;
use crate::values::codes::coded;
use crate::{Command, CommandName, Pin, Place, Reason, Rejection, RelationToHead, VersionNumber};

coded! {
    /// A step in the life of an application.
    ApplicationAction {
        /// A citizen files it.
        File = 1 "FILE",
        /// A person who was asked agrees.
        Agree = 2 "AGREE",
        /// That person declines, which is final.
        Decline = 3 "DECLINE",
        /// The applicant adds what was asked for.
        Supply = 4 "SUPPLY",
        /// The applicant withdraws it.
        Withdraw = 5 "WITHDRAW",
        /// The office asks for more.
        Ask = 6 "ASK",
        /// The office refuses.
        Refuse = 7 "REFUSE",
        /// The office invites the couple.
        Invite = 8 "INVITE",
        /// The office records a consent on paper.
        PaperConsent = 9 "PAPER_CONSENT",
        /// Nobody acted in time, or the applicant is gone.
        Lapse = 10 "LAPSE",
        /// Its scans are deleted.
        ExpireScans = 11 "EXPIRE_SCANS",
        /// The office approves it. Only an [`Approval`] does that.
        Approve = 12 "APPROVE",
        /// Another command has carried it out.
        Complete = 13 "COMPLETE",
    }
}

impl ApplicationAction {
    /// The command that takes this step.
    #[must_use]
    pub const fn name(self) -> CommandName {
        match self {
            Self::File => CommandName::FileApplication,
            Self::Agree | Self::Decline | Self::Supply | Self::Withdraw => {
                CommandName::AnswerApplication
            }
            _ => CommandName::DecideApplication,
        }
    }
}

coded! {
    /// A rule that refuses a step. The label is its message.
    ApplicationRule {
        /// There is none, or the caller may not see it.
        Unknown = 1 "there is no application with this tracking number for you",
        /// Its state, or the caller's part in it, does not allow the step.
        NotNow = 2 "the application's state does not allow this step",
        /// The officer has read an earlier version.
        Changed = 3 "the application has changed since it was read",
        /// See [`ProcedureRow::accepts`](super::ProcedureRow::accepts).
        OtherCommand = 4 "the command does not belong to this procedure",
        /// An approval may correct details only.
        OtherPersons = 5 "the command names other persons than the application",
        /// See [`Applicant`](super::Applicant).
        NotEntitled = 6 "this person cannot apply for this procedure",
        /// No office can be found.
        NoWard = 7 "the application must name a ward in Viet Nam",
        /// There is nothing to end.
        NoStay = 8 "the person has no temporary residence",
        /// A split or a newborn needs a household.
        NoHousehold = 9 "the person is not registered in a household in that ward",
        /// See [`OPEN_MAX`](super::OPEN_MAX).
        TooManyOpen = 10 "a person has at most 5 open applications",
        /// See [`MONTHLY_MAX`](super::MONTHLY_MAX).
        TooManyFiled = 11 "a person files at most 10 applications in 30 days, and 10 reports of guests in a day",
        /// It would be decided twice.
        AlreadyFiled = 12 "the same application has already been filed",
        /// See [`SCANS_MAX`](super::SCANS_MAX).
        TooManyScans = 13 "an application has at most 20 scans, and a report of guests has none",
        /// The upload cannot be used.
        StaleUpload = 14 "an upload has expired, was used or is another person's; upload the file again",
        /// Agreement is personal.
        HeadChanged = 15 "the household has another head than the one who agreed; record a paper consent",
        /// The service counts these.
        TooManyUploads = 16 "a person uploads at most 30 scans in a day",
        /// See [`KEPT_DAYS`](super::KEPT_DAYS).
        NoFile = 17 "the application has no such scan or document, or it has expired",
        /// Nobody marries themselves or moves twice.
        NamedTwice = 18 "the application names a person twice",
    }
}

impl From<ApplicationRule> for Rejection {
    fn from(rule: ApplicationRule) -> Self {
        Self::ApplicationRefused { rule }
    }
}

/// The household that a newborn joins.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewbornHousehold {
    /// A parent who lives there.
    pub with: Pin,
    /// The child's relation to the head.
    pub to_head: RelationToHead,
}

/// What a citizen applies for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Filing {
    /// The procedure.
    pub procedure: Procedure,
    /// The command that the counter would submit.
    pub command: Command,
    /// With a birth, the child's residence.
    pub household: Option<NewbornHousehold>,
    /// The ward that the applicant states, if any. Once filed, the ward that decides.
    pub place: Place,
}

/// A trusted portal that acts for a citizen.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Portal {
    /// Its organisation.
    pub organisation: EntryId,
    /// The purpose that allows it.
    pub purpose: EntryId,
}

/// Any step but the approval.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplicationCommand {
    /// The application.
    pub id: ApplicationId,
    /// The step.
    pub action: ApplicationAction,
    /// The citizen who acts. `None` for an office.
    pub citizen: Option<Pin>,
    /// The portal that acts for the citizen.
    pub portal: Option<Portal>,
    /// With [`ApplicationAction::File`].
    pub filing: Option<Filing>,
    /// A citizen's note, or the office's reason.
    pub note: Option<Reason>,
    /// New scans.
    pub scans: Vec<Upload>,
    /// The version that an office has read.
    pub expected_version: VersionNumber,
    /// With [`ApplicationAction::PaperConsent`]: the index of the party.
    pub party: u32,
}

impl ApplicationCommand {
    /// A step without any details.
    #[must_use]
    pub const fn new(id: ApplicationId, action: ApplicationAction) -> Self {
        Self {
            id,
            action,
            citizen: None,
            portal: None,
            filing: None,
            note: None,
            scans: Vec::new(),
            expected_version: VersionNumber(0),
            party: 0,
        }
    }
}

/// Makes a command the approval of an application.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// The application.
    pub id: ApplicationId,
    /// The version that the officer has read.
    pub expected_version: VersionNumber,
    /// With a birth: the household that the child joins in the same log entry.
    pub household: Option<NewbornHousehold>,
}

impl Command {
    /// The persons whom an application for this command is about; for a birth, the parents.
    #[must_use]
    pub fn applied_for(&self) -> Vec<Pin> {
        let subject = self.subject().and_then(|whose| whose.pin().copied());
        match self {
            Self::NotifyStay(_) => Vec::new(),
            Self::JoinHousehold(join) => vec![join.pin],
            _ => subject.into_iter().chain(self.others().copied()).collect(),
        }
    }

    /// The member by whom it names a household to join.
    pub(super) fn joined(&self) -> Option<Pin> {
        match self {
            Self::JoinHousehold(join) => Some(join.with),
            Self::RequestMove(request) => match request.destination {
                Destination::HouseholdOf(member) => Some(member),
                _ => None,
            },
            _ => None,
        }
    }

    /// The host of a temporary residence.
    pub(super) fn host(&self) -> Option<Pin> {
        match self {
            Self::RegisterStay(stay) => stay.host.as_ref()?.pin,
            Self::RequestMove(request) => request.host.as_ref()?.pin,
            _ => None,
        }
    }

    /// Everybody whom an approval must name as the application did.
    pub(super) fn named(&self) -> (BTreeSet<Pin>, Option<Pin>, Option<Pin>) {
        let persons = BTreeSet::from_iter(self.applied_for());
        (persons, self.joined(), self.host())
    }

    /// The address or the place of registration that it states.
    pub(super) fn address(&self) -> Option<&Place> {
        match self {
            Self::RegisterBirth(birth) | Self::BirthWithPin(birth, _) => {
                Some(&birth.birth_registration_place)
            }
            Self::RecordDeath(record) => Some(&record.death.place),
            Self::LinkPersons(link) => Some(&link.place),
            Self::RegisterHousehold(household) => household.place.as_ref(),
            Self::RegisterStay(stay) => Some(&stay.place),
            Self::NotifyStay(notice) => Some(&notice.place),
            Self::RequestMove(request) => match &request.destination {
                Destination::NewHousehold(place) | Destination::Temporary(place, _) => Some(place),
                Destination::HouseholdOf(_) => None,
            },
            _ => None,
        }
    }
}
