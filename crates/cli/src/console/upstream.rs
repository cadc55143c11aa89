//! Relays a browser's request to a node, and to the next node if that one fails.
//!
//! Sending a form again is safe, because each form carries its idempotency key. The relay returns to
//! the home node as soon as that is back, because the office's outbox is there.

use std::num::NonZeroU32;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use anyhow::Result;
use axum::body::{Body, Bytes, to_bytes};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{Html, IntoResponse as _, Response};
use banyan_client::{CallError, Client, Context, Options};
use banyan_wire::transfers::time_for;
use reqwest::Url;

use super::COOKIE_PREFIX;
use super::copies::Copies;
use crate::shell::exit::Exit;
use crate::shell::failure::Failure;
use crate::shell::output::note;
use crate::shell::session::Session;

/// The nodes' limit for uploads.
const BODY_BYTES_MAX: usize = 32 << 20;
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(90);
const RETRY_PAUSE: Duration = Duration::from_millis(250);
/// While it is away, the relay asks the home node this often, and waits this long for it.
const HOME_PERIOD: Duration = Duration::from_secs(2);
const HOME_WAIT: Duration = Duration::from_millis(500);
/// How long it stays away from a home node that cannot show a page.
const HOME_REFUSED_PAUSE: Duration = Duration::from_secs(300);
const RELAYED_HEADERS: [&str; 5] = [
    "accept",
    "accept-language",
    "content-type",
    "if-none-match",
    "x-banyan-poll",
];

/// A node refuses a request that names another process here, and names its own.
const STORE_HEADER: &str = "x-banyan-store";

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Visitor {
    SignedIn,
    Expired,
    Unknown,
}

pub(super) struct Upstream {
    copies: Mutex<Copies>,
    grpc: Client,
    identified: reqwest::Client,
    /// For visitors without a session, to whom nodes serve only notices and style sheets.
    anonymous: reqwest::Client,
    nodes: Vec<String>,
    /// The node that responded last.
    current: AtomicUsize,
    /// Places in `nodes`.
    home: Vec<usize>,
    next_home_try: Mutex<Instant>,
    patience: Duration,
}

impl Upstream {
    /// Fails unless a node accepts the principal.
    pub(super) async fn connect(session: Session, patience: Duration) -> Result<Self, Failure> {
        let context = session.client.context();
        let options = Options {
            tries_max: Some(NonZeroU32::MIN),
            ..Options::default()
        };
        let http =
            |identify| http_client(context, identify).map_err(|error| Failure::fault(&error));
        let home = match session.node {
            Some(_) => Vec::new(),
            None => context.home().to_vec(),
        };
        let upstream = Self {
            grpc: Client::with_options(context.clone(), options)
                .map_err(|error| Failure::because(Exit::Usage, &error))?,
            identified: http(true)?,
            anonymous: http(false)?,
            nodes: session.node.map_or(session.nodes, |node| vec![node]),
            current: home.first().copied().unwrap_or(0).into(),
            home,
            next_home_try: Mutex::new(Instant::now()),
            patience,
            copies: Mutex::default(),
        };
        match upstream.with_failover(|_| async { Ok(()) }).await {
            Ok(()) => Ok(upstream),
            Err(error) => Err(error
                .downcast::<CallError>()
                .map_or_else(|error| Failure::fault(&error), Failure::from)),
        }
    }

    /// The request of a visitor without a session goes without its body and without credentials.
    pub(super) async fn relay(&self, head: &Parts, visitor: Visitor, body: Body) -> Response {
        let body = (visitor == Visitor::SignedIn).then_some(body);
        let Ok(body) = to_bytes(body.unwrap_or_default(), BODY_BYTES_MAX).await else {
            return notice(StatusCode::PAYLOAD_TOO_LARGE);
        };
        self.return_home().await;
        let relayed = self
            .with_failover(|origin| self.send(origin, head, visitor, body.clone()))
            .await;
        // A learner asks for this, because it cannot show the whole cluster.
        if relayed
            .as_ref()
            .is_ok_and(|it| it.headers().contains_key("x-banyan-try-next"))
        {
            let left = self.current.fetch_add(1, Ordering::Relaxed);
            if self.home.contains(&left) {
                *self.next_home_try() = Instant::now() + HOME_REFUSED_PAUSE;
            }
        }
        relayed.unwrap_or_else(|error| {
            note(&format!("A page could not be loaded: {error:#}"));
            notice(if is_refusal(&error) {
                StatusCode::FORBIDDEN
            } else {
                StatusCode::SERVICE_UNAVAILABLE
            })
        })
    }

    fn next_home_try(&self) -> MutexGuard<'_, Instant> {
        self.next_home_try
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    async fn return_home(&self) {
        if self.home.contains(&self.current.load(Ordering::Relaxed))
            || Instant::now() < *self.next_home_try()
        {
            return;
        }
        *self.next_home_try() = Instant::now() + HOME_PERIOD;
        for &index in &self.home {
            let asked = Box::pin(self.grpc.https_origin(&self.nodes[index]));
            if matches!(tokio::time::timeout(HOME_WAIT, asked).await, Ok(Ok(_))) {
                return self.current.store(index, Ordering::Relaxed);
            }
        }
    }

