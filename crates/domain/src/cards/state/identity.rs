//! What the biometric checks of all of a person's files say about their identity.
//!
//! Nothing here is stored, so a merge, a parting or a void takes effect without a write.

use crate::cards::kept_captures;
use crate::cards::{
    BiometricFinding, Capture, CaptureRef, Card, CardId, CardView, FindingKind, ReviewDecision,
};
use crate::engine::gates::Feature;
use crate::registers::kept_record;
use crate::{PersonVersion, View, ViewFault};

/// Why none of a person's files can proceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BiometricStop {
    /// This file has open findings.
    Review(CardId),
    /// This file has a confirmed duplicate or mismatch that is not resolved.
    Confirmed(CardId),
}

impl BiometricStop {
    /// Finds the stop of a person. Earlier files and merged records count, or withdrawing and
    /// applying again would leave a finding behind.
    pub fn of(view: &dyn View, person: &PersonVersion) -> Result<Option<Self>, ViewFault> {
        let files = view.files_of(person)?;
        if let Some(file) = files.iter().rfind(|it| it.awaits_review()) {
            return Ok(Some(Self::Review(file.id)));
        }
        if !Feature::FindingsFollowPerson.is_on(view.features()?) {
            return Ok(None);
        }
        for file in &files {
            for finding in file.checks.unresolved() {
                if !is_explained(view, &files, finding)? {
                    return Ok(Some(Self::Confirmed(file.id)));
                }
            }
        }
        Ok(None)
    }

    /// The file that the centre must decide.
    #[must_use]
    pub const fn file(self) -> CardId {
        match self {
            Self::Review(file) | Self::Confirmed(file) => file,
        }
    }
}

/// Whether the records now agree with the fingers: matching captures belong to one person, and
/// differing ones to two. `own` are the person's files.
fn is_explained(
    view: &dyn View,
    own: &[Card],
    finding: &BiometricFinding,
) -> Result<bool, ViewFault> {
    let Some(other) = finding.other else {
        return Ok(false);
    };
    let is_own = own.iter().any(|it| it.id == other.card);
    if finding.kind == FindingKind::Mismatch {
        return Ok(!is_own);
    }
    let holder = kept_record(view, view.referenced_card(other.card)?.person)?;
    Ok(is_own || holder.is_some_and(|it| it.is_voided()))
}

/// The captures besides the [reference](CardView::reference_card) that the latest capture of `card`
/// must match, oldest first.
///
/// A delivery settles the files before it. A review settles a difference: it sets aside the new
/// capture if the mismatch is confirmed, and the old one if it is cleared.
pub fn earlier_captures(
    view: &dyn View,
    person: &PersonVersion,
    card: &Card,
) -> Result<Vec<(CardId, Capture)>, ViewFault> {
    let files = view.files_of(person)?;
    let mut excluded = vec![card.latest_capture()];
    for file in &files {
        let findings = file.checks.findings.iter();
        for finding in findings.filter(|it| it.kind == FindingKind::Mismatch) {
            excluded.extend(match finding.decision {
                None => None,
                Some(ReviewDecision::Cleared) => finding.other,
                Some(ReviewDecision::Confirmed | ReviewDecision::Resolved) => Some(CaptureRef {
                    card: file.id,
                    round: finding.round,
                }),
            });
        }
    }
    let reference = view.reference_card(person)?.map(|it| it.id);
    let mut earlier = Vec::new();
    for file in files.iter().filter(|it| Some(it.id) > reference) {
        for capture in kept_captures(view, file)? {
            let (card, round) = (file.id, capture.round);
            if capture.finger_count() > 0 && !excluded.contains(&CaptureRef { card, round }) {
                earlier.push((card, capture));
            }
        }
    }
    earlier.sort_by_key(|(card, capture)| (*card, capture.round));
    Ok(earlier)
}
