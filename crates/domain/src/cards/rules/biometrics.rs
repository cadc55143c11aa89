//! Records the matcher's results and officers' reviews, and gates the issue of cards on them.

use super::require;
use super::writer::Writer;
use crate::cards::{
    BiometricFinding, BiometricStop, Capture, Card, CardKey, CardRule, CardSettings, CardState,
    CardStep, CardValue, CardView as _, Enrolment, EnrolmentProgress, FindingKind, MatchResult,
    MatchingField, MatchingMode, MissingReason, ReviewDecision, SubjectId, is_small_child,
};
use crate::engine::gates::Feature;
use crate::engine::rules::work::Work;
use crate::{CommandName, PersonVersion, Principal, Timestamp, VersionNumber, ViewFault};

/// A file with this many findings takes no further capture or holder check.
const FINDINGS_MAX: usize = 100;
/// How long a match of live fingers permits delivery.
const HOLDER_MATCH_MS: i64 = 3_600_000;
/// How long a reviewer's decision does. The holder has to come back for the card.
const HOLDER_CLEARANCE_MS: i64 = 7 * 24 * 3_600_000;

/// The biometric rule that forbids an otherwise valid step, if any.
pub(super) fn gate(
    work: &Work<'_>,
    step: &CardStep,
    person: &PersonVersion,
    card: &Card,
) -> Result<Option<CardRule>, ViewFault> {
    match step {
        CardStep::Approve | CardStep::Deliver => {}
        CardStep::Lease { .. } | CardStep::Produce(_)
            if work.has(Feature::FindingsFollowPerson) => {}
        CardStep::Capture(_) | CardStep::RecordHolderCheck(_)
            if card.checks.findings.len() >= FINDINGS_MAX =>
        {
            return Ok(Some(CardRule::FindingsExhausted));
        }
        _ => return Ok(None),
    }
    match BiometricStop::of(work.view, person)? {
        Some(BiometricStop::Review(_)) => return Ok(Some(CardRule::ReviewOpen)),
        Some(BiometricStop::Confirmed(_)) => return Ok(Some(CardRule::FindingUnresolved)),
        None if !matches!(step, CardStep::Approve | CardStep::Deliver) => return Ok(None),
        None => {}
    }
    let required = work.view.matching_mode()? == Some(MatchingMode::Required);
    let needs_images = *step == CardStep::Approve
        && work.has(Feature::ApprovalNeedsImages)
        && !is_small_child(person.data.birth_date, work.today());
    let rules = [
        (
            CardRule::MatcherPending,
            required && card.awaits_screening(),
        ),
        (
            CardRule::HolderUnverified,
            required && card.awaits_holder(work.time),
        ),
        (
            CardRule::PrintsNeeded,
            needs_images && is_excused_by_age(card),
        ),
        (
            CardRule::PortraitNeeded,
            needs_images && card.capture.iter().any(|it| !it.has_portrait()),
        ),
    ];
    Ok(rules
        .into_iter()
        .find_map(|(rule, broken)| broken.then_some(rule)))
}

/// The rule that forbids a decision to an officer whose images the latest capture has kept.
pub(super) fn own_images(
    work: &Work<'_>,
    step: &CardStep,
    card: &Card,
) -> Result<Option<CardRule>, ViewFault> {
    let rule = match step {
        CardStep::Approve => CardRule::OwnCapture,
        CardStep::Review(_) => CardRule::OwnFinding,
        _ => return Ok(None),
    };
    let latest = card.capture.as_ref();
    let Some(latest) = latest.filter(|it| it.round > 1 && work.has(Feature::KeptImages)) else {
        return Ok(None);
    };
    let is_kept = |old: Capture| {
        let mut images = old.images.iter();
        images.any(|(position, hash)| latest.images.get(position) == Some(hash))
    };
    let mut was_own = false;
    for version in 1..=card.version.get() {
        let event = work.view.card_event(card.id, VersionNumber(version))?;
        if event.provenance.command == CommandName::CaptureCard {
            if was_own && event.superseded.is_some_and(is_kept) {
                return Ok(Some(rule));
            }
            was_own = event.provenance.actor.principal == work.envelope.actor.principal;
        }
    }
    Ok(None)
}

/// Refuses a capture that only a small child may have.
pub(super) fn check_age(
    work: &Work<'_>,
    person: &PersonVersion,
    capture: &Capture,
) -> Result<(), CardRule> {
    if is_small_child(person.data.birth_date, work.today()) {
        return Ok(());
    }
    require(capture.has_portrait(), CardRule::PortraitNeeded)?;
    let cites_age = capture
        .missing
        .values()
        .any(|it| *it == MissingReason::TooYoung);
    require(
        !(cites_age && work.has(Feature::AgeExcuseAtCapture)),
        CardRule::OldEnoughForPrints,
    )
}

/// Whether the capture lacks prints for no other reason than the applicant's age.
fn is_excused_by_age(card: &Card) -> bool {
    let mut reasons = card.capture.iter().flat_map(|it| it.missing.values());
    card.checks.exempt || reasons.any(|it| *it == MissingReason::TooYoung)
}

/// Lists a new capture for enrolment and voids the previous capture's result.
pub(super) fn enrol(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    card: &mut Card,
) -> Result<(), ViewFault> {
    let number = work.view.capture_count()? + 1;
    // The salt hides the number, and gives it another id when it is reused after a restore.
    let mut hasher = blake3::Hasher::new_derive_key("banyan 2026 biometric subject id");
    hasher.update(&work.envelope.salt.to_be_bytes());
    hasher.update(&work.time.0.to_be_bytes());
    hasher.update(&number.to_be_bytes());
    let mut id = [0; 16];
    hasher.finalize_xof().fill(&mut id);
    let subject = SubjectId(u128::from_be_bytes(id));
    let capture = card.latest_capture();
    writer.put(
        CardKey::Enrolment(number),
        CardValue::Enrolment(Enrolment { subject, capture }),
    );
    writer.put(CardKey::Subject(subject), CardValue::Number(number));
    writer.put(
        CardKey::Matching(MatchingField::Captures),
        CardValue::Number(number),
    );
    card.checks.enrolment = number;
    card.checks.screened = false;
    card.checks.exempt = false;
    card.checks.drop_quality_findings();
    Ok(())
}

