//! Decides which comparisons a capture needs, and turns their results into findings.

use std::collections::BTreeSet;

use banyan_abis_client::{Kind, Sample};
use banyan_domain::cards::{
    BiometricFinding, CaptureRef, Card, CardView as _, FindingKind, ReviewDecision,
};

use super::gallery::{Gallery, Hit, Result, kept_record, unless_refused};

/// Any two captures with this many of ten fingers have two in common. With five, a person could
/// enrol once with each hand.
const FINGERS_MIN: usize = 6;
const CANDIDATES_MAX: usize = 20;

/// Checks a file's latest capture, which must have been through enrolment.
pub(super) async fn screen(gallery: Gallery<'_>, card: &Card) -> Result<Vec<BiometricFinding>> {
    let number = card.checks.enrolment;
    let Some(samples) = gallery.samples(number).await? else {
        return Ok(vec![FindingKind::Inconclusive.into()]);
    };
    let (portraits, fingers): (Vec<_>, Vec<_>) =
        samples.into_iter().partition(|it| it.kind == Kind::Face);
    let usable = gallery.usable_fingers(number).await?;
    let mut findings = Vec::new();
    if usable.is_none() && !fingers.is_empty() {
        findings.push(FindingKind::Inconclusive.into());
    }
    let is_known = compare_with_reference(gallery, card, &fingers, &mut findings).await?;
    // Renewals are searched too: two fingers can pass the 1:1 check while eight are someone else's.
    if !fingers.is_empty() && usable != Some(0) {
        findings.extend(search(gallery, card, &fingers, FindingKind::Duplicate, is_known).await?);
    }
    // Faces are searched only for a file that goes to review anyway, so they decide nothing.
    if usable.unwrap_or_default() < FINGERS_MIN {
        findings.push(FindingKind::FewFingers.into());
        findings.extend(search(gallery, card, &portraits, FindingKind::SimilarFace, false).await?);
    }
    for portrait in &portraits {
        if unless_refused(gallery.client.check_portrait(&portrait.image).await)?.is_none() {
            findings.push(FindingKind::Portrait.into());
        }
    }
    Ok(findings)
}

/// The 1:1 check. Returns whether the fingers match those of an earlier card.
async fn compare_with_reference(
    gallery: Gallery<'_>,
    card: &Card,
    fingers: &[Sample],
    findings: &mut Vec<BiometricFinding>,
) -> Result<bool> {
    let reference = gallery
        .service
        .read_local(|view| view.reference_card(&kept_record(view, card.person)?))?;
    let Some(reference) = reference else {
        return Ok(false);
    };
    let usable = gallery.usable_fingers(reference.checks.enrolment).await?;
    if usable == Some(0) {
        return Ok(false);
    }
    let (kind, score) = match gallery.verify(&reference, fingers).await? {
        Some(it) if it.matched => return Ok(true),
        Some(it) => (FindingKind::Mismatch, it.score.unwrap_or_default()),
        None => (FindingKind::Inconclusive, 0.0),
    };
    findings.push(finding(
        kind,
        CaptureRef {
            card: reference.id,
            round: reference.round(),
        },
        score,
    ));
    Ok(false)
}

/// The 1:N check: the best capture of each other person.
async fn search(
    gallery: Gallery<'_>,
    card: &Card,
    probe: &[Sample],
    kind: FindingKind,
    is_known: bool,
) -> Result<Vec<BiometricFinding>> {
    let (mut hits, is_complete) = gallery
        .search(probe, CANDIDATES_MAX)
        .await?
        .unwrap_or_default();
    if is_known {
        hits = without_reported(gallery, card, hits)?;
    }
    let mut seen = BTreeSet::from([card.person]);
    hits.retain(|hit| seen.insert(hit.person));
    // The applicant's own captures could otherwise push a hit off the list.
    if hits.is_empty() && !is_complete && kind == FindingKind::Duplicate {
        return Ok(vec![FindingKind::Inconclusive.into()]);
    }
    Ok(hits
        .iter()
        .map(|hit| finding(kind, hit.capture, hit.score))
        .collect())
}

/// Drops hits that were cleared for this applicant, or that were themselves stopped for matching
/// one of the applicant's cards. They would otherwise stop every honest renewal.
fn without_reported(gallery: Gallery<'_>, card: &Card, hits: Vec<Hit>) -> Result<Vec<Hit>> {
    let names = |finding: &BiometricFinding, file: &Card| {
        finding.kind == FindingKind::Duplicate && finding.other.is_some_and(|it| it.card == file.id)
    };
    gallery.service.read_local(|view| {
        let mut own = view.files_of(&kept_record(view, card.person)?)?;
        own.retain(|file| file.state.was_delivered());
        let mut unreported = Vec::new();
        for hit in hits {
            let other = view.referenced_card(hit.capture.card)?;
            let cleared = |it: &BiometricFinding| {
                it.decision == Some(ReviewDecision::Cleared) && names(it, &other)
            };
            let reported = |file: &Card| {
                file.checks.findings.iter().any(cleared)
                    || other.checks.findings.iter().any(|it| names(it, file))
            };
            if !own.iter().any(reported) {
                unreported.push(hit);
            }
        }
        Ok(unreported)
    })
}

fn finding(kind: FindingKind, other: CaptureRef, score: f32) -> BiometricFinding {
    BiometricFinding {
        other: Some(other),
        score_milli: (score * 1_000.0) as u32,
        ..kind.into()
    }
}
