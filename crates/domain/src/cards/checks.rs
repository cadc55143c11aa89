//! The biometric checks of a card file: what the matcher found and what officers decided.

use super::{CaptureRef, Card, CardState};
use crate::values::codes::coded;
use crate::{FeatureLevel, Principal, Timestamp};

coded! {
    /// Why a file needs an officer's review.
    FindingKind {
        /// The fingers match a capture of another person.
        Duplicate = 1 "DUPLICATE",
        /// The fingers differ from those of the person's last card or of another capture.
        Mismatch = 2 "MISMATCH",
        /// Too few usable fingers to rule out a duplicate.
        FewFingers = 3 "FEW_FINGERS",
        /// The portrait does not show exactly one usable face.
        Portrait = 4 "PORTRAIT",
        /// A lead for the review of a capture with few fingers.
        SimilarFace = 5 "SIMILAR_FACE",
        /// The matcher could not complete a comparison.
        Inconclusive = 6 "INCONCLUSIVE",
        /// The fingers presented at delivery did not match.
        HolderMismatch = 7 "HOLDER_MISMATCH",
        /// No fingers could be presented at delivery.
        HolderUnverified = 8 "HOLDER_UNVERIFIED",
        /// One finger appears at two positions of the capture.
        RepeatedFinger = 9 "REPEATED_FINGER",
        /// A rolled finger disagrees with its position in the flat prints.
        SlapMismatch = 10 "SLAP_MISMATCH",
    }
}

impl FindingKind {
    /// The kind under which a cluster at this level records the finding.
    #[must_use]
    pub fn at_level(self, level: FeatureLevel) -> Self {
        match self {
            Self::RepeatedFinger | Self::SlapMismatch if level < FeatureLevel::RELEASE_0_3 => {
                Self::Inconclusive
            }
            kind => kind,
        }
    }

    /// Whether the finding is only about image quality, so that it lapses with its capture.
    #[must_use]
    pub const fn is_quality(self) -> bool {
        matches!(self, Self::FewFingers | Self::Portrait)
    }

    /// Whether the finding puts the applicant's identity in doubt, and so outlasts its file.
    #[must_use]
    pub const fn is_of_identity(self) -> bool {
        matches!(self, Self::Duplicate | Self::Mismatch)
    }

    /// Whether the finding is about the person collecting the card.
    #[must_use]
    pub const fn is_of_holder(self) -> bool {
        matches!(self, Self::HolderMismatch | Self::HolderUnverified)
    }
}

coded! {
    /// An officer's decision on a finding.
    ReviewDecision {
        /// The file may proceed.
        Cleared = 1 "CLEARED",
        /// The finding stands.
        Confirmed = 2 "CONFIRMED",
        /// The finding was confirmed, and no longer stops the person's files.
        Resolved = 3 "RESOLVED",
    }
}

/// One reason for a review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BiometricFinding {
    /// What was found.
    pub kind: FindingKind,
    /// The capture that it was compared with.
    pub other: Option<CaptureRef>,
    /// The score in thousandths, on the matcher's own scale.
    pub score_milli: u32,
    /// The capture that was checked. Set by apply.
    pub round: u32,
    /// The officer who took the prints. Set by apply.
    pub officer: Option<Principal>,
    /// `None` while the finding is open.
    pub decision: Option<ReviewDecision>,
}

impl BiometricFinding {
    pub(crate) fn is_unresolved(&self) -> bool {
        self.kind.is_of_identity() && self.decision == Some(ReviewDecision::Confirmed)
    }
}

impl From<FindingKind> for BiometricFinding {
    fn from(kind: FindingKind) -> Self {
        Self {
            kind,
            other: None,
            score_milli: 0,
            round: 0,
            officer: None,
            decision: None,
        }
    }
}

/// The matcher's result for one capture.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MatchResult {
    /// The capture. Except for a late hit, it must still be the file's latest.
    pub round: u32,
    /// Empty if the check passed.
    pub findings: Vec<BiometricFinding>,
}

/// The biometric part of a card file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Checks {
    /// The enrolment number of the latest capture; 0 before the first.
    pub enrolment: u64,
    /// The matcher has checked the latest capture.
    pub screened: bool,
    /// The applicant is a small child, and so needs no fingerprints.
    pub exempt: bool,
    /// Until when the card may be handed over without another check of the holder.
    pub holder_until: Option<Timestamp>,
    /// The findings of all captures, open and decided.
    pub findings: Vec<BiometricFinding>,
}

impl Checks {
    /// The findings that no officer has decided.
    pub fn open(&self) -> impl Iterator<Item = &BiometricFinding> {
        self.findings.iter().filter(|it| it.decision.is_none())
    }

    /// The confirmed duplicates and mismatches that no officer has resolved.
    pub fn unresolved(&self) -> impl Iterator<Item = &BiometricFinding> {
        self.findings.iter().filter(|it| it.is_unresolved())
    }

    /// The findings that a decision would apply to.
    pub(crate) fn covered_by(&self, decision: ReviewDecision) -> Vec<&BiometricFinding> {
        match decision {
            ReviewDecision::Cleared | ReviewDecision::Confirmed => self.open().collect(),
            ReviewDecision::Resolved => self.unresolved().collect(),
        }
    }

    pub(crate) fn drop_quality_findings(&mut self) {
        self.findings
            .retain(|it| it.decision.is_some() || !it.kind.is_quality());
    }
}

impl Card {
    /// Names the file's latest capture.
    #[must_use]
    pub fn latest_capture(&self) -> CaptureRef {
        CaptureRef {
            card: self.id,
            round: self.round(),
        }
    }

    /// Whether the file has a capture that the matcher has yet to check.
    #[must_use]
    pub fn awaits_screening(&self) -> bool {
        self.state.is_open() && self.capture.is_some() && !self.checks.screened
    }

    /// Whether the file has open findings. Closing the file does not decide them.
    #[must_use]
    pub fn awaits_review(&self) -> bool {
        self.checks.open().next().is_some()
    }

    /// Whether the card is ready but its holder has not been verified recently.
    #[must_use]
    pub fn awaits_holder(&self, now: Timestamp) -> bool {
        self.state == CardState::Produced
            && !self.checks.exempt
            && self.checks.holder_until.is_none_or(|until| until < now)
    }
}
