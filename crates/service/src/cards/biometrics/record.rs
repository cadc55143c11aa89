//! Proposes the commands that report the matcher's work. No caller can submit them.

use std::time::Duration;

use banyan_domain::cards::{
    BiometricFinding, Card, CardCommand, CardSettings, CardStep, CardView as _, EnrolmentProgress,
    MatchResult,
};
use banyan_domain::{
    Actor, Command, CommandHead, DocumentKind, DocumentNumber, Envelope, FeatureLevel,
    IdempotencyKey, LegalBasis, Office, Principal, Rejection, Role, SourceDocument, Text,
    Timestamp, View as _,
};
use banyan_wire::command::{command_to_wire, fingerprint};
use banyan_wire::v1::ErrorDetail;

use super::gallery::{Result, unavailable};
use crate::Service;
use crate::cluster::time::require_confirmed;
use crate::pipeline::errors;

/// The principal and office of the leader's own reports.
const MATCHER: &str = "matcher";
const PROPOSE_TIMEOUT: Duration = Duration::from_secs(5);

/// Makes the checks mandatory for the cluster, the first time that a leader has a matcher.
pub(crate) async fn require_matching(service: &Service) -> Result<()> {
    if service.matcher.client.is_some()
        && service.read_local(|view| {
            Ok(view.features()?.level >= FeatureLevel::RELEASE_0_2
                && view.matching_mode()?.is_none())
        })?
    {
        progress(service, 0, EnrolmentProgress::default()).await?;
    }
    Ok(())
}

pub(super) async fn progress(service: &Service, from: u64, to: EnrolmentProgress) -> Result<()> {
    let settings = CardSettings {
        enrolment: Some((from, to)),
        ..Default::default()
    };
    as_matcher(service, Command::ConfigureCards(Box::new(settings))).await
}

/// A step that binds findings to the capture and serial that `card` had when it was checked.
pub(super) fn result(
    card: &Card,
    step: fn(MatchResult) -> CardStep,
    findings: Vec<BiometricFinding>,
) -> Box<CardCommand> {
    Box::new(CardCommand {
        pin: card.pin,
        card: Some(card.id),
        expected_version: None,
        serial: card.serial(),
        reason: None,
        objection: None,
        step: step(MatchResult {
            round: card.round(),
            findings,
        }),
    })
}

pub(super) async fn as_matcher(service: &Service, mut command: Command) -> Result<()> {
    if let Command::Card(command) = &mut command
        && let CardStep::RecordScreening(result) = &mut command.step
    {
        let level = service.read_local(|view| view.features())?.level;
        for finding in &mut result.findings {
            finding.kind = finding.kind.at_level(level);
        }
    }
    let actor = Actor {
        principal: Principal::new(MATCHER).map_err(unavailable)?,
        role: Role::Centre,
        admitted_by: service.facts.id,
        authentication: None,
    };
    propose(
        service,
        actor,
        Office::new(MATCHER).map_err(unavailable)?,
        None,
        command,
    )
    .await
}

/// Each call has a new key: these commands are harmless to repeat.
pub(super) async fn propose(
    service: &Service,
    actor: Actor,
    office: Office,
    document: Option<DocumentNumber>,
    command: Command,
) -> Result<()> {
    let number = match document {
        Some(number) => number,
        None => Text::new("card file").map_err(unavailable)?,
    };
    let head = CommandHead {
        approval: None,
        office,
        legal_basis: LegalBasis::IdentityCard,
        document: SourceDocument {
            kind: DocumentKind::Other,
            number,
            issued: None,
        },
    };
    let [random @ .., _, _, _, _, _, _] = service.scan_id().0;
    let envelopes = vec![Envelope {
        actor,
        key: IdempotencyKey::new(Timestamp(service.clock.now_ms()), random),
        fingerprint: fingerprint(&command_to_wire(&head, &command)),
        salt: 0,
        head,
        command,
    }];
    require_confirmed(service, &envelopes)?;
    let outcomes = service.consensus.propose(envelopes, PROPOSE_TIMEOUT).await;
    let outcomes = outcomes.map_err(|error| errors::propose_detail(&error))?;
    outcomes
        .into_iter()
        .try_for_each(|it| it.result.map(drop).map_err(rejected))
}

pub(super) fn rejected(rejection: Rejection) -> ErrorDetail {
    ErrorDetail::rejected(banyan_wire::errors::rejected_to_wire(&rejection))
}

#[cfg(test)]
mod refusal_tests {
    use banyan_domain::Rejection;
    use banyan_domain::cards::CardRule;

    #[test]
    fn a_refused_check_names_its_rule() {
        let rule = CardRule::Serial;
        let detail = super::rejected(Rejection::CardRefused { rule, state: None });
        assert_eq!(detail.causes[0].reason, "card.serial");
    }
}
