//! Routing: serves a call on this node or forwards it to the leader.
//!
//! While there is no leader, or it does not respond, the node retries until the deadline; the
//! idempotency key makes that safe. If time runs out after an attempt that may have been proposed,
//! the outcome is unknown.

use std::time::Duration;

use banyan_wire::errors::Code;
use banyan_wire::transfers;
use banyan_wire::v1::call::Method;
use banyan_wire::v1::call_answer::Answer;
use banyan_wire::v1::{Call, ErrorDetail};

use super::errors;
use super::trust::speaks_for;
use super::upstream::Upstream;
use crate::cluster::health::substitutes::shares_images_with_leader;
use crate::outbox::intake::submit_or_queue;
use crate::pipeline::commands::submit::check_write;
use crate::pipeline::operation::{Effect, Freshness, Operation as _, Route, dispatch, route_of};
use crate::{CallContext, Service};

/// A try that failed is not repeated sooner, unless leadership has moved.
const PAUSE: Duration = Duration::from_millis(25);
/// With less time than this left, no further try begins.
const TRY_MIN: Duration = Duration::from_millis(5);
/// What the way to the leader and back may take of the time that is left.
const WAY: Duration = Duration::from_millis(2);
/// How long a read waits for a copy that is not being updated.
const RELAYING_WAIT: Duration = Duration::from_millis(50);

/// Serves an admitted call. The slower paths are boxed to keep the future small.
pub(crate) async fn serve(service: &Service, context: &CallContext, method: Method) -> Answer {
    if let Method::Submit(request) = &method
        && crate::person::lists::row_in(request).is_some()
    {
        return Answer::Error(crate::person::lists::misplaced());
    }
    if let Method::Submit(request) = &method
        && request.queue
        && !context.forwarded
    {
        return Box::pin(submit_or_queue(service, context, request)).await;
    }
    if matches!(method, Method::PutCardImages(_))
        && !context.forwarded
        && shares_images_with_leader(service)
    {
        return Box::pin(serve_here_first(
            service,
            context,
            method,
            is_unable_to_store,
        ))
        .await;
    }
    let may_forward = !context.forwarded && context.comparison.is_none();
    match route_of(&method) {
        Route::Leader if may_forward => Box::pin(serve_at_leader(service, context, method)).await,
        Route::LeaderIfStale if may_forward => {
            Box::pin(serve_here_first(service, context, method, is_not_fresh)).await
        }
        _ if needs_current_data(&method)
            && may_forward
            && service.is_relaying()
            && is_trusted(service, context) =>
        {
            Box::pin(serve_at_leader(service, context, method)).await
        }
        _ => match dispatch(service, context, &method).await {
            Answer::Error(mut detail) => {
                detail.offers_forwarding = can_forward(service, context, &method, &detail);
                Answer::Error(detail)
            }
            answer => answer,
        },
    }
}

/// Whether a copy that receives no updates cannot serve a call.
fn needs_current_data(method: &Method) -> bool {
    match method {
        // A review on a stale copy would not match the write that follows it.
        Method::Submit(request) => request.dry_run,
        // The request itself has chosen this node.
        Method::SubmitBatch(_) | Method::VerifyAccess(_) => false,
        _ => method.row().freshness != Freshness::Any,
    }
}

/// Whether the leader accepts this caller through this node.
fn is_trusted(service: &Service, context: &CallContext) -> bool {
    let units = service.units();
    // After a logged failure, the caller is referred to the leader instead.
    units.is_ok_and(|it| speaks_for(service, it.list(), service.facts.id, context.actor()))
}

/// Whether this provincial node could forward a write that it has referred to the leader.
fn can_forward(
    service: &Service,
    context: &CallContext,
    method: &Method,
    detail: &ErrorDetail,
) -> bool {
    matches!(method, Method::Submit(_) | Method::SubmitBatch(_))
        && matches!(
            detail.known_code(),
            Some(Code::NotLeader | Code::NoLeader | Code::NoQuorum)
        )
        && !context.forwarded
        && service.consensus.is_province()
        && !service.is_cut_off()
        && is_trusted(service, context)
}

async fn serve_here_first(
    service: &Service,
    context: &CallContext,
    method: Method,
    needs_leader: fn(&ErrorDetail) -> bool,
) -> Answer {
    let here = match service.is_relaying() {
        true => context.within(RELAYING_WAIT),
        false => context.with_half_the_time(),
    };
    match dispatch(service, &here, &method).await {
        Answer::Error(detail) if needs_leader(&detail) => {}
        answer => return answer,
    }
    Box::pin(serve_at_leader(service, context, method)).await
}

