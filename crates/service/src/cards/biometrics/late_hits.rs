//! Reports the duplicates that passed while the matcher could not find a capture.

use banyan_domain::cards::{
    BiometricFinding, Card, CardCommand, CardStep, CardView as _, FindingKind, MatchResult,
    have_images_expired,
};
use banyan_domain::engine::Feature;
use banyan_domain::{Command, View as _, ViewFault};
use banyan_storage::ReadView;

use super::gallery::{Gallery, Hit, Result, kept_record};
use super::record;
use super::screening::finding;

/// Opens a finding for each new hit of a search with the capture `number`. Returns false if there
/// is one that the cluster's feature level cannot record.
pub(super) async fn report(gallery: Gallery<'_>, number: u64, hits: &[Hit]) -> Result<bool> {
    let service = gallery.service;
    for hit in hits {
        let Some(command) = service.read_local(|view| command_for(view, number, hit))? else {
            continue;
        };
        if !are_recorded(gallery)? {
            return Ok(false);
        }
        record::as_matcher(service, Command::Card(Box::new(command))).await?;
    }
    Ok(true)
}

/// Whether the cluster's feature level has late hits.
pub(super) fn are_recorded(gallery: Gallery<'_>) -> Result<bool> {
    let features = gallery.service.read_local(|view| view.features())?;
    Ok(Feature::LateHits.is_on(features))
}

/// The finding goes to the later capture, whose screening should have made it.
fn command_for(
    view: &ReadView,
    number: u64,
    hit: &Hit,
) -> std::result::Result<Option<CardCommand>, ViewFault> {
    let earlier = view.enrolment(number.min(hit.number))?.capture;
    let later = view.enrolment(number.max(hit.number))?.capture;
    let (other, card) = (
        view.referenced_card(earlier.card)?,
        view.referenced_card(later.card)?,
    );
    let (holder, applicant) = (
        kept_record(view, other.person)?,
        kept_record(view, card.person)?,
    );
    let (theirs, own) = (view.files_of(&holder)?, view.files_of(&applicant)?);
    if holder.person == applicant.person
        || applicant.is_voided()
        || have_images_expired(view, &card)?
        || have_images_expired(view, &other)?
        || has_hit_on(&own, &theirs)
        || has_hit_on(&theirs, &own)
    {
        return Ok(None);
    }
    Ok(Some(CardCommand {
        pin: applicant.pin.unwrap_or(card.pin),
        card: Some(card.id),
        expected_version: None,
        serial: None,
        reason: None,
        objection: None,
        step: CardStep::RecordLateHits(MatchResult {
            round: later.round,
            findings: vec![finding(FindingKind::Duplicate, earlier, hit.score)],
        }),
    }))
}

fn has_hit_on(files: &[Card], others: &[Card]) -> bool {
    let names_other = |finding: &BiometricFinding| {
        let named = finding.other.map(|it| it.card);
        finding.kind == FindingKind::Duplicate && others.iter().any(|it| Some(it.id) == named)
    };
    let mut findings = files.iter().flat_map(|it| &it.checks.findings);
    findings.any(names_other)
}
