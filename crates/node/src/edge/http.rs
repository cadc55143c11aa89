//! The HTTP edge: the API, the console, metrics for operators, and health checks for anyone.
//!
//! It is served twice: over TLS on the node's own address, and as plain HTTP on a loopback address, where only
//! liveness and readiness exist.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderValue, StatusCode, Uri, header};
use axum::response::{IntoResponse as _, Response};
use axum::routing::{any, get};
use banyan_console::session::Console;
use banyan_http::Api;
use banyan_oidc::issuer;
use banyan_service::cluster::metrics::Metrics;
use banyan_service::pipeline::bodies::BodyBudget;
use banyan_service::pipeline::clock::SharedClock;
use banyan_service::pipeline::operation::Effect;
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::ErrorDetail;
use bytes::Bytes;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, mpsc};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::acceptor::{Connection, Peer, Place};
use super::authorisation::{self, Access, HTTP};
use super::authority::IdentityFault;
use super::backlog::Backlog;
use super::callers::{Credential, Tokens};
use super::exchange::{self, HEADER_BYTES_MAX};
use crate::readiness::{Readiness, Serves};

/// A connection that has not sent the next request's headers by then is closed.
const HEADER_DEADLINE: Duration = Duration::from_secs(30);
/// The same for a connection in the reserve for health probes.
const PROBE_DEADLINE: Duration = Duration::from_secs(2);
/// Open connections of the plain listener: a supervisor and a few curious people.
const PLAIN_CONNECTIONS_MAX: usize = 64;
/// Pause after the system refused to accept (out of descriptors), so that the loop does not spin.
const ACCEPT_RETRY_PAUSE: Duration = Duration::from_millis(50);

const NOT_CONFIRMED: &str = "no leader with a quorum has recently confirmed this node's state";
const NOT_LEADING: &str = "this node does not lead, or cannot write: see `banyan cluster status`";

/// What the routes need.
#[derive(Clone)]
pub struct HttpParts {
    /// Counters, and the text of a scrape.
    pub metrics: Arc<Metrics>,
    /// Brings gauges up to date before a scrape.
    pub refresh: Arc<dyn Fn() + Send + Sync>,
    /// Whether the node serves.
    pub readiness: Arc<Readiness>,
    /// For durations and for the validity of certificates.
    pub clock: SharedClock,
}

/// What the TLS listener serves besides health checks and metrics.
pub(crate) struct Adapters {
    pub(crate) api: Api,
    pub(crate) osia: banyan_osia::Osia,
    pub(crate) issuer: issuer::Endpoints,
    pub(crate) console: Console,
    pub(crate) tokens: Arc<Tokens>,
    pub(crate) bodies: BodyBudget,
}

/// One of the two listeners, as its requests see it.
#[derive(Clone)]
struct Edge {
    parts: HttpParts,
    /// The plain listener has no identities and serves what is for anyone.
    plain: bool,
    /// The connection is in the reserve: it serves one request, and only what is for anyone.
    probe: bool,
    peer: Peer,
    adapters: Option<Arc<Adapters>>,
}

/// Serves TLS connections until `stop`, then lets running requests end.
pub async fn serve_tls(
    parts: HttpParts,
    connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) {
    serve_api(parts, None, connections, stop).await;
}

/// [`serve_tls`] with the HTTP API and the console.
pub(crate) async fn serve_api(
    parts: HttpParts,
    adapters: Option<Arc<Adapters>>,
    mut connections: mpsc::Receiver<Connection>,
    stop: CancellationToken,
) {
    let tasks = TaskTracker::new();
    loop {
        let connection = tokio::select! {
            () = stop.cancelled() => break,
            connection = connections.recv() => connection,
        };
        let Some(connection) = connection else { break };
        let edge = Edge {
            parts: parts.clone(),
            plain: false,
            probe: matches!(connection.place(), Place::Probe(_)),
            peer: connection.info(),
            adapters: adapters.clone(),
        };
        tasks.spawn(serve_connection(edge, connection, stop.clone()));
    }
    tasks.close();
    tasks.wait().await;
}

