//! What surrounds every HTTP request: its id, the limit on headers, and a close that lets an early
//! response arrive.

use std::convert::Infallible;
use std::pin::{Pin, pin};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_service::pipeline::panics::contained;
use banyan_service::pipeline::with_request_id;
use bytes::Bytes;
use hyper::body::{Body as HttpBody, Frame, Incoming, SizeHint};
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tower::ServiceExt as _;
use tracing::Instrument as _;
use uuid::Uuid;

use super::backlog::{Backlog, Watched};

pub(super) const REQUEST_ID: &str = "x-request-id";
pub(super) const HEADER_BYTES_MAX: usize = 64 << 10;
const DRAIN_TIME_MAX: Duration = Duration::from_secs(10);
const DRAIN_BYTES_MAX: u64 = 256 << 20;
/// How much of an unread body is skipped to keep the connection, and how long that may take.
const SKIP_BYTES_MAX: usize = 64 << 10;
const SKIP_TIME_MAX: Duration = Duration::from_millis(200);

/// The id that the caller chose. Only a UUID is kept, because other text could be personal data.
pub(super) fn chosen_id(headers: &HeaderMap) -> Option<Uuid> {
    Uuid::try_parse_ascii(headers.get(REQUEST_ID)?.as_bytes()).ok()
}

pub(super) fn set_id(headers: &mut HeaderMap, id: Uuid) {
    if let Ok(id) = HeaderValue::try_from(id.to_string()) {
        headers.insert(REQUEST_ID, id);
    }
}

pub(super) async fn serve(
    routes: Router,
    backlog: Backlog,
    request: Request<Incoming>,
) -> Result<Response<Watched<Body>>, Infallible> {
    let request = request.map(SharedBody::new);
    let body = request.body().clone();
    let (headers, uri) = (request.headers(), request.uri());
    let id = chosen_id(headers).unwrap_or_else(Uuid::now_v7);
    // hyper checks its limit only between reads.
    let fields = headers
        .iter()
        .map(|(name, value)| name.as_str().len() + value.len() + 4);
    let bytes = fields.sum::<usize>() + uri.path_and_query().map_or(0, |it| it.as_str().len());
    // The rest of a path can hold a PIN.
    let api = [
        banyan_http::PREFIX,
        banyan_osia::PREFIX,
        banyan_oidc::issuer::TOKEN,
    ];
    let api = api.into_iter().find(|it| uri.path().starts_with(it));

    let mut response = if bytes > HEADER_BYTES_MAX {
        let text = format!("the headers exceed {HEADER_BYTES_MAX} bytes\n");
        (StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE, text).into_response()
    } else {
        let span = tracing::info_span!("request", request_id = %id);
        let id = Some(id.into_bytes());
        match contained(pin!(with_request_id(id, routes.oneshot(request))))
            .instrument(span)
            .await
        {
            Ok(Ok(response)) => response,
            Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, error.message).into_response(),
        }
    };
    let status = response.status();
    if api.is_some() || status == StatusCode::INTERNAL_SERVER_ERROR {
        tracing::info!(request_id = %id, api, status = status.as_u16(), "HTTP request");
    }
    set_id(response.headers_mut(), id);
    // hyper would close the connection without notice, under the client's next request.
    if !body.skip_rest().await {
        let close = HeaderValue::from_static("close");
        response.headers_mut().insert(header::CONNECTION, close);
    }
    Ok(backlog.watch(response))
}

/// A request body that outlives its route, which may respond without reading it.
#[derive(Clone)]
struct SharedBody(Arc<Mutex<Reading>>);

struct Reading {
    body: Incoming,
    /// After an error, the body looks as if it had ended.
    has_failed: bool,
}

impl SharedBody {
    fn new(body: Incoming) -> Self {
        let has_failed = false;
        Self(Arc::new(Mutex::new(Reading { body, has_failed })))
    }

    fn lock(&self) -> MutexGuard<'_, Reading> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Discards what is unread, and returns whether the body has ended.
    async fn skip_rest(self) -> bool {
        if self.is_end_stream() {
            return true;
        }
        let has_failed = self.lock().has_failed;
        if has_failed || self.size_hint().lower() > SKIP_BYTES_MAX as u64 {
            return false;
        }
        let rest = to_bytes(Body::new(self), SKIP_BYTES_MAX);
        matches!(tokio::time::timeout(SKIP_TIME_MAX, rest).await, Ok(Ok(_)))
    }
}

impl HttpBody for SharedBody {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        let mut reading = self.lock();
        let polled = Pin::new(&mut reading.body).poll_frame(context);
        reading.has_failed |= matches!(polled, Poll::Ready(Some(Err(_))));
        polled
    }

    fn is_end_stream(&self) -> bool {
        self.lock().body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.lock().body.size_hint()
    }
}

/// Discards what a client still sends after the last response. Closing with unread data would reset
/// the connection, and a client that sends its whole request first would never see a 413.
pub(super) async fn drain(stream: impl AsyncRead + Unpin) {
    let (mut rest, mut nowhere) = (stream.take(DRAIN_BYTES_MAX), tokio::io::sink());
    let _ = tokio::time::timeout(DRAIN_TIME_MAX, tokio::io::copy(&mut rest, &mut nowhere)).await;
}
