//! Card commands and the rules by which they are refused.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Capture, CardGround, CardId, EnrolmentProgress, Hash, MatchResult, MatchingMode,
    ReviewDecision, Serial,
};
use crate::values::codes::coded;
use crate::{CalendarDate, CommandName, Pin, ProvinceCode, Reason, VersionNumber};

/// The longest production lease.
pub const LEASE_SECONDS_MAX: u32 = 3_600;

/// One step for a person's open application or current card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CardCommand {
    /// The applicant or holder.
    pub pin: Pin,
    /// If set, the step must apply to this file.
    pub card: Option<CardId>,
    /// If set, the file must be at this version.
    pub expected_version: Option<VersionNumber>,
    /// If set, this must be the file's current serial. Required to produce, spoil and deliver.
    pub serial: Option<Serial>,
    /// The officer's reason.
    pub reason: Option<Reason>,
    /// The step.
    pub step: CardStep,
}

/// A step in the life cycle of a card.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CardStep {
    /// Opens a card application.
    Apply(CardGround),
    /// Attaches the portrait and fingerprints.
    Capture(Capture),
    /// Confirms that the file is complete and correct.
    Check,
    /// Returns the file for correction.
    Return,
    /// Withdraws the application.
    Withdraw,
    /// Approves the application and fixes the issue date.
    Approve,
    /// Rejects the application.
    Reject,
    /// Leases the file for production under a new serial, for this many seconds.
    Lease(u32),
    /// Records the package of a leased serial.
    Produce(Hash),
    /// Abandons a serial and queues the file for production again.
    Spoil,
    /// Activates the card and retires the previous one.
    Deliver,
    /// Invalidates a lost card.
    ReportLost,
    /// Suspends a card.
    Hold,
    /// Ends a suspension.
    Release,
    /// Revokes a card.
    Revoke,
    /// Decides a file's open findings.
    Review(ReviewDecision),
    /// Records the matcher's check of a capture.
    RecordScreening(MatchResult),
    /// Records the check of the person collecting the card.
    RecordHolderCheck(MatchResult),
}

impl CardStep {
    /// The name in the command table.
    #[must_use]
    pub const fn name(&self) -> CommandName {
        match self {
            Self::Apply(_) => CommandName::ApplyForCard,
            Self::Capture(_) => CommandName::CaptureCard,
            Self::Check => CommandName::CheckCard,
            Self::Return => CommandName::ReturnCard,
            Self::Withdraw => CommandName::WithdrawCard,
            Self::Approve => CommandName::ApproveCard,
            Self::Reject => CommandName::RejectCard,
            Self::Lease(_) => CommandName::LeaseCard,
            Self::Produce(_) => CommandName::ProduceCard,
            Self::Spoil => CommandName::SpoilCard,
            Self::Deliver => CommandName::DeliverCard,
            Self::ReportLost => CommandName::ReportCardLost,
            Self::Hold => CommandName::HoldCard,
            Self::Release => CommandName::ReleaseCard,
            Self::Revoke => CommandName::RevokeCard,
            Self::Review(ReviewDecision::Cleared) => CommandName::ClearFindings,
            Self::Review(ReviewDecision::Confirmed) => CommandName::ConfirmFindings,
            Self::RecordScreening(_) => CommandName::RecordScreening,
            Self::RecordHolderCheck(_) => CommandName::RecordHolderCheck,
        }
    }

    /// Whether the step applies to the delivered card rather than to the application.
    #[must_use]
    pub const fn is_management(&self) -> bool {
        matches!(
            self,
            Self::ReportLost | Self::Hold | Self::Release | Self::Revoke
        )
    }
}

/// Replaces holiday calendars and campaign targets. Years and provinces not named are unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CardSettings {
    /// The public holidays of each year.
    pub holidays: BTreeMap<u16, BTreeSet<CalendarDate>>,
    /// The number of cards that each province aims to issue.
    pub targets: BTreeMap<ProvinceCode, u32>,
    /// Requires or suspends biometric checks.
    pub matching: Option<MatchingMode>,
    /// The matcher's progress, which takes effect only if `enrolled` is still the given number.
    pub enrolment: Option<(u64, EnrolmentProgress)>,
}

impl CardSettings {
    /// The name in the command table, after the most sensitive setting that changes.
    #[must_use]
    pub const fn name(&self) -> CommandName {
        match (self.enrolment, self.matching) {
            (Some(_), _) => CommandName::RecordEnrolment,
            (_, Some(MatchingMode::Required)) => CommandName::RequireMatching,
            (_, Some(MatchingMode::Suspended)) => CommandName::SuspendMatching,
            (None, None) => CommandName::ConfigureCards,
        }
    }
}

macro_rules! rules {
    ($($name:ident = $code:literal $message:literal,)+) => {
        coded! {
            /// The rule that a card command breaks.
            CardRule { $(#[doc = $message] $name = $code stringify!($name)),+ }
        }

        impl CardRule {
            /// The error message.
            #[must_use]
            pub const fn message(self) -> &'static str {
                match self {
                    $(Self::$name => $message),+
                }
            }
        }
    };
}

rules! {
    NotEnabled = 1 "the cluster's feature level does not include cards",
    NotLiving = 2 "the person is recorded as dead or missing",
    NotNational = 3 "the person is not a Vietnamese national",
    TooYoung = 4 "before July 2024, cards were issued from age 14",
    PinDue = 5 "the person's PIN must be re-established first",
    TestPerson = 6 "test persons get no cards",
    ApplicationOpen = 7 "the person already has an open application",
    Ground = 8 "the legal ground does not fit the person's last card or the law in force",
    CardHeld = 9 "the person's current card is on hold",
    NoApplication = 10 "the person has no card application",
    NoCard = 11 "no card has been delivered to the person",
    OtherCard = 12 "the request names a card other than the one this step applies to",
    State = 13 "this step is not allowed in the current state",
    Round = 14 "the images were uploaded for another capture; capture them again",
    OwnCapture = 15 "the officer who captured the images cannot approve the application",
    Leased = 16 "another worker holds the lease",
    Serial = 17 "the serial is not the current one; it is spoiled, not yet produced or from another file",
    PrintsExhausted = 18 "the file has used all 99 serials; withdraw it and apply again",
    Expired = 19 "the card expired before delivery; return the file so that it is approved again",
    ProvinceUnknown = 20 "a target names a province that does not exist today",
    MatcherPending = 21 "the file is waiting for the biometric matcher",
    ReviewOpen = 22 "a file of this person is waiting for a biometric review by the centre",
    HolderUnverified = 23 "the holder's fingers must be verified before delivery",
    NoFindings = 24 "the file has no open biometric findings",
    OwnFinding = 25 "the officer who took the prints cannot review them",
    FindingsExhausted = 26 "the file has too many biometric findings; withdraw it and apply again",
}
