//! The JSON form of biometric reviews and of the matcher's status.

use schemars::JsonSchema;
use serde::Serialize;

use super::cards::{Card, state};
use super::{AsOf, word};
use crate::cards::given;
use crate::v1;

#[derive(Serialize, JsonSchema)]
pub struct ReviewPage {
    pub reviews: Vec<Review>,
    pub next_after: Option<u64>,
    as_of: Option<AsOf>,
}

#[derive(Serialize, JsonSchema)]
pub struct Review {
    pub card: Card,
    pub findings: Vec<BiometricFinding>,
}

#[derive(Serialize, JsonSchema)]
pub struct BiometricFinding {
    pub kind: String,
    pub round: u32,
    pub officer: String,
    pub decision: Option<String>,
    /// Null in the queue; present only in the review of one PIN.
    pub other: Option<OtherCapture>,
}

#[derive(Serialize, JsonSchema)]
pub struct OtherCapture {
    pub pin: String,
    pub card: u64,
    pub round: u32,
    pub state: String,
    pub deceased: bool,
    pub score: f64,
}

pub(super) fn kind(kind: v1::FindingKind) -> String {
    word(kind.as_str_name(), "FINDING_KIND_")
}

impl ReviewPage {
    pub fn of(page: &v1::ListBiometricReviewsResponse) -> Self {
        let review = |review: &v1::BiometricReview| {
            Some(Review {
                card: Card::of(review.card.as_ref()?),
                findings: review.findings.iter().map(BiometricFinding::of).collect(),
            })
        };
        Self {
            reviews: page.reviews.iter().filter_map(review).collect(),
            next_after: given(page.next_after),
            as_of: page.as_of.as_ref().map(AsOf::of),
        }
    }
}

impl BiometricFinding {
    fn of(finding: &v1::BiometricFinding) -> Self {
        Self {
            kind: kind(finding.kind()),
            round: finding.round,
            officer: finding.officer.clone(),
            decision: given(word(finding.decision().as_str_name(), "REVIEW_DECISION_")),
            other: given(finding.other_card).map(|card| OtherCapture {
                pin: finding.other_pin.clone(),
                card,
                round: finding.other_round,
                state: state(finding.other_state()),
                deceased: finding.other_deceased,
                score: f64::from(finding.score_milli) / 1_000.0,
            }),
        }
    }
}

#[derive(Serialize, JsonSchema)]
pub struct MatchingStatus {
    pub mode: String,
    ready: bool,
    reachable: bool,
    problem: Option<String>,
    faces: Option<bool>,
    captures: u64,
    enrolled: u64,
    skipped: u64,
    waiting: u64,
    in_review: u64,
}

impl MatchingStatus {
    pub fn of(status: &v1::GetMatchingStatusResponse) -> Self {
        let mode = given(word(status.mode().as_str_name(), "MATCHING_MODE_"));
        Self {
            mode: mode.unwrap_or_else(|| "off".to_owned()),
            ready: status.ready,
            reachable: status.reachable,
            problem: given(status.problem.clone()),
            faces: status.faces,
            captures: status.captures,
            enrolled: status.enrolled,
            skipped: status.skipped,
            waiting: status.waiting,
            in_review: status.in_review,
        }
    }
}