/// Serves plain HTTP on a loopback listener until `stop`.
///
/// # Errors
/// The listener is not on a loopback address.
pub async fn serve_plain(
    parts: HttpParts,
    listener: TcpListener,
    stop: CancellationToken,
) -> io::Result<()> {
    if !listener.local_addr()?.ip().is_loopback() {
        return Err(io::Error::other(
            "the plain health listener is not on a loopback address",
        ));
    }
    let edge = Edge {
        parts,
        plain: true,
        probe: false,
        peer: Peer(Err(IdentityFault::Missing)),
        adapters: None,
    };
    let slots = Arc::new(Semaphore::new(PLAIN_CONNECTIONS_MAX));
    let tasks = TaskTracker::new();
    loop {
        let accepted = tokio::select! {
            () = stop.cancelled() => break,
            accepted = listener.accept() => accepted,
        };
        let Ok((stream, _)) = accepted else {
            tokio::time::sleep(ACCEPT_RETRY_PAUSE).await;
            continue;
        };
        let Ok(slot) = Arc::clone(&slots).try_acquire_owned() else {
            continue;
        };
        let (edge, stop) = (edge.clone(), stop.clone());
        tasks.spawn(async move {
            serve_connection(edge, stream, stop).await;
            drop(slot);
        });
    }
    tasks.close();
    tasks.wait().await;
    Ok(())
}

async fn serve_connection(
    edge: Edge,
    stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    stop: CancellationToken,
) {
    let backlog = Backlog::default();
    let serving = Box::pin(serve_requests(edge, backlog.clone(), stream, stop));
    backlog.until_stalled(serving).await;
}

async fn serve_requests(
    edge: Edge,
    backlog: Backlog,
    mut stream: impl AsyncRead + AsyncWrite + Unpin + Send + 'static,
    stop: CancellationToken,
) {
    let (probe, drains) = (edge.probe, !edge.plain && !edge.probe);
    let routes = router(edge);
    let service =
        service_fn(move |request| exchange::serve(routes.clone(), backlog.clone(), request));
    let mut connection = Box::pin(
        http1::Builder::new()
            .timer(TokioTimer::new())
            .max_buf_size(HEADER_BYTES_MAX)
            .keep_alive(!probe)
            .header_read_timeout(if probe {
                PROBE_DEADLINE
            } else {
                HEADER_DEADLINE
            })
            .serve_connection(TokioIo::new(&mut stream), service),
    );
    let Some(ended) = stop.run_until_cancelled(connection.as_mut()).await else {
        connection.as_mut().graceful_shutdown();
        // A connection that breaks off has nobody left to tell.
        let _ = connection.await;
        return;
    };
    drop(connection);
    if drains && ended.err().is_none_or(|it| it.is_parse()) {
        stop.run_until_cancelled(exchange::drain(stream)).await;
    }
}

