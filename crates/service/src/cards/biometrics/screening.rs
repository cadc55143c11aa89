//! Decides which comparisons a capture needs, and turns their results into findings.

use std::collections::BTreeSet;

use banyan_abis_client::{Kind, Sample};
use banyan_domain::cards::{
    BiometricFinding, CaptureRef, Card, CardView as _, FindingKind, ImagePosition, ReviewDecision,
    earlier_captures,
};
use futures::future::try_join4;

use super::gallery::{Gallery, Hit, Result, kept_record, unavailable, unless_refused};

/// Any two captures with this many of ten fingers have two in common. With five, a person could
/// enrol once with each hand.
const FINGERS_MIN: usize = 6;
pub(super) const CANDIDATES_MAX: usize = 20;
/// The most captures, besides the reference, that one screening compares.
const EARLIER_MAX: usize = 20;

/// Checks a file's latest capture, which must have been through enrolment.
pub(super) async fn screen(gallery: Gallery<'_>, card: &Card) -> Result<Vec<BiometricFinding>> {
    let number = card.checks.enrolment;
    let Some(samples) = gallery.samples(number).await? else {
        return Ok(vec![FindingKind::Inconclusive.into()]);
    };
    let (portraits, fingers): (Vec<_>, Vec<_>) =
        samples.into_iter().partition(|it| it.kind == Kind::Face);
    let (mut of_reference, mut of_itself) = (Vec::new(), Vec::new());
    // Renewals are searched too: two fingers can pass the 1:1 check while eight are someone else's.
    let with_others = async {
        let is_known = compare_with_reference(gallery, card, &fingers, &mut of_reference).await?;
        Box::pin(compare_with_earlier(
            gallery,
            card,
            &fingers,
            &mut of_reference,
        ))
        .await?;
        search(gallery, card, &fingers, FindingKind::Duplicate, is_known).await
    };
    let (usable, duplicates, confirmed, of_portrait) = try_join4(
        gallery.usable_fingers(number),
        Box::pin(with_others),
        Box::pin(compare_with_itself(
            gallery,
            number,
            &fingers,
            &mut of_itself,
        )),
        Box::pin(check_portrait(gallery, portraits.first())),
    )
    .await?;
    let mut findings = Vec::new();
    if usable.is_none() && !fingers.is_empty() {
        findings.push(FindingKind::Inconclusive.into());
    }
    findings.extend(of_reference.into_iter().chain(of_itself));
    if !fingers.is_empty() {
        match duplicates {
            Some(found) => findings.extend(found),
            // Unusable prints are reported as too few fingers.
            None if usable == Some(0) && confirmed == 0 => {}
            None => findings.push(FindingKind::Inconclusive.into()),
        }
    }
    // Faces are searched only for a file that goes to review anyway, so they decide nothing.
    if confirmed < FINGERS_MIN || matches!(usable, None | Some(1..FINGERS_MIN)) {
        findings.push(FindingKind::FewFingers.into());
        let similar = search(gallery, card, &portraits, FindingKind::SimilarFace, false).await?;
        findings.extend(similar.unwrap_or_default());
    }
    findings.extend(of_portrait);
    Ok(findings)
}

async fn check_portrait(
    gallery: Gallery<'_>,
    portrait: Option<&Sample>,
) -> Result<Option<BiometricFinding>> {
    let Some(portrait) = portrait else {
        return Ok(None);
    };
    let checked = unless_refused(gallery.client.check_portrait(&portrait.image).await)?;
    Ok(checked.is_none().then(|| FindingKind::Portrait.into()))
}

/// Returns the number of different fingers that the flat images confirm.
async fn compare_with_itself(
    gallery: Gallery<'_>,
    number: u64,
    fingers: &[Sample],
    findings: &mut Vec<BiometricFinding>,
) -> Result<usize> {
    let Some(slaps) = gallery.slaps(number).await? else {
        findings.push(FindingKind::Inconclusive.into());
        return Ok(0);
    };
    let checked = Box::pin(gallery.client.check_capture(fingers, &slaps))
        .await
        .map_err(unavailable)?;
    if !checked.repeated.is_empty() {
        findings.push(FindingKind::RepeatedFinger.into());
    }
    if !checked.mismatched.is_empty() {
        findings.push(FindingKind::SlapMismatch.into());
    }
    Ok(checked.confirmed.len())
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
    let (kind, score) = match gallery.verify(&reference, fingers).await? {
        Some(it) if it.matched => {
            if !Box::pin(has_moved_finger(gallery, &reference, fingers)).await? {
                return Ok(true);
            }
            (FindingKind::Mismatch, it.score.unwrap_or_default())
        }
        Some(it) => (FindingKind::Mismatch, it.score.unwrap_or_default()),
        None if is_unusable(gallery, reference.checks.enrolment).await? => return Ok(false),
        None => (FindingKind::Inconclusive, 0.0),
    };
    findings.push(finding(kind, reference.latest_capture(), score));
    Ok(false)
}

