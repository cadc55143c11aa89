//! The tower service that passes each gRPC request through the service's admission.
//!
//! It also gives the errors that tonic makes by itself (an oversized message, bytes that are no message) a code of the
//! registry's, so that a caller never meets a status without a page to read.

use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use banyan_service::pipeline::admission::{Admitted, Arrival, Gate, ResponsePermits};
use banyan_service::pipeline::limiter::{Counted, Counter};
use banyan_service::pipeline::panics::contained;
use banyan_service::{CallContext, MESSAGE_BYTES_MAX};
use banyan_wire::errors::{self, Code};
use banyan_wire::transfers;
use banyan_wire::unsent::Unsent;
use banyan_wire::v1::ErrorDetail;
use futures::future::BoxFuture;
use http::{Extensions, HeaderMap, Request, Response};
use tokio::time::Instant;
use tonic::Status;
use tonic::body::Body;
use tower::Service;

use super::authorisation::{self, GRPC, Row};
use super::authority::{Authenticated, IdentityFault};
use super::callers::{Credential, Tokens};
use super::exchange;
use super::metered::{Metered, Moving};
use super::refusals::Refusals;

/// Who sent a request; put into its extensions by the gate.
#[derive(Debug, Clone)]
pub struct Caller(pub Arc<Authenticated>);

/// A service behind the gate.
#[derive(Clone)]
pub struct Gated<S> {
    gate: Arc<Gate>,
    tokens: Option<Arc<Tokens>>,
    refusals: Arc<Refusals>,
    inner: S,
}

impl<S> Gated<S> {
    pub(super) fn new(gate: Arc<Gate>, tokens: Option<Arc<Tokens>>, inner: S) -> Self {
        Self {
            gate,
            tokens,
            refusals: Arc::default(),
            inner,
        }
    }
}

impl<S, E> Service<Request<Body>> for Gated<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = E> + Clone + Send + 'static,
    S::Future: Send + 'static,
    E: Send + 'static,
{
    type Response = Response<Body>;
    type Error = E;
    type Future = Pin<Box<dyn Future<Output = Result<Response<Body>, E>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), E>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let next = self.clone();
        std::mem::replace(self, next).serve(request)
    }
}

impl<S, E> Gated<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = E> + Clone + Send + 'static,
    S::Future: Send + 'static,
    E: Send + 'static,
{
    /// A copy for the requests of one connection.
    pub(super) fn for_connection(&self) -> Self {
        Self {
            refusals: Arc::default(),
            ..self.clone()
        }
    }

    /// Serves one request. The inner service must be ready.
    pub(super) fn serve(
        self,
        request: Request<Body>,
    ) -> BoxFuture<'static, Result<Response<Body>, E>> {
        Box::pin(async move {
            // Unlike over HTTP, only a caller who asks pays for an id and a log line.
            let id = exchange::chosen_id(request.headers());
            let mut response = match contained(pin!(self.admit_and_serve(request))).await {
                Ok(response) => response?,
                Err(detail) => errors::to_status(&detail).into_http(),
            };
            if let Some(id) = id {
                let code = error_of(&response).map(|it| it.code);
                tracing::info!(request_id = %id, code, "gRPC request");
                exchange::set_id(response.headers_mut(), id);
            }
            Ok(response)
        })
    }

    async fn admit_and_serve(self, mut request: Request<Body>) -> Result<Response<Body>, E> {
        let Self {
            gate,
            tokens,
            refusals,
            mut inner,
        } = self;
        let credential = Credential::of(
            tokens.as_ref(),
            request.extensions().get(),
            request.headers(),
        );
        let credential = credential.await;
        let (row, caller, admitted) = match admit(&gate, credential, &mut request) {
            Ok(admitted) => admitted,
            Err(detail) => return Ok(refusals.response(detail)),
        };
        if let Some(tokens) = &tokens {
            let actor = &caller.0.actor;
            let reservation = tokens.service.bodies().open(&actor.principal);
            request = request.map(|it| Metered::wrap(it, reservation, row.bytes_max(actor.role)));
        }
        if transfers::is_transfer(row.name) {
            request
                .extensions_mut()
                .insert(TransferBegan(Instant::now()));
            request = request.map(Moving::wrap);
        }
        let serving = admitted.run(|context| async move {
            let extensions = request.extensions_mut();
            if row.is_single_write() {
                extensions.insert(gate.writes.clone());
            }
            extensions.insert(context.deadline());
            extensions.insert(context);
            extensions.insert(caller);
            extensions.insert(gate);
            let response = inner.call(request).await;
            match response.as_ref().ok().and_then(error_of) {
                Some(detail) => Err(detail),
                None => Ok(response),
            }
        });
        let (mut response, permits) = match serving.await {
            (Ok(response), permits) => (response?, permits),
            (Err(detail), _) => return Ok(errors::to_status(&detail).into_http()),
        };
        // A stream of calls holds a permit for each call, and none for itself.
        let unsent = response
            .extensions_mut()
            .remove::<Unsent<ResponsePermits>>();
        Ok(unsent.unwrap_or_else(|| permits.into()).held_by(response))
    }
}

/// Admits a request by its connection and headers, before the body is read.
fn admit(
    gate: &Arc<Gate>,
    credential: Result<Credential, ErrorDetail>,
    request: &mut Request<Body>,
) -> Result<(&'static Row, Caller, Admitted), ErrorDetail> {
    let path = request.uri().path();
    let row = authorisation::find(GRPC, path);
    let refuse = |detail| gate.refuse(row.map_or("unknown", |row| row.name), detail);
    let credential = credential.map_err(refuse)?;
    let caller = credential.caller().map_err(refuse)?;
    let row = row.ok_or_else(|| refuse(unknown_method()))?;
    let timeout = time_allowed(request.headers()).map_err(refuse)?;
    let admitted = gate.admit(row, Arc::clone(&caller), timeout, Arrival::Unread)?;
    request.extensions_mut().insert(credential);
    Ok((row, Caller(caller), admitted))
}

/// The context of an admitted request whose body has arrived. A write counts towards backpressure
/// until the guard is dropped.
pub(crate) fn context_of(
    extensions: &Extensions,
) -> Result<(CallContext, Option<Counted>), Status> {
    let missing = || errors::to_status(&identity_detail(IdentityFault::Missing));
    let context = extensions.get::<CallContext>().ok_or_else(missing)?;
    let mut context = context.clone();
    if let Some(TransferBegan(began)) = extensions.get() {
        context.postpone(began.elapsed());
    }
    Ok((context, extensions.get().map(Counter::count)))
}

/// When the headers of a transfer arrived. The time for its body does not count towards its deadline.
#[derive(Clone)]
struct TransferBegan(Instant);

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
fn error_of(response: &Response<Body>) -> Option<ErrorDetail> {
    let status = Status::from_header_map(response.headers())
        .filter(|status| status.code() != tonic::Code::Ok)?;
    let ours = errors::from_status(&status).filter(|detail| detail.known_code().is_some());
    // The health protocol requires a plain NOT_FOUND for an unknown service.
    ours.or_else(|| (status.code() != tonic::Code::NotFound).then(|| foreign_detail(&status)))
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