/// Serves a call wherever the leader is, and wherever it goes, until the time is over.
pub(crate) async fn serve_at_leader(
    service: &Service,
    context: &CallContext,
    method: Method,
) -> Answer {
    let mut in_doubt = false;
    let mut checked = false;
    loop {
        let leader = service.upstream();
        let is_here = leader.as_ref().is_some_and(|it| it.is_here(service));
        if !is_here && !checked {
            // What is at fault is said here, whether or not there is a leader.
            if let Err(detail) = check_write(service, context, &method) {
                service.record_refusal(context, &method, &detail).await;
                return Answer::Error(detail);
            }
            checked = true;
        }
        let answer = match &leader {
            Some(_) if is_here => dispatch(service, context, &method).await,
            Some(leader) if context.caller.certificate.is_empty() => {
                let redirect = errors::not_leader(
                    Some(&leader.member),
                    "this node is not the leader".to_owned(),
                );
                return Answer::Error(settled(redirect, in_doubt));
            }
            Some(leader) => forward(service, context, leader, method.clone()).await,
            None if !service.consensus.status().initialized => {
                return Answer::Error(errors::not_formed());
            }
            None => Answer::Error(errors::no_leader()),
        };
        let Answer::Error(detail) = answer else {
            return answer;
        };
        if detail.outcome_unknown && !in_doubt {
            in_doubt = true;
            service.doubts.note(context.actor(), &method);
        }
        let pause = detail.retry_after().unwrap_or(PAUSE).min(PAUSE);
        if !is_transient(&detail) || context.remaining() <= pause + TRY_MIN {
            return Answer::Error(settled(detail, in_doubt));
        }
        let direct = leader.filter(|it| !it.is_relay).map(|it| it.member.node);
        let asked = direct.or_else(|| {
            service
                .consensus
                .leader()
                .filter(|_| service.is_relaying())
                .map(|it| it.node)
        });
        // Leadership that has moved is worth a try at once.
        service
            .consensus
            .wait_for_leader(pause, |leader| leader.is_some() && leader != asked)
            .await;
    }
}

/// Sends a call to the leader. Gives up waiting when another one has been elected: this one may never answer.
async fn forward(
    service: &Service,
    context: &CallContext,
    leader: &Upstream,
    method: Method,
) -> Answer {
    let writes = method.row().effect == Effect::Writes;
    let within = context.remaining().saturating_sub(WAY);
    let overtime = match transfers::is_transfer(method.row().name) {
        true => transfers::TIME_MAX,
        false => Duration::ZERO,
    };
    let call = Call {
        id: 0,
        timeout_ms: u32::try_from(within.as_millis()).unwrap_or(u32::MAX).max(1),
        method: Some(method),
    };
    let (certificate, within) = (context.caller.certificate.clone(), within + overtime);
    let sent = Box::pin(leader.forward(service, certificate, call, within));
    let failure = tokio::select! {
        answer = sent => match answer {
            Ok(answer) => {
                let missing = || {
                    let text = "cannot decode the leader's response; it may run a newer release";
                    Answer::Error(doubtful(ErrorDetail::new(Code::NoLeader, text), writes))
                };
                return answer.answer.unwrap_or_else(missing);
            }
            Err(error) => {
                tracing::debug!(%error, "a call was not forwarded");
                let is_late = error.maybe_received && context.remaining() <= WAY;
                let detail = match is_late && service.is_fresh() {
                    true => ErrorDetail::new(Code::DeadlineExceeded, "the leader did not finish in time"),
                    false => errors::no_leader(),
                };
                doubtful(detail, writes && error.maybe_received)
            }
        },
        // A transfer can fill the line so that the leader seems silent. A dead line ends it anyway.
        () = leader.superseded(service, within, overtime.is_zero()) => doubtful(errors::no_leader(), writes),
    };
    Answer::Error(failure)
}

pub(crate) fn doubtful(detail: ErrorDetail, in_doubt: bool) -> ErrorDetail {
    if in_doubt {
        detail.with_outcome_unknown()
    } else {
        detail
    }
}

/// What the caller is told at the end: once a try may have been proposed, only an outcome settles it.
pub(crate) fn settled(detail: ErrorDetail, in_doubt: bool) -> ErrorDetail {
    if !in_doubt {
        return detail;
    }
    let text = format!("the leader did not report the outcome: {}", detail.message);
    ErrorDetail::new(Code::OutcomeUnknown, text)
}

/// Whether another try, here or elsewhere, may end otherwise.
#[must_use]
pub fn is_transient(detail: &ErrorDetail) -> bool {
    detail.outcome_unknown
        || matches!(
            detail.known_code(),
            Some(
                Code::NotLeader
                    | Code::NoLeader
                    | Code::NoQuorum
                    | Code::ClockSkewed
                    | Code::ShuttingDown
                    | Code::NodeFault
            )
        )
}

/// Whether a read was refused for what this node lacks and the leader may have.
fn is_not_fresh(detail: &ErrorDetail) -> bool {
    matches!(
        detail.known_code(),
        Some(Code::TooStale | Code::NoLeader | Code::TokenAhead)
    )
}

/// Whether a follower refused an upload that the leader may accept.
fn is_unable_to_store(detail: &ErrorDetail) -> bool {
    is_not_fresh(detail)
        || is_transient(detail)
        || detail.known_code() == Some(Code::ImageStoreUnavailable)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_that_may_have_been_proposed_ends_in_unknown_and_nothing_else() {
        let gone = || errors::no_leader();
        assert_eq!(settled(gone(), false).known_code(), Some(Code::NoLeader));
        let unknown = settled(gone(), true);
        assert_eq!(unknown.known_code(), Some(Code::OutcomeUnknown));
        assert!(unknown.outcome_unknown);
        assert!(is_transient(&doubtful(gone(), true)));
        let refused = ErrorDetail::new(Code::NotAuthorised, "no");
        assert!(!is_transient(&refused));
    }
}
