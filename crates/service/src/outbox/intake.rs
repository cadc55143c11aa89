//! A submission with `queue`: sent to the leader if there is one, and otherwise checked and stored.

use std::time::Duration;

use banyan_domain::outbox::{Queued, Tracking};
use banyan_domain::{Command, Envelope, Position, Timestamp, View as _};
use banyan_outbox::{Intake, Refusal};
use banyan_wire::errors::Code;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{self, ErrorDetail, OutboxState, SubmitRequest, SubmitResponse};
use tokio::time::Instant;

use super::read::scope;
use super::viewer::Viewer;
use super::{queue, require_enabled, require_officer};
use crate::pipeline::commands::batch::{authorise_at_key, parse};
use crate::pipeline::commands::submit::{judge, record_dry_run};
use crate::pipeline::operation::dispatch;
use crate::pipeline::routing::{is_transient, serve_at_leader, settled};
use crate::{CallContext, Deadline, Service};

/// The longest wait for a leader before a command is queued.
const DIRECT_MAX: Duration = Duration::from_secs(5);

pub(crate) async fn submit_or_queue(
    service: &Service,
    context: &CallContext,
    request: &SubmitRequest,
) -> Answer {
    let direct = Method::Submit(SubmitRequest {
        queue: false,
        hint_leader: false,
        ..request.clone()
    });
    match serve(service, context, request, &direct).await {
        Ok(answer) => answer,
        Err(detail) => {
            service.record_refusal(context, &direct, &detail).await;
            Answer::Error(detail)
        }
    }
}

/// `Ok` may hold an error of the ordinary write path, which records its own refusals.
async fn serve(
    service: &Service,
    context: &CallContext,
    request: &SubmitRequest,
    direct: &Method,
) -> Result<Answer, ErrorDetail> {
    let salt = service.salts(1).pop().unwrap_or_default();
    let envelope = parse(&service.recorded_actor(context)?, request, salt)?;
    if envelope.head.approval.is_some() {
        // The application may have changed, which a node that is cut off cannot know.
        return Ok(Box::pin(serve_at_leader(service, context, direct.clone())).await);
    }
    if !envelope.command.name().is_queueable() {
        return Err(Refusal::Kind.into());
    }
    let is_cut_off = service.is_cut_off();
    let is_enabled = require_enabled(service).is_ok();
    if is_enabled || is_cut_off {
        require_officer(service, context.actor())?;
    }
    if request.dry_run && !is_cut_off {
        return Ok(Box::pin(dispatch(service, context, direct)).await);
    }
    if let Some(item) = Box::pin(earlier(service, context, &envelope)).await? {
        return Ok(Answer::Submit(response(item)));
    }
    if !is_enabled && !is_cut_off {
        return Ok(Box::pin(serve_at_leader(service, context, direct.clone())).await);
    }
    let tracking = Tracking::of(&envelope.actor.principal, envelope.key);
    let mut in_doubt = !request.dry_run && service.doubts.contains(tracking);
    if !is_cut_off {
        let shorter = CallContext {
            deadline: Deadline(Instant::now() + DIRECT_MAX.min(context.remaining() / 2)),
            ..context.clone()
        };
        match Box::pin(serve_at_leader(service, &shorter, direct.clone())).await {
            Answer::Error(detail) if is_transient(&detail) => in_doubt |= detail.outcome_unknown,
            answer => return Ok(answer),
        }
    }
    let stored = Box::pin(check_and_store(
        service, context, envelope, in_doubt, request,
    ))
    .await;
    stored
        .map(Answer::Submit)
        .map_err(|detail| settled(detail, in_doubt))
}