type Page = (Response, &'static str);

/// The routes of one connection. Each page has a row in [`HTTP`], which authorises and names it.
fn router(edge: Edge) -> Router {
    let page = |render: fn(&Edge) -> Page| {
        move |State(edge): State<Edge>, uri: Uri| std::future::ready(respond(&edge, &uri, render))
    };
    Router::new()
        .route(
            "/livez",
            get(page(|edge| state(edge.parts.readiness.alive()))),
        )
        .route(
            "/readyz",
            get(page(|edge| ready(edge.parts.readiness.ready()))),
        )
        .route(
            "/readyz/linearizable-reads",
            get(page(|edge| {
                edge.serves(NOT_CONFIRMED, |now| now.linearizable_reads)
            })),
        )
        .route(
            "/readyz/writes",
            get(page(|edge| edge.serves(NOT_LEADING, |now| now.writes))),
        )
        .route("/metrics", get(page(Edge::scrape)))
        .route("/api/v1/{*operation}", any(adapt))
        .route("/osia/{*operation}", any(adapt))
        .route("/verify", get(adapt).post(adapt))
        .route("/verify/keys.json", get(adapt))
        .route(issuer::DISCOVERY, get(adapt))
        .route(issuer::KEYS, get(adapt))
        .route(issuer::TOKEN, any(adapt))
        .route("/console", any(adapt))
        .route("/console/", any(adapt))
        .route("/console/{*page}", any(adapt))
        .method_not_allowed_fallback(page(|_| unknown("only GET and HEAD are served")))
        .fallback(page(|_| unknown("no such page")))
        .with_state(edge)
}

async fn adapt(State(edge): State<Edge>, request: Request) -> Response {
    let Some(adapters) = edge.adapters.as_ref().filter(|_| !edge.probe) else {
        return respond(&edge, request.uri(), |_| unknown("no such page"));
    };
    // A bearer token does not authenticate a client there.
    if issuer::PATHS.contains(&request.uri().path()) {
        return adapters
            .issuer
            .respond(edge.peer.0.clone().ok(), request)
            .await;
    }
    let credential = Credential::of(Some(&adapters.tokens), Some(&edge.peer), request.headers());
    let caller = credential.await.and_then(|credential| credential.caller());
    if request.uri().path().starts_with(banyan_osia::PREFIX) {
        return adapters.osia.respond(caller, request).await;
    }
    if !request.uri().path().starts_with(banyan_http::PREFIX) {
        return adapters.console.respond(caller.ok(), request).await;
    }
    let mut response = adapters.api.respond(caller, request).await;
    if response.status() == StatusCode::UNAUTHORIZED && !adapters.tokens.providers.all().is_empty()
    {
        response
            .headers_mut()
            .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    response
}

fn respond(edge: &Edge, uri: &Uri, render: fn(&Edge) -> Page) -> Response {
    let HttpParts { clock, metrics, .. } = &edge.parts;
    let begun = clock.monotonic();
    let row = authorisation::find(HTTP, uri.path())
        .filter(|row| !edge.plain || row.access == Access::Anyone);
    let (response, code) = match row.map(|row| admit(edge, row.access)) {
        _ if edge.probe && row.is_none_or(|row| row.access != Access::Anyone) => {
            let text = "node or caller limit of connections reached";
            refused(&ErrorDetail::new(Code::Overloaded, text))
        }
        None => unknown("no such page"),
        Some(Err(detail)) => refused(&detail),
        Some(Ok(())) => render(edge),
    };
    let took = clock.monotonic().saturating_duration_since(begun);
    metrics.request_answered(row.map_or("unknown", |row| row.name), code, took);
    response
}

fn unknown(text: &str) -> Page {
    refused(&ErrorDetail::new(Code::MethodUnknown, text))
}

fn admit(edge: &Edge, access: Access) -> Result<(), ErrorDetail> {
    match &edge.peer.0 {
        Ok(caller) if edge.parts.clock.now_ms() / 1000 <= caller.not_after => {
            access.admit(Some(caller))
        }
        Err(fault) if access != Access::Anyone => Err(super::gate::identity_detail(*fault)),
        _ => access.admit(None),
    }
}

impl Edge {
    /// Whether the node does one thing at the moment, for a load balancer.
    fn serves(&self, why_not: &'static str, this: impl Fn(&Serves) -> bool) -> Page {
        let ready = self.parts.readiness.ready();
        state(ready.and_then(|now| this(&now).then_some(()).ok_or(why_not)))
    }

    fn scrape(&self) -> Page {
        (self.parts.refresh)();
        let unwritable = |_| ErrorDetail::new(Code::NodeFault, "metrics cannot be written");
        let text = self.parts.metrics.encode().map_err(unwritable);
        match text.and_then(|text| self.counted(text)) {
            Ok(text) => {
                let kind = "application/openmetrics-text; version=1.0.0; charset=utf-8";
                (([(header::CONTENT_TYPE, kind)], text).into_response(), "OK")
            }
            Err(detail) => refused(&detail),
        }
    }

    /// Counts a scrape until it is sent. Monitoring must outlast an overload, so it counts like the
    /// outcome of a write: only the caller's own unread responses can refuse it.
    fn counted(&self, text: String) -> Result<Bytes, ErrorDetail> {
        let (Some(adapters), Ok(caller)) = (&self.adapters, &self.peer.0) else {
            return Ok(text.into());
        };
        let (bodies, caller) = (&adapters.bodies, &caller.actor.principal);
        bodies.check_overdraft(caller)?;
        let memory = bodies.respond(caller, text.len(), Effect::Writes)?;
        Ok(carrying(text, memory))
    }
}

/// What a person sees who asks: for what the node is ready in its role.
fn ready(ready: Result<Serves, &'static str>) -> Page {
    let Ok(now) = ready else {
        return state(ready.map(drop));
    };
    let yes = |does| if does { "yes" } else { "no" };
    let body = format!(
        "ok\nrole: {}\nlocal reads: yes\nlinearizable reads: {}\nwrites: {}\n",
        now.role,
        yes(now.linearizable_reads),
        yes(now.writes),
    );
    ((StatusCode::OK, body).into_response(), "OK")
}

fn state(state: Result<(), &'static str>) -> Page {
    match state {
        Ok(()) => ((StatusCode::OK, "ok\n").into_response(), "OK"),
        Err(reason) => {
            let body = format!("not now: {reason}\n");
            (
                (StatusCode::SERVICE_UNAVAILABLE, body).into_response(),
                "503",
            )
        }
    }
}

fn refused(detail: &ErrorDetail) -> Page {
    let code = detail.known_code().unwrap_or(Code::NodeFault);
    let status = StatusCode::from_u16(code.row().http).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let body = format!("{} {}: {}\n", detail.code, detail.name, detail.message);
    ((status, body).into_response(), code.label())
}
