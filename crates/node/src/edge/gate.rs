//! Passes each gRPC request through the service's admission.
//!
//! It also gives the errors that tonic makes by itself (an oversized message, bytes that are no message) a code of the
//! registry's, so that a caller never meets a status without a page to read.

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use banyan_service::pipeline::admission::{Admitted, Arrival, Gate};
use banyan_service::pipeline::limiter::Counted;
use banyan_service::pipeline::panics::contained;
use banyan_service::pipeline::with_request_id;
use banyan_service::{CallContext, MESSAGE_BYTES_MAX};
use banyan_wire::errors::{self, Code};
use banyan_wire::transfers;
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use futures::future::BoxFuture;
use http::{HeaderMap, Request, Response};
use tokio::time::Instant;
use tonic::Status;
use tonic::body::Body;

use super::acceptor::Peer;
use super::authorisation::{self, GRPC, Row};
use super::authority::{Authenticated, IdentityFault};
use super::callers::{Credential, Tokens};
use super::exchange;
use super::messages::{self, Message};
use super::metered::{Metered, MeteredResponse, Moving};
use super::refusals::Refusals;

/// What serves the requests that the gate admits.
pub(super) trait Handler: Send + Sync {
    fn serve(&self, call: Entered) -> BoxFuture<'_, Result<Reply, ErrorDetail>>;
}

/// An admitted request whose body has not been read.
pub(super) struct Entered {
    pub(super) gate: Arc<Gate>,
    pub(super) row: &'static Row,
    pub(super) credential: Credential,
    pub(super) context: CallContext,
    pub(super) request: Request<Body>,
}

/// A unary request whose message has arrived, and is not yet decoded.
pub(super) struct Arrived {
    pub(super) message: Bytes,
    pub(super) context: CallContext,
    /// A write counts towards backpressure until this is dropped.
    pub(super) counted: Option<Counted>,
}

impl Entered {
    /// Waits for the message of a unary request.
    pub(super) async fn arrived(mut self) -> Result<Arrived, ErrorDetail> {
        let began = transfers::is_transfer(self.row.name).then(Instant::now);
        let message = messages::only(self.request).await;
        let message = message.map_err(|status| detail_of(&status))?;
        // The time for the body of a transfer does not count towards its deadline.
        if let Some(began) = began {
            self.context.postpone(began.elapsed());
        }
        let caller = &self.context.actor().principal;
        let counted = match self.row.is_single_write() {
            true => Some(self.gate.count_write(caller)?),
            false => None,
        };
        Ok(Arrived {
            message,
            context: self.context,
            counted,
        })
    }
}

/// What a handler responds with.
pub(super) enum Reply {
    /// The encoded response of a unary operation, and the limit of its size.
    Message { bytes: Vec<u8>, bytes_max: usize },
    /// A stream of calls, which holds permits for each call and none for itself.
    Calls(Response<Body>),
    /// The response of health or reflection.
    Library(Response<Body>),
}

impl Reply {
    fn bytes(&self) -> usize {
        match self {
            Self::Message { bytes, .. } => bytes.len(),
            Self::Calls(_) | Self::Library(_) => 0,
        }
    }
}

/// What all gRPC connections share.
#[derive(Clone)]
pub(super) struct Shared {
    pub(super) gate: Arc<Gate>,
    pub(super) tokens: Option<Arc<Tokens>>,
    pub(super) handler: Arc<dyn Handler>,
}

/// The handler behind the gate, for the requests of one connection.
pub(super) struct Gated {
    shared: Shared,
    peer: Peer,
    refusals: Refusals,
}

/// What admission has found out about a request.
struct Admission {
    row: &'static Row,
    credential: Credential,
    caller: Arc<Authenticated>,
    admitted: Admitted,
}

impl Gated {
    pub(super) fn new(shared: Shared, peer: Peer) -> Self {
        Self {
            shared,
            peer,
            refusals: Refusals::default(),
        }
    }

    /// Serves one request.
    pub(super) async fn serve(&self, request: Request<Body>) -> Response<Body> {
        // Unlike over HTTP, only a caller who asks pays for an id and a log line.
        let id = exchange::chosen_id(request.headers());
        let stored = id.map(uuid::Uuid::into_bytes);
        let served = contained(pin!(with_request_id(stored, self.admit_and_run(request)))).await;
        let mut response = served.unwrap_or_else(|detail| errors::to_status(&detail).into_http());
        if let Some(id) = id {
            let code = error_of(&response).map(|it| it.code);
            tracing::info!(request_id = %id, code, "gRPC request");
            exchange::set_id(response.headers_mut(), id);
        }
        response
    }

    async fn admit_and_run(&self, request: Request<Body>) -> Response<Body> {
        let tokens = self.shared.tokens.as_ref();
        let credential = Credential::of(tokens, Some(&self.peer), request.headers());
        let credential = credential.await;
        let running = match admit(&self.shared.gate, credential, &request) {
            // Boxed, so that a refusal does not allocate and copy its state.
            Ok(admission) => Box::pin(self.run(admission, request)),
            Err(detail) => return self.refusals.response(detail),
        };
        running.await
    }