/// The item that was queued under this key before, here or on another node.
async fn earlier(
    service: &Service,
    context: &CallContext,
    envelope: &Envelope,
) -> Result<Option<v1::OutboxItem>, ErrorDetail> {
    let sent = envelope.clone();
    let local = queue::with(service, move |it| it.find(&sent)).await?;
    let tracking = Tracking::of(&envelope.actor.principal, envelope.key);
    let mut viewer = Viewer::new(service, context)?;
    let item = match (local, viewer.receipt(tracking)?) {
        (Some(item), _) => viewer.item(&item)?,
        (None, Some(it)) if it.stored.fingerprint == envelope.fingerprint => {
            viewer.decided(tracking, &it)?
        }
        (None, Some(_)) => return Err(Refusal::KeyReused.into()),
        (None, None) => return Ok(None),
    };
    let logged = viewer.log("GetOutboxItem", None).await;
    Ok(logged
        .map_err(ErrorDetail::with_outcome_unknown)?
        .with(Some(item))
        .release())
}

async fn check_and_store(
    service: &Service,
    context: &CallContext,
    envelope: Envelope,
    in_doubt: bool,
    request: &SubmitRequest,
) -> Result<SubmitResponse, ErrorDetail> {
    let checked = match &envelope.command {
        // A drill's test birth is allowed only as a queued command.
        Command::RegisterBirth(it) if it.birth_registration_place.is_of_tests() => {
            Queued::first(&envelope, Timestamp(service.clock.now_ms())).wrap(envelope.clone())
        }
        _ => envelope.clone(),
    };
    let checked = authorise_at_key(service.units()?.list(), checked)?;
    let replica_time = service.read_local(|view| view.counters())?.last_time;
    let view = service.view()?;
    let (judged, as_of) = (
        judge(service, &view, checked.get(), true)?,
        service.as_of(&view)?,
    );
    record_dry_run(
        service,
        context,
        judged.persons,
        judged.strangers,
        judged.subjects,
        &as_of,
    )
    .await?;
    let mut outcome = judged.outcome;
    let is_valid = matches!(outcome.result, Some(v1::outcome::Result::Accepted(_)));
    if outcome.replayed {
        outcome.token = service.token(Position {
            term: outcome.term,
            index: outcome.position,
        });
    }
    // A local rejection says nothing about an attempt that the leader may have accepted.
    if outcome.replayed || !is_valid && !in_doubt {
        return Ok(SubmitResponse {
            as_of: (!outcome.replayed).then_some(as_of),
            outcome: Some(outcome),
            queued: None,
        });
    }
    if let Some(v1::outcome::Result::Rejected(rejected)) = &outcome.result {
        let text = format!(
            "this node's copy rejects the command ({}), so it was not queued",
            rejected.code
        );
        return Err(ErrorDetail::new(Code::NotQueueable, text));
    }
    let intake = Intake {
        envelope,
        certificate: context.caller.chain(),
        now: Timestamp(outcome.time_ms),
        replica_time,
        maybe_sent: in_doubt || request.sent_before,
    };
    let visible = scope(service, context, None)?;
    if request.dry_run {
        queue::with(service, move |it| Ok(it.check(intake, visible)?)).await?;
        return Ok(SubmitResponse {
            outcome: Some(outcome),
            as_of: Some(as_of),
            queued: None,
        });
    }
    let mut viewer = Viewer::new(service, context)?;
    let item = queue::change(service, move |it| it.enqueue(intake, visible)).await?;
    // The dry run's access record covers the persons whom the response names.
    let mut item = viewer
        .item(&item)
        .map_err(ErrorDetail::with_outcome_unknown)?;
    if let Some(v1::outcome::Result::Accepted(checked)) = outcome.result {
        item.candidates = checked.candidates;
    }
    Ok(response(item))
}

fn response(item: v1::OutboxItem) -> SubmitResponse {
    let (outcome, queued) = match item.state() {
        OutboxState::Accepted => (item.outcome, None),
        _ => (None, Some(Box::new(item))),
    };
    SubmitResponse {
        outcome: outcome.map(|it| v1::Outcome {
            replayed: true,
            ..it
        }),
        as_of: None,
        queued,
    }
}
