//! Checks and commits the commands that give and use an approval.

use banyan_domain::sharing::directory::{Approval, ApprovalCommand, DirectoryRule};
use banyan_domain::{IdempotencyKey, Rejection, Timestamp, View as _};
use banyan_wire::directory::approval_to_kind;
use banyan_wire::errors::{Code, code_of_rejection};
use banyan_wire::v1::{self, ErrorDetail};

use crate::cluster::time::require_confirmed;
use crate::pipeline::commands::batch::parse;
use crate::pipeline::consistency::ReadSnapshot;
use crate::pipeline::errors;
use crate::{CallContext, Service};

/// Decides as apply will, so that a refused command does not enter the log.
pub(super) fn check(
    service: &Service,
    context: &CallContext,
    reading: &ReadSnapshot,
    command: &ApprovalCommand,
) -> Result<Approval, ErrorDetail> {
    let decided = reading.read(|view| {
        let now = view
            .counters()?
            .last_time
            .max(Timestamp(service.clock.now_ms()));
        command.decide(view, &context.actor().principal, now)
    })?;
    Ok(decided.map_err(refused)?.0)
}

/// Returns the time of the decision. The caller has a purpose, which implies the feature level.
pub(super) async fn commit(
    service: &Service,
    context: &CallContext,
    key: IdempotencyKey,
    command: &ApprovalCommand,
) -> Result<Timestamp, ErrorDetail> {
    let request = v1::SubmitRequest {
        idempotency_key: key.as_bytes().to_vec().into(),
        command: Some(v1::Command {
            office: "agency".into(),
            legal_basis: v1::LegalBasis::LocalGovernment.into(),
            // The case number stays out of the log, which every province receives.
            document: Some(v1::SourceDocument {
                kind: v1::DocumentKind::Other.into(),
                number: "case file".into(),
                issued: None,
            }),
            kind: Some(approval_to_kind(command)),
        }),
        ..Default::default()
    };
    let envelopes = vec![parse(&service.recorded_actor(context)?, &request, 0)?];
    crate::cluster::upgrade::require_level(service, context, envelopes[0].feature_level()).await?;
    require_confirmed(service, &envelopes)?;
    let outcomes = service
        .consensus
        .propose(envelopes, context.remaining())
        .await;
    let outcome = outcomes
        .map_err(|error| errors::propose_detail(&error))?
        .pop();
    let outcome = outcome
        .ok_or_else(|| ErrorDetail::new(Code::OutcomeUnknown, "the command has no outcome"))?;
    match outcome.result {
        Ok(_) => Ok(outcome.time),
        Err(Rejection::DirectoryRefused { rule }) => Err(refused(rule)),
        Err(other) => Err(ErrorDetail::new(
            code_of_rejection(&other),
            other.to_string(),
        )),
    }
}

fn refused(rule: DirectoryRule) -> ErrorDetail {
    ErrorDetail::new(Code::ApprovalRequired, rule.label())
}