    async fn run(&self, admission: Admission, request: Request<Body>) -> Response<Body> {
        let Shared { gate, handler, .. } = &self.shared;
        let Admission {
            row,
            credential,
            caller,
            admitted,
        } = admission;
        let serve = |context: CallContext| {
            let (head, body) = request.into_parts();
            let reservation = gate.bodies.open(&caller.actor.principal);
            let mut body = Metered::wrap(body, reservation, row.bytes_max(caller.actor.role));
            if transfers::is_transfer(row.name) {
                body = Moving::wrap(body);
            }
            handler.serve(Entered {
                gate: Arc::clone(gate),
                row,
                credential,
                context,
                request: Request::from_parts(head, body),
            })
        };
        let (reply, permits) = admitted.respond(serve, Reply::bytes).await;
        match reply {
            Ok(Reply::Message { bytes, bytes_max }) => {
                let message = Ok(Message { bytes, permits });
                messages::response(futures::stream::iter([message]), bytes_max)
            }
            Ok(Reply::Calls(response)) => response,
            Ok(Reply::Library(response)) => response.map(|body| {
                Body::new(MeteredResponse {
                    body,
                    budget: gate.bodies.clone(),
                    caller: caller.actor.principal.clone(),
                    permits: Some(permits),
                })
            }),
            Err(detail) => errors::to_status(&detail).into_http(),
        }
    }
}

/// Admits a request by its connection and headers, before the body is read.
fn admit(
    gate: &Arc<Gate>,
    credential: Result<Credential, ErrorDetail>,
    request: &Request<Body>,
) -> Result<Admission, ErrorDetail> {
    let path = request.uri().path();
    let row = authorisation::find(GRPC, path);
    let refuse = |detail| gate.refuse(row.map_or("unknown", |row| row.name), detail);
    let credential = credential.map_err(refuse)?;
    let caller = credential.caller().map_err(refuse)?;
    let row = row.ok_or_else(|| refuse(unknown_method()))?;
    let timeout = time_allowed(request.headers()).map_err(refuse)?;
    let admitted = gate.admit(row, Arc::clone(&caller), timeout, Arrival::Unread)?;
    Ok(Admission {
        row,
        credential,
        caller,
        admitted,
    })
}

pub(crate) fn unknown_method() -> ErrorDetail {
    ErrorDetail::new(Code::MethodUnknown, "this node does not serve the method")
}

/// The error for a connection whose certificate is not accepted.
#[must_use]
pub fn identity_detail(fault: IdentityFault) -> ErrorDetail {
    let code = match fault {
        IdentityFault::Missing
        | IdentityFault::Malformed
        | IdentityFault::NoIdentity
        | IdentityFault::Revoked
        | IdentityFault::NotValid => Code::IdentityMissing,
        IdentityFault::OtherCluster => Code::IdentityOtherCluster,
        IdentityFault::UnknownAuthority | IdentityFault::WrongAuthority => Code::AuthorityMismatch,
    };
    ErrorDetail::new(code, fault.to_string()).because(&format!("sign_in.{}", fault.label()), &[])
}

/// The error in a response's headers, if any. A status without one of our codes gets one.
pub(super) fn error_of(response: &Response<Body>) -> Option<ErrorDetail> {
    let status = Status::from_header_map(response.headers())
        .filter(|status| status.code() != tonic::Code::Ok)?;
    // The health protocol requires a plain NOT_FOUND for an unknown service.
    let is_plain = status.code() == tonic::Code::NotFound && status.details().is_empty();
    (!is_plain).then(|| detail_of(&status))
}

/// The error that a status carries, or one that stands for it.
pub(super) fn detail_of(status: &Status) -> ErrorDetail {
    let ours = errors::from_status(status).filter(|detail| detail.known_code().is_some());
    ours.unwrap_or_else(|| foreign_detail(status))
}

/// An error that tonic made by itself. Its text is not passed on: it may quote the request.
fn foreign_detail(status: &Status) -> ErrorDetail {
    match status.code() {
        tonic::Code::OutOfRange => ErrorDetail::new(
            Code::MessageTooLarge,
            format!("the message exceeds {} bytes", MESSAGE_BYTES_MAX),
        ),
        tonic::Code::Unimplemented => ErrorDetail::new(
            Code::MethodUnknown,
            "this node does not serve the method or encoding",
        ),
        tonic::Code::DeadlineExceeded | tonic::Code::Cancelled => {
            ErrorDetail::new(Code::DeadlineExceeded, "the deadline expired")
        }
        _ => ErrorDetail::new(
            Code::InvalidFields,
            "the bytes are not a message of this method",
        ),
    }
}

/// What the caller allows, from the header `grpc-timeout` (at most 8 digits and a unit, gRPC over HTTP/2).
fn time_allowed(headers: &HeaderMap) -> Result<Option<Duration>, ErrorDetail> {
    let Some(value) = headers
        .get("grpc-timeout")
        .or(headers.get(transfers::TIMEOUT_HEADER))
    else {
        return Ok(None);
    };
    let parsed = value.to_str().ok().and_then(parse_timeout);
    parsed.map(Some).ok_or_else(|| {
        ErrorDetail::new(
            Code::InvalidFields,
            "grpc-timeout must be 1 to 8 digits and a unit",
        )
    })
}

fn parse_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if digits.is_empty() || digits.len() > 8 || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let number: u64 = digits.parse().ok()?;
    Some(match unit {
        "H" => Duration::from_secs(number * 3600),
        "M" => Duration::from_secs(number * 60),
        "S" => Duration::from_secs(number),
        "m" => Duration::from_millis(number),
        "u" => Duration::from_micros(number),
        "n" => Duration::from_nanos(number),
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