    fn copies(&self) -> MutexGuard<'_, Copies> {
        self.copies.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A health check precedes each attempt, so a silent node costs seconds, not a response timeout.
    async fn with_failover<T, F: Future<Output = Result<T>>>(
        &self,
        attempt: impl Fn(String) -> F,
    ) -> Result<T> {
        let (first, deadline) = (
            self.current.load(Ordering::Relaxed),
            Instant::now() + self.patience,
        );
        let mut tried = 0;
        loop {
            let index = (first + tried) % self.nodes.len();
            let result = match Box::pin(self.grpc.https_origin(&self.nodes[index])).await {
                Ok(origin) => attempt(origin).await,
                Err(error) => Err(error.into()),
            };
            let Err(error) = result else {
                self.current.store(index, Ordering::Relaxed);
                return result;
            };
            tried += 1;
            if tried.is_multiple_of(self.nodes.len()) {
                if is_refusal(&error) || Instant::now() >= deadline {
                    return Err(error);
                }
                tokio::time::sleep(RETRY_PAUSE).await;
            }
        }
    }

    async fn send(
        &self,
        origin: String,
        head: &Parts,
        visitor: Visitor,
        body: Bytes,
    ) -> Result<Response> {
        let mut url = Url::parse(&origin)?;
        url.set_path(head.uri.path());
        url.set_query(head.uri.query());
        // Checked after `set_path` has resolved dot segments.
        if url.path().split('/').nth(1) != Some("console") {
            return Ok(StatusCode::NOT_FOUND.into_response());
        }
        let signed_in = visitor == Visitor::SignedIn;
        let client = if signed_in {
            &self.identified
        } else {
            &self.anonymous
        };
        let token = self.grpc.context().token().filter(|_| signed_in);
        let token = token.map(|token| token.current()).transpose()?;
        let send =
            |method: Method, url: Url, headers: HeaderMap, store: &HeaderValue, body: Bytes| {
                let mut request = client
                    .request(method, url.clone())
                    .timeout(RESPONSE_TIMEOUT + time_for(body.len()))
                    .headers(headers)
                    .header(header::ORIGIN, url.origin().ascii_serialization())
                    .header(
                        "x-banyan-loopback",
                        if visitor == Visitor::Expired {
                            "expired"
                        } else {
                            "1"
                        },
                    )
                    .header(STORE_HEADER, store);
                if let Some(token) = &token {
                    request = request.bearer_auth(token);
                }
                let sent = request.body(body).send();
                async { sent.await.map_err(reqwest::Error::without_url) }
            };
        let relay = |store: &HeaderValue| {
            send(
                head.method.clone(),
                url.clone(),
                relayed_headers(&head.headers),
                store,
                body.clone(),
            )
        };
        let holder = self.copies().holder.clone();
        let mut response = relay(&holder.unwrap_or(HeaderValue::from_static("none"))).await?;
        if let Some(store) = response.headers().get(STORE_HEADER).cloned() {
            let batches = self.copies().batches();
            for batch in batches {
                let drafts = url.join("/console/drafts")?;
                send(Method::POST, drafts, HeaderMap::new(), &store, batch.into())
                    .await?
                    .error_for_status()?;
            }
            self.copies().holder = Some(store.clone());
            response = relay(&store).await?;
            anyhow::ensure!(
                !response.headers().contains_key(STORE_HEADER),
                "the node has restarted"
            );
        }
        let (status, mut headers) = (response.status(), response.headers().clone());
        if let Some(copy) = headers.remove("x-banyan-view") {
            self.copies()
                .keep(&String::from_utf8_lossy(copy.as_bytes()));
        }
        headers.remove(header::CONNECTION);
        headers.remove(header::TRANSFER_ENCODING);
        Ok((status, headers, Body::from(response.bytes().await?)).into_response())
    }
}

/// A page in both languages for a request that no node has served.
fn notice(status: StatusCode) -> Response {
    let [title, help, english_title, english_help] = match status {
        StatusCode::PAYLOAD_TOO_LARGE => [
            "Tệp vượt quá 32 MiB",
            "Hãy quay lại và chọn tệp nhỏ hơn.",
            "The upload exceeds 32 MiB",
            "Go back and choose a smaller file.",
        ],
        StatusCode::FORBIDDEN => [
            "Truy cập bị từ chối",
            "Hãy liên hệ cán bộ quản trị.",
            "Access is denied",
            "Contact your administrator.",
        ],
        _ => [
            "Không kết nối được máy chủ",
            "Bản nháp của bạn vẫn được giữ. Hãy tải lại trang sau ít phút.",
            "The registry cannot be reached",
            "Your drafts are kept. Reload this page in a few minutes.",
        ],
    };
    let page = format!(
        include_str!("notice.html"),
        title, help, english_title, english_help
    );
    (status, [(header::CACHE_CONTROL, "no-store")], Html(page)).into_response()
}

fn is_refusal(error: &anyhow::Error) -> bool {
    matches!(
        error.downcast_ref(),
        Some(CallError::Refused { .. } | CallError::Untrusted { .. })
    )
}

/// Relays only the console's own cookies: the browser also sends those of other local servers.
fn relayed_headers(received: &HeaderMap) -> HeaderMap {
    let mut headers = HeaderMap::new();
    for name in RELAYED_HEADERS {
        if let Some(value) = received.get(name) {
            headers.insert(name, value.clone());
        }
    }
    let cookies = received
        .get(header::COOKIE)
        .and_then(|it| it.to_str().ok())
        .unwrap_or_default();
    let own = cookies
        .split("; ")
        .filter(|it| it.starts_with("banyan") && !it.starts_with(COOKIE_PREFIX));
    if let Ok(value) = Vec::from_iter(own).join("; ").parse() {
        headers.insert(header::COOKIE, value);
    }
    headers
}

fn http_client(context: &Context, identify: bool) -> Result<reqwest::Client> {
    let builder = banyan_io::https::client(context.tls_config(identify)?)
        // Nodes close idle connections after 30 seconds.
        .pool_idle_timeout(Duration::from_secs(20))
        .connect_timeout(Duration::from_secs(5));
    Ok(builder.build()?)
}
