//! The numbered list of all captures, of which the matcher holds a copy (ADR 0068).

use super::CardId;
use crate::values::codes::coded;

/// The random id under which the matcher knows one capture.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct SubjectId(pub u128);

/// One capture of one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CaptureRef {
    /// The file.
    pub card: CardId,
    /// The capture's round.
    pub round: u32,
}

/// An entry of the list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Enrolment {
    /// The id sent to the matcher.
    pub subject: SubjectId,
    /// The capture.
    pub capture: CaptureRef,
}

/// How much of the list the matcher holds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EnrolmentProgress {
    /// The last entry processed.
    pub enrolled: u64,
    /// The last entry that the matcher accepted. A matcher without it has lost data.
    pub anchor: u64,
    /// The number of processed entries whose prints could not be enrolled.
    pub skipped: u64,
}

coded! {
    /// Whether files need biometric checks. Unset until a leader has a matcher.
    MatchingMode {
        /// Approval and delivery wait for the checks.
        Required = 1 "REQUIRED",
        /// The centre has turned the checks off.
        Suspended = 2 "SUSPENDED",
    }
}

coded! {
    /// A number in the replicated state of matching.
    MatchingField {
        /// The code of the [`MatchingMode`].
        Mode = 1 "MODE",
        /// The length of the list.
        Captures = 2 "CAPTURES",
        /// See [`EnrolmentProgress`].
        Enrolled = 3 "ENROLLED",
        /// See [`EnrolmentProgress`].
        Anchor = 4 "ANCHOR",
        /// See [`EnrolmentProgress`].
        Skipped = 5 "SKIPPED",
    }
}

coded! {
    /// A list of files with unfinished biometric checks.
    Backlog {
        /// Waiting for the matcher.
        Screening = 1 "SCREENING",
        /// Waiting for an officer.
        Review = 2 "REVIEW",
    }
}