/// Compares the fingers with the person's captures for which no card was delivered. These may be
/// poor, as before a retake, so only a definite difference counts.
async fn compare_with_earlier(
    gallery: Gallery<'_>,
    card: &Card,
    fingers: &[Sample],
    findings: &mut Vec<BiometricFinding>,
) -> Result<()> {
    let earlier = gallery
        .service
        .read_local(|view| earlier_captures(view, &kept_record(view, card.person)?, card))?;
    if earlier.len() > EARLIER_MAX {
        findings.push(FindingKind::Inconclusive.into());
    }
    for (file, capture) in earlier.into_iter().rev().take(EARLIER_MAX) {
        let prints = gallery.images(file, &capture, ImagePosition::is_finger);
        // Lost images show no difference. The job `card-images` reports them.
        let prints = prints.await?.unwrap_or_default();
        let is_common = |print: &Sample| fingers.iter().any(|it| it.kind == print.kind);
        if !prints.iter().any(is_common) {
            continue;
        }
        let compared = unless_refused(gallery.client.compare(fingers, &prints).await)?;
        if let Some(evidence) = compared.and_then(|it| it.fingers).filter(|it| !it.matched) {
            let other = CaptureRef {
                card: file,
                round: capture.round,
            };
            let score = evidence.score.unwrap_or_default();
            findings.push(finding(FindingKind::Mismatch, other, score));
        }
    }
    Ok(())
}

/// Whether a finger that is declared missing was rolled for another position.
async fn has_moved_finger(
    gallery: Gallery<'_>,
    reference: &Card,
    fingers: &[Sample],
) -> Result<bool> {
    if fingers.len() == 10 {
        return Ok(false);
    }
    let earlier = gallery
        .samples(reference.checks.enrolment)
        .await?
        .unwrap_or_default();
    gallery
        .client
        .has_moved_finger(fingers, &earlier)
        .await
        .map_err(unavailable)
}

/// Whether the matcher lists no templates for a capture, and also refuses its prints.
async fn is_unusable(gallery: Gallery<'_>, number: u64) -> Result<bool> {
    if gallery.usable_fingers(number).await? != Some(0) {
        return Ok(false);
    }
    let mut prints = gallery.samples(number).await?.unwrap_or_default();
    prints.retain(|it| it.kind != Kind::Face);
    Ok(unless_refused(gallery.client.compare(&prints, &prints).await)?.is_none())
}

/// The 1:N check: the best capture of each other person; `None` if the matcher refuses the probe.
async fn search(
    gallery: Gallery<'_>,
    card: &Card,
    probe: &[Sample],
    kind: FindingKind,
    is_known: bool,
) -> Result<Option<Vec<BiometricFinding>>> {
    let Some(found) = gallery.search(probe, CANDIDATES_MAX).await? else {
        return Ok(None);
    };
    // A search that cannot find the capture itself may miss any other.
    let misses_own = found.misses(card.checks.enrolment);
    let (mut hits, is_complete) = (found.hits, found.is_complete);
    if is_known {
        hits = without_reported(gallery, card, hits)?;
    }
    let mut seen = BTreeSet::from([card.person]);
    hits.retain(|hit| seen.insert(hit.person));
    let mut findings = Vec::from_iter(hits.iter().map(|hit| finding(kind, hit.capture, hit.score)));
    // The applicant's own captures can also push a hit off a full list.
    if kind == FindingKind::Duplicate && (misses_own || findings.is_empty() && !is_complete) {
        findings.push(FindingKind::Inconclusive.into());
    }
    Ok(Some(findings))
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

pub(super) fn finding(kind: FindingKind, other: CaptureRef, score: f32) -> BiometricFinding {
    BiometricFinding {
        other: Some(other),
        score_milli: (score * 1_000.0) as u32,
        ..kind.into()
    }
}
