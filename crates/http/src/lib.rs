//! The HTTP/JSON API under `/api/v1`: an adapter over the service layer that holds no rules.
//!
//! Requests are translated to protobuf by their descriptors, so a new command or field needs no
//! change here. Responses use the command line's JSON shapes.

mod contract;
mod messages;
mod openapi;
mod problem;
mod request;
mod responses;
mod routes;
mod soap;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_domain::{Actor, Role};
use banyan_service::pipeline::admission::{Arrival, Gate};
use banyan_service::pipeline::long_work::Size;
use banyan_service::pipeline::operation::Operation;
use banyan_service::{Authenticated, CallContext, Service};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::ErrorDetail;
use banyan_wire::v1::call::Method as Call;
use bytes::Bytes;

pub use request::translate;
use routes::{ROUTES, Route};

/// The prefix of every path.
pub const PREFIX: &str = "/api/v1";
const BODY_TIMEOUT: Duration = Duration::from_secs(20);
const JSON: &str = "application/json";

/// The API of one node.
pub struct Api {
    service: Service,
    gate: Arc<Gate>,
}

impl Api {
    /// Shares the service and its admission limits with the other adapters.
    #[must_use]
    pub const fn new(service: Service, gate: Arc<Gate>) -> Self {
        Self { service, gate }
    }

    /// Serves a request. `caller` is the result of authenticating its connection.
    // Boxed and not inlined, so that this crate compiles the body and its callers do not.
    #[inline(never)]
    pub fn respond(
        &self,
        caller: Result<Arc<Authenticated>, ErrorDetail>,
        request: Request,
    ) -> Pin<Box<dyn Future<Output = Response> + Send + '_>> {
        Box::pin(async move {
            let path = request
                .uri()
                .path()
                .strip_prefix(PREFIX)
                .unwrap_or_default();
            let route = ROUTES.iter().find(|route| route.path == path);
            let refuse = |detail| {
                self.gate
                    .refuse(route.map_or("unknown", |route| (route.row)().name), detail)
            };
            let unknown = |text| refuse(ErrorDetail::new(Code::MethodUnknown, text));
            let mut response = match (caller, route) {
                (Err(detail), _) => problem::respond(&refuse(detail)),
                (Ok(caller), None) if path == soap::PATH => {
                    Box::pin(soap::respond(self, caller, request)).await
                }
                (Ok(_), None) if path == "/openapi.json" && request.method() == Method::GET => {
                    json(openapi::DOCUMENT.as_str())
                }
                (Ok(_), None) => {
                    problem::respond(&unknown("no such operation; see /api/v1/openapi.json"))
                }
                (Ok(_), Some(_)) if request.method() != Method::POST => {
                    let problem = problem::respond_with(
                        StatusCode::METHOD_NOT_ALLOWED,
                        &unknown("operations use POST"),
                    );
                    ([(header::ALLOW, "POST")], problem).into_response()
                }
                (Ok(caller), Some(route)) => self
                    .call(caller, route, request)
                    .await
                    .unwrap_or_else(|detail| problem::respond(&detail)),
            };
            let headers = response.headers_mut();
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
            headers.insert(
                header::X_CONTENT_TYPE_OPTIONS,
                HeaderValue::from_static("nosniff"),
            );
            response
        })
    }

    async fn call(
        &self,
        caller: Arc<Authenticated>,
        route: &Route,
        request: Request,
    ) -> Result<Response, ErrorDetail> {
        let row = (route.row)();
        let admitted = self
            .gate
            .admit(row, Arc::clone(&caller), None, Arrival::Unread)?;
        let serve = |context: CallContext| async move {
            let call = read(&self.service, context.actor(), route, request).await?;
            let count = || self.gate.count_write(&context.actor().principal);
            let _counted = row.is_single_write().then(count).transpose()?;
            let sent = responses::Sent::of(&call);
            let answer = Box::pin(call.execute(&self.service, context)).await?;
            let size = Size::Bytes(answer.encoded_size());
            let render = || routes::render(answer, &sent);
            self.service.compute(&caller.actor, size, render).await
        };
        let serving =
            admitted.respond(serve, |(_, bytes): &(StatusCode, Vec<u8>)| bytes.capacity());
        let (result, permits) = Box::pin(serving).await;
        let (status, bytes) = result?;
        Ok((status, json(carrying(bytes, permits))).into_response())
    }
}

/// The call that a request body stands for at `path`, which is relative to [`PREFIX`].
///
/// # Errors
/// There is no such operation, or the body is invalid.
pub fn parse(path: &str, body: &[u8]) -> Result<Call, ErrorDetail> {
    let route = ROUTES.iter().find(|route| route.path == path);
    let route = route.ok_or_else(|| ErrorDetail::new(Code::MethodUnknown, "no such operation"))?;
    (route.parse)(body)
}

fn json(body: impl Into<Body>) -> Response {
    ([(header::CONTENT_TYPE, JSON)], body.into()).into_response()
}

async fn read(
    service: &Service,
    actor: &Actor,
    route: &Route,
    request: Request,
) -> Result<Call, ErrorDetail> {
    let (head, body) = request.into_parts();
    let invalid = |text| ErrorDetail::new(Code::InvalidFields, text);
    if head.uri.query().is_some() {
        return Err(invalid("parameters belong in the body, not in the URL"));
    }
    // This also stops a form on another site from using a browser's client certificate.
    let media_type = header_text(&head.headers, "content-type").split(';').next();
    if !media_type.is_some_and(|it| it.trim().eq_ignore_ascii_case(JSON)) {
        return Err(invalid("Content-Type must be application/json"));
    }
    let bytes_max = body_bytes_max(route, actor.role);
    let body = service
        .bodies()
        .read(&actor.principal, body, bytes_max, BODY_TIMEOUT);
    let body = body.await?;
    let size = Size::Bytes(body.len());
    let parse = move || (route.parse)(&body);
    let mut call = service.compute(actor, size, parse).await?;
    if let Some(in_body) = idempotency_key(&mut call) {
        let key =
            uuid::Uuid::parse_str(header_text(&head.headers, "idempotency-key").trim_matches('"'));
        let key = key.ok().map(|key| Bytes::copy_from_slice(key.as_bytes()));
        let key = key.filter(|key| in_body.is_empty() || *in_body == *key);
        *in_body = key.ok_or_else(|| {
            ErrorDetail::new(
                Code::IdempotencyKeyInvalid,
                "the Idempotency-Key header must hold a UUID of version 4 or 7, and the body no other key",
            )
        })?;
    }
    Ok(call)
}

/// The key of a write that takes it from the `Idempotency-Key` header.
fn idempotency_key(call: &mut Call) -> Option<&mut Bytes> {
    match call {
        Call::Submit(it) => Some(&mut it.idempotency_key),
        Call::FileApplication(it) => Some(&mut it.idempotency_key),
        Call::AnswerApplication(it) => Some(&mut it.idempotency_key),
        Call::DecideApplication(it) => Some(&mut it.idempotency_key),
        Call::GiveConsent(it) => Some(&mut it.idempotency_key),
        Call::RedeemCode(it) => Some(&mut it.idempotency_key),
        _ => None,
    }
}

/// The operation's limit, with room for base64.
fn body_bytes_max(route: &Route, role: Role) -> usize {
    (route.row)().bytes_max(role) / 4 * 5
}

fn header_text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    headers
        .get(name)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
}
