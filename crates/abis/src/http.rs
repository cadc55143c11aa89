//! Authorises a request, applies the load limits and runs its handler off the async threads.

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::Request;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use futures::StreamExt as _;
use rustls::pki_types::CertificateDer;
use serde_json::{Value, json};
use tokio::time::timeout;

use crate::api::{self, Route};
use crate::error::Failure;
use crate::monitor;
use crate::server::Shared;

/// Holds a portrait, ten fingers and three slaps of the largest size, in Base64.
const BODY_BYTES_MAX: usize = 40 << 20;
const BODY_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Clone)]
pub(crate) enum Caller {
    /// Anyone on the monitoring port.
    Monitor,
    /// The holder of this certificate chain.
    Peer(Arc<[CertificateDer<'static>]>),
}

pub(crate) async fn respond(shared: Arc<Shared>, caller: Caller, request: Request) -> Response {
    let started = Instant::now();
    let (allowed, route) = match caller {
        Caller::Monitor => (Ok(()), None),
        Caller::Peer(chain) => (
            shared
                .tls
                .read(move |it| it.authorise(&chain))
                .await
                .flatten(),
            api::route(request.method().as_str(), request.uri().path()),
        ),
    };
    let operation = route.as_ref().map_or("other", |it| it.operation);
    let result = match (allowed, route) {
        (Err(failure), _) => Err(failure),
        (Ok(()), Some(route)) => call(&shared, route, request).await,
        (Ok(()), None) => monitor::page(&shared, request).await,
    };
    let response = result.into_response();
    shared
        .metrics
        .request(operation, response.status(), started.elapsed());
    response
}

async fn call(shared: &Arc<Shared>, route: Route, request: Request) -> Result<Response, Failure> {
    let (queue, workers) = if route.operation.starts_with("identify") {
        (&shared.searches, &shared.searchers)
    } else {
        (&shared.requests, &shared.workers)
    };
    let Ok(admitted) = queue.clone().try_acquire_owned() else {
        // Closing with an unread body would reset the connection and lose the response.
        let mut body = request.into_body().into_data_stream();
        let _ = timeout(BODY_TIMEOUT, async {
            while let Some(Ok(_)) = body.next().await {}
        })
        .await;
        return Err(Failure::unavailable("too many requests are in progress"));
    };
    let (head, body) = request.into_parts();
    let body = timeout(BODY_TIMEOUT, axum::body::to_bytes(body, BODY_BYTES_MAX))
        .await
        .map_err(|_| Failure::unavailable("the body did not arrive in time"))?
        .map_err(|_| {
            Failure::invalid(format!(
                "the body is incomplete or exceeds {BODY_BYTES_MAX} bytes"
            ))
        })?;
    let request = api::Request::new(route.ids, head.uri.query().unwrap_or_default(), body)?;
    // Reads do no matching, so they need not queue behind it.
    let worker = match head.method {
        Method::GET => None,
        _ => workers.clone().acquire_owned().await.ok(),
    };
    let work = move |shared: &Shared| {
        // The work goes on if the caller disconnects, so it holds the permits.
        let _permits = (admitted, worker);
        (route.handler)(&shared.database, &request).map(|value| json_response(&value))
    };
    shared.blocking(work).await
}

pub(crate) fn json_response(value: &Value) -> Response {
    if value.is_null() {
        return StatusCode::NO_CONTENT.into_response();
    }
    (
        [(header::CONTENT_TYPE, "application/json")],
        value.to_string(),
    )
        .into_response()
}

impl IntoResponse for Failure {
    fn into_response(self) -> Response {
        let retry = (self.status == StatusCode::SERVICE_UNAVAILABLE)
            .then_some([(header::RETRY_AFTER, "1")]);
        let body = json!({"code": self.status.as_u16(), "message": self.message});
        (self.status, retry, json_response(&body)).into_response()
    }
}