pub(super) fn record_screening(
    work: &Work<'_>,
    person: &PersonVersion,
    card: &mut Card,
    result: &MatchResult,
) -> Result<CardState, CardRule> {
    require(result.round == card.round(), CardRule::Round)?;
    require(card.awaits_screening(), CardRule::State)?;
    card.checks.screened = true;
    let is_child = is_small_child(person.data.birth_date, work.today());
    for finding in &result.findings {
        if is_child
            && matches!(
                finding.kind,
                FindingKind::FewFingers | FindingKind::SimilarFace
            )
        {
            card.checks.exempt = true;
        } else {
            add_once(work, card, result.round, finding);
        }
    }
    Ok(card.state)
}

pub(super) fn record_late_hits(
    work: &Work<'_>,
    card: &mut Card,
    result: &MatchResult,
) -> Result<CardState, CardRule> {
    require((1..=card.round()).contains(&result.round), CardRule::Round)?;
    for finding in &result.findings {
        add_once(work, card, result.round, finding);
    }
    Ok(card.state)
}

pub(super) fn record_holder(
    work: &Work<'_>,
    card: &mut Card,
    result: &MatchResult,
) -> Result<CardState, CardRule> {
    require(result.round == card.round(), CardRule::Round)?;
    card.checks.holder_until = result
        .findings
        .is_empty()
        .then(|| later(work, HOLDER_MATCH_MS));
    for finding in &result.findings {
        let officer = work.envelope.actor.principal.clone();
        add(card, result.round, finding, Some(officer));
    }
    Ok(card.state)
}

/// Opens a finding about a capture, unless an earlier check of that capture has reported it.
fn add_once(work: &Work<'_>, card: &mut Card, round: u32, finding: &BiometricFinding) {
    let is_same = |it: &BiometricFinding| {
        (it.kind, it.other, it.round) == (finding.kind, finding.other, round)
    };
    if !(work.has(Feature::FindingsFollowPerson) && card.checks.findings.iter().any(is_same)) {
        add(card, round, finding, card.captured_by.clone());
    }
}

/// Opens a finding, unless the same one is open.
fn add(card: &mut Card, round: u32, finding: &BiometricFinding, officer: Option<Principal>) {
    let finding = BiometricFinding {
        round,
        officer,
        decision: None,
        ..*finding
    };
    if !card.checks.findings.contains(&finding) {
        card.checks.findings.push(finding);
    }
}

fn later(work: &Work<'_>, milliseconds: i64) -> Timestamp {
    Timestamp(work.time.0.saturating_add(milliseconds))
}

pub(super) fn review(
    work: &Work<'_>,
    card: &mut Card,
    decision: ReviewDecision,
) -> Result<CardState, CardRule> {
    let (covered, resolves) = (
        card.checks.covered_by(decision),
        decision == ReviewDecision::Resolved,
    );
    require(!covered.is_empty() || resolves, CardRule::NoFindings)?;
    require(!covered.is_empty(), CardRule::NothingToResolve)?;
    let reviewer = Some(&work.envelope.actor.principal);
    let is_own = card.captured_by.as_ref() == reviewer
        || covered.iter().any(|it| it.officer.as_ref() == reviewer);
    require(!is_own, CardRule::OwnFinding)?;
    if resolves {
        let findings = card.checks.findings.iter_mut();
        for finding in findings.filter(|it| it.is_unresolved()) {
            finding.decision = Some(decision);
        }
        return Ok(card.state);
    }
    let cleared = decision == ReviewDecision::Cleared;
    if card.checks.open().any(|it| it.kind.is_of_holder()) {
        card.checks.holder_until = cleared.then(|| later(work, HOLDER_CLEARANCE_MS));
    }
    // A stranger's attempt to collect a card is no reason to reject its owner's application.
    let rejects =
        !cleared && card.state.is_open() && card.checks.open().any(|it| !it.kind.is_of_holder());
    for finding in &mut card.checks.findings {
        finding.decision.get_or_insert(decision);
    }
    Ok(if rejects {
        // The findings explain this rejection, not an earlier return.
        card.objection = None;
        CardState::Rejected
    } else {
        card.state
    })
}

pub(super) fn configure(
    work: &Work<'_>,
    writer: &mut Writer<'_>,
    settings: &CardSettings,
) -> Result<(), ViewFault> {
    let (mode, progress) = match (settings.enrolment, settings.matching) {
        // The first report turns the checks on. No report ends a suspension.
        (Some((from, progress)), _) => (
            work.view.matching_mode()?.unwrap_or(MatchingMode::Required),
            (from == work.view.enrolment_progress()?.enrolled).then_some(progress),
        ),
        // The leader then compares the whole gallery with the registry.
        (None, Some(mode)) => (mode, Some(EnrolmentProgress::default())),
        (None, None) => return Ok(()),
    };
    let mut set = |field, number| writer.put(CardKey::Matching(field), CardValue::Number(number));
    set(MatchingField::Mode, mode as u64);
    if let Some(progress) = progress {
        set(MatchingField::Enrolled, progress.enrolled);
        set(MatchingField::Anchor, progress.anchor);
        set(MatchingField::Skipped, progress.skipped);
    }
    Ok(())
}
