//! Why a file was returned or rejected, as the applicant is told.
//!
//! An officer's own words may name another person, so the applicant gets one of a fixed list.

use super::{Card, CardState, FindingKind, ReviewDecision};
use crate::values::codes::coded;

coded! {
    /// What is wrong with an application.
    CardObjection {
        /// The portrait is not usable.
        Portrait = 1 "PORTRAIT",
        /// The fingerprints are not usable.
        Fingerprints = 2 "FINGERPRINTS",
        /// The applicant's details are wrong or incomplete.
        Details = 3 "DETAILS",
        /// A supporting document is missing or not valid.
        Documents = 4 "DOCUMENTS",
        /// The legal conditions for the card are not met.
        Conditions = 5 "CONDITIONS",
        /// The applicant's identity could not be confirmed.
        Identity = 6 "IDENTITY",
    }
}

impl Card {
    /// The objection that the officer stated, or else the one that the findings imply.
    #[must_use]
    pub fn objection_for_applicant(&self) -> Option<CardObjection> {
        let findings = self.checks.findings.iter();
        let relevant = findings.filter(|it| match (self.state, it.decision) {
            (CardState::Returned, None) => it.kind.is_quality(),
            (CardState::Rejected, Some(ReviewDecision::Confirmed | ReviewDecision::Resolved)) => {
                !it.kind.is_of_holder()
            }
            _ => false,
        });
        let implied = relevant.map(|it| match it.kind {
            FindingKind::Portrait => CardObjection::Portrait,
            FindingKind::FewFingers => CardObjection::Fingerprints,
            _ => CardObjection::Identity,
        });
        self.objection.or(implied.max())
    }
}
