//! What surrounds every HTTP request: its id, the limit on headers, and a close that lets an early
//! response arrive.

use std::convert::Infallible;
use std::pin::pin;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::http::{HeaderMap, HeaderValue, Request, StatusCode};
use axum::response::{IntoResponse as _, Response};
use banyan_service::pipeline::panics::contained;
use banyan_service::pipeline::with_request_id;
use hyper::body::Incoming;
use tokio::io::{AsyncRead, AsyncReadExt as _};
use tower::ServiceExt as _;
use tracing::Instrument as _;
use uuid::Uuid;

use super::backlog::{Backlog, Watched};

pub(super) const REQUEST_ID: &str = "x-request-id";
pub(super) const HEADER_BYTES_MAX: usize = 64 << 10;
const DRAIN_TIME_MAX: Duration = Duration::from_secs(10);
const DRAIN_BYTES_MAX: u64 = 256 << 20;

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
    Ok(backlog.watch(response))
}

/// Discards what a client still sends after the last response. Closing with unread data would reset
/// the connection, and a client that sends its whole request first would never see a 413.
pub(super) async fn drain(stream: impl AsyncRead + Unpin) {
    let (mut rest, mut nowhere) = (stream.take(DRAIN_BYTES_MAX), tokio::io::sink());
    let _ = tokio::time::timeout(DRAIN_TIME_MAX, tokio::io::copy(&mut rest, &mut nowhere)).await;
}
