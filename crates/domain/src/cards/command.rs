//! Card commands and the rules by which they are refused.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use super::{
    Capture, CardGround, CardId, CardObjection, EnrolmentProgress, ExistingCard, Hash, MatchResult,
    MatchingMode, ReviewDecision, Serial,
};
use crate::cards::signer::SignerId;
use crate::engine::gates::Feature;
use crate::values::codes::coded;
use crate::{CalendarDate, CommandName, FeatureLevel, Pin, ProvinceCode, Reason, VersionNumber};

/// The longest production lease.
pub const LEASE_SECONDS_MAX: u32 = 3_600;

/// The room for a card's files on its chip, unless the centre sets another.
pub const CHIP_BYTES_DEFAULT: u32 = 64 << 10;
/// The chip sizes that the centre can set.
pub const CHIP_BYTES: RangeInclusive<u32> = 32 << 10..=1 << 20;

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
    /// For a return or rejection, what the applicant is told.
    pub objection: Option<CardObjection>,
    /// The step.
    pub step: CardStep,
}

impl CardCommand {
    /// The feature level that enables the command.
    pub(crate) fn feature_level(&self) -> FeatureLevel {
        let level = self.step.feature_level();
        match self.objection {
            Some(_) => level.max(Feature::CardObjections.level()),
            None => level,
        }
    }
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
    /// Leases the file for production under a new serial.
    Lease {
        /// How long the lease lasts.
        seconds: u32,
        /// Older workers name none.
        signer: Option<LeaseSigner>,
    },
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
    /// Decides a file's open findings, or resolves its confirmed ones.
    Review(ReviewDecision),
    /// Records the matcher's check of a capture.
    RecordScreening(MatchResult),
    /// Records hits on a capture that the matcher had missed. The file may be in any state.
    RecordLateHits(MatchResult),
    /// Records the check of the person collecting the card.
    RecordHolderCheck(MatchResult),
    /// Records a card that was issued before the registry.
    Import(Box<ExistingCard>),
    /// Removes the mistakenly imported card with this issue date.
    RemoveImport(CalendarDate),
}

/// The signer that a worker names in a lease.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeaseSigner {
    /// The certificate that signs the new serial.
    pub id: SignerId,
    /// Its key, if the worker says so.
    pub key: Option<SignerId>,
    /// Whether that signer is a specimen, if the worker says so.
    pub specimen: Option<bool>,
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
            Self::Lease { .. } => CommandName::LeaseCard,
            Self::Produce(_) => CommandName::ProduceCard,
            Self::Spoil => CommandName::SpoilCard,
            Self::Deliver => CommandName::DeliverCard,
            Self::ReportLost => CommandName::ReportCardLost,
            Self::Hold => CommandName::HoldCard,
            Self::Release => CommandName::ReleaseCard,
            Self::Revoke => CommandName::RevokeCard,
            Self::Review(ReviewDecision::Cleared) => CommandName::ClearFindings,
            Self::Review(ReviewDecision::Confirmed) => CommandName::ConfirmFindings,
            Self::Review(ReviewDecision::Resolved) => CommandName::ResolveFindings,
            Self::RecordScreening(_) | Self::RecordLateHits(_) => CommandName::RecordScreening,
            Self::RecordHolderCheck(_) => CommandName::RecordHolderCheck,
            Self::Import(_) => CommandName::ImportCard,
            Self::RemoveImport(_) => CommandName::RemoveImportedCard,
        }
    }

    /// The feature level that enables the step with these details.
    pub(crate) fn feature_level(&self) -> FeatureLevel {
        let level = self.name().metadata().level;
        let is_newer = match self {
            Self::Lease {
                signer: Some(signer),
                ..
            } => {
                return match (signer.key, signer.specimen) {
                    (Some(_), _) => Feature::SignerKeys.level(),
                    (_, Some(_)) => Feature::SpecimenCards.level(),
                    (None, None) => Feature::CardSigners.level(),
                };
            }
            Self::RecordLateHits(_) => return Feature::LateHits.level(),
            Self::Capture(capture) => !capture.has_portrait(),
            Self::RecordScreening(result) | Self::RecordHolderCheck(result) => result
                .findings
                .iter()
                .any(|it| it.kind.at_level(level) != it.kind),
            _ => false,
        };
        if is_newer {
            FeatureLevel::RELEASE_0_3
        } else {
            level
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
    /// The weekend days that are worked, for years in `holidays` that have any.
    pub working_days: BTreeMap<u16, BTreeSet<CalendarDate>>,
    /// The room for a card's files on its chip, within [`CHIP_BYTES`].
    pub chip_bytes: Option<u32>,
    /// The days for which a rejected, withdrawn or cancelled file keeps its images; 0 for ever.
    pub image_retention_days: Option<u32>,
    /// Signers to add to the revoked ones. Not part of the stable API.
    pub revoked_signers: BTreeSet<SignerId>,
}

impl CardSettings {
    /// The feature level that enables all of these settings.
    pub(crate) fn feature_level(&self) -> FeatureLevel {
        if self.image_retention_days.is_some() {
            Feature::ImageRetention.level()
        } else if !self.revoked_signers.is_empty() {
            Feature::CardSigners.level()
        } else if self.chip_bytes.is_some() || !self.working_days.is_empty() {
            FeatureLevel::RELEASE_0_3
        } else {
            self.name().metadata().level
        }
    }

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
    PortraitNeeded = 27 "from age six the capture needs a portrait; capture the images again",
    PrintsNeeded = 28 "from age six the capture needs fingerprints; return the file and capture them",
    Unprintable = 29 "the person's record has text that cannot be printed on the card",
    AlreadyImported = 30 "the card is already imported",
    ImportDiffers = 31 "the card was imported with another state or expiry; take that step, or remove the import",
    IssuedHere = 32 "this registry issued the person a card on or before that issue date",
    OtherHolder = 33 "the name or birth date is not that of the person with this PIN",
    IssueDate = 34 "the issue date is in the future, before the holder's birth or before 2012",
    ExpiryDate = 35 "the expiry is not after the issue date, or is too late for the holder's age",
    NotImported = 36 "no imported card has this PIN and issue date",
    IssuedAfterDeath = 37 "the issue date is after the holder's death or disappearance; correct it, or import the card as revoked",
    ImportsExhausted = 38 "the person already has 50 imported card files",
    NotExpired = 39 "the card is listed as expired, but by law it has not expired; give its expiry date",
    RenewalTooEarly = 40 "a card can be renewed for age only from two years before its expiry",
    NoAddress = 41 "the person has no permanent, temporary or current residence to print; register one first",
    SignerRevoked = 42 "the signer is revoked; produce with another signer",
    SignatureRevoked = 43 "the card's signer is revoked; spoil the card and produce it again",
    FindingUnresolved = 44 "a confirmed biometric finding stops this person's files until the centre resolves it",
    NothingToResolve = 45 "the file has no confirmed duplicate or mismatch to resolve",
    OldEnoughForPrints = 61 "from age six nobody is too young for fingerprints; take them, or give another reason",
}
