//! The layer around the pages: authentication, cross-site protection, limits and security headers.
//!
//! A page receives its caller as an `Arc<Authenticated>` extension. Forms carry no CSRF token: every
//! request other than GET and HEAD must come with this host's `Origin`, which any node can check.

mod authorize;
mod sign_in;
mod store;

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{HttpBody as _, to_bytes};
use axum::extract::{DefaultBodyLimit, Request};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode, header};
use axum::response::{Html, IntoResponse as _, Redirect, Response};
use banyan_domain::Role;
use banyan_domain::registers::attachments;
use banyan_oidc::Providers;
use banyan_service::pipeline::admission::{Arrival, Gate};
use banyan_service::pipeline::limiter::ConcurrencyLimiter;
use banyan_service::pipeline::operation::Effect;
use banyan_service::{Authenticated, Service};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::WhoAmIRequest;
use tower::ServiceExt as _;

use crate::consent;
use crate::input::FORM_BYTES_MAX;
use authorize::Authorizations;
use sign_in::SignIn;

const UPLOAD_BYTES_MAX: usize = 32 << 20;
/// One scan, and the answers of its form.
const CITIZEN_UPLOAD_BYTES_MAX: usize = attachments::BYTES_MAX + FORM_BYTES_MAX;
/// Uploads held in memory at one time, of officers and again of citizens. One caller gets half.
const UPLOADS_MAX: usize = 8;
const BODY_TIMEOUT: Duration = Duration::from_secs(60);

macro_rules! policy {
    ($forms:literal) => {
        concat!(
            "default-src 'none'; script-src 'self'; style-src 'self'; font-src 'self'; ",
            "img-src 'self' data:; connect-src 'self'; ",
            $forms,
            "base-uri 'none'; frame-ancestors 'none'"
        )
    };
}

/// Browsers apply `form-action` to every redirect that follows a form, also to an agency's own.
const CONSENT_POLICY: &str = policy!("");

const SECURITY_HEADERS: [(&str, &str); 5] = [
    ("content-security-policy", policy!("form-action 'self'; ")),
    // With `no-referrer`, browsers would send `Origin: null` with forms.
    ("referrer-policy", "same-origin"),
    ("x-content-type-options", "nosniff"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// A page for a visitor who is not let in: its status and the key of its message.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Notice(StatusCode, &'static str);

const WELCOME: Notice = Notice(StatusCode::UNAUTHORIZED, "session.welcome");
const USE_LINK: Notice = Notice(StatusCode::UNAUTHORIZED, "session.use_link");
const EXPIRED: Notice = Notice(StatusCode::UNAUTHORIZED, "session.expired");
const LINK_EXPIRED: Notice = Notice(StatusCode::UNAUTHORIZED, "session.link_expired");
const FAILED: Notice = Notice(StatusCode::UNAUTHORIZED, "session.failed");
const NOT_REGISTERED: Notice = Notice(StatusCode::FORBIDDEN, "session.not_registered");
const OTHER_SITE: Notice = Notice(StatusCode::FORBIDDEN, "session.other_site");
const CROSS_SITE: Notice = Notice(StatusCode::FORBIDDEN, "session.cross_site");
const TOO_LARGE: Notice = Notice(StatusCode::PAYLOAD_TOO_LARGE, "session.too_large");
const TOO_SLOW: Notice = Notice(StatusCode::REQUEST_TIMEOUT, "session.retry");
const BUSY: Notice = Notice(StatusCode::TOO_MANY_REQUESTS, "session.retry");
const UNAVAILABLE: Notice = Notice(StatusCode::SERVICE_UNAVAILABLE, "session.unavailable");
const SIGNED_OUT: Notice = Notice(StatusCode::OK, "session.signed_out");
const CLOSE_BROWSER: Notice = Notice(StatusCode::OK, "session.close_browser");

/// The console of one node.
pub struct Console {
    pages: Router,
    service: Service,
    gate: Arc<Gate>,
    sign_in: SignIn,
    authorizations: Authorizations,
    /// Those of officers, and those of citizens, who must not crowd them out.
    uploads: [ConcurrencyLimiter; 2],
}

impl Console {
    /// Offers sign-in with each provider that has a client id.
    #[must_use]
    pub fn new(
        service: Service,
        gate: Arc<Gate>,
        providers: &Providers,
        idle_timeout: Duration,
    ) -> Self {
        Self {
            pages: crate::pages(service.clone(), Arc::clone(&gate))
                .layer(DefaultBodyLimit::disable()),
            sign_in: SignIn::new(service.clone(), providers, idle_timeout),
            authorizations: Authorizations::new(),
            uploads: [UPLOADS_MAX; 2].map(ConcurrencyLimiter::new),
            service,
            gate,
        }
    }

    /// Draws the population map with these boundaries instead of the built-in ones.
    #[must_use]
    pub fn with_boundaries(mut self, boundaries: Option<Arc<crate::Boundaries>>) -> Self {
        if let Some(boundaries) = boundaries {
            self.pages = self.pages.layer(axum::Extension(boundaries));
        }
        self
    }

    /// Serves a request. `direct` is the holder of its certificate or bearer token, if any; a
    /// session takes precedence.
    // Boxed and not inlined, so that this crate compiles the body and its callers do not.
    #[inline(never)]
    pub fn respond(
        &self,
        direct: Option<Arc<Authenticated>>,
        mut request: Request,
    ) -> Pin<Box<dyn Future<Output = Response> + Send + '_>> {
        Box::pin(async move {
            // axum would add the outer router's path parameters to those of the pages.
            request.extensions_mut().clear();
            let direct =
                direct.filter(|caller| self.service.clock.now_ms() / 1000 <= caller.not_after);
            let (headers, cacheable) = (request.headers().clone(), is_asset(&request));
            let asks_consent =
                [consent::PATH, consent::ANSWER_PATH].contains(&request.uri().path());
            let address = request.uri().path_and_query().map(ToString::to_string);
            let address = address.filter(|it| crate::ui::is_console_path(it));
            let is_form =
                request.method() == Method::POST && text(&headers, "accept").contains("text/html");
            let served = self.route(direct, &headers, request).await;
            let mut response = served.unwrap_or_else(|notice| {
                let resumes =
                    [WELCOME.1, USE_LINK.1, EXPIRED.1, LINK_EXPIRED.1].contains(&notice.1);
                match address.filter(|_| resumes) {
                    // Otherwise the browser would keep the answers, and send them for its next user.
                    Some(address) if is_form => Redirect::to(&address).into_response(),
                    address => self.render(notice, &headers, address.as_deref()),
                }
            });
            let headers = response.headers_mut();
            for (name, value) in SECURITY_HEADERS {
                headers.insert(name, HeaderValue::from_static(value));
            }
            if asks_consent {
                let policy = HeaderValue::from_static(CONSENT_POLICY);
                headers.insert(header::CONTENT_SECURITY_POLICY, policy);
            }
            if !cacheable {
                headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
            }
            response
        })
    }

    async fn route(
        &self,
        direct: Option<Arc<Authenticated>>,
        headers: &HeaderMap,
        request: Request,
    ) -> Result<Response, Notice> {
        let (method, uri) = (request.method().clone(), request.uri().clone());
        if uri.path().starts_with(crate::documents::public::PATH) {
            return Ok(crate::documents::public::respond(&self.service, request).await);
        }
        if method == Method::POST && uri.path() == consent::PATH {
            return self.authorize_by_post(request).await;
        }
        if !matches!(method, Method::GET | Method::HEAD)
            && text(headers, "origin") != origin(headers)
        {
            return Err(CROSS_SITE);
        }
        if is_asset(&request) {
            return Ok(self.pages.clone().oneshot(request).await.into_response());
        }
        let segments: Vec<&str> = uri.path().split('/').skip(2).collect();
        match (method.as_str(), segments.as_slice()) {
            ("GET", [""]) => Ok(Redirect::to("/console").into_response()),
            ("GET", ["sign-in", realm]) => {
                let query = crate::Input::parse(uri.query().unwrap_or_default());
                self.sign_in.begin(realm, headers, query.get("next")).await
            }
            (_, ["authorize"] | ["authorize", "answer"]) => {
                Box::pin(self.authorize(direct, headers, request)).await
            }
            ("GET", ["callback", "citizens"]) if let Some(begun) = self.begun(headers, &uri) => {
                Ok(Box::pin(self.resume(begun, headers, &uri)).await)
            }
            ("GET", ["callback", realm]) => {
                let session =
                    self.sign_in
                        .complete(realm, headers, uri.query().unwrap_or_default());
                session
                    .await
                    .inspect_err(|_| self.gate.authentication_failed("sign_in.console"))
            }
            ("POST", ["sign-out"]) => Ok(self.sign_in.sign_out(headers)),
            ("GET", ["signed-out"]) if direct.is_some() => Err(CLOSE_BROWSER),
            ("GET", ["signed-out"]) => Err(SIGNED_OUT),
            // The milliseconds until the session ends. A certificate or token has no session.
            ("GET" | "POST", ["session"]) => match self.sign_in.remaining(headers).await? {
                Some(left) => Ok(left.as_millis().to_string().into_response()),
                None if direct.is_some() => Ok(StatusCode::NO_CONTENT.into_response()),
                None => Err(EXPIRED),
            },
            _ => {
                let caller = self.sign_in.caller(headers).await?.or(direct);
                let anonymous = || {
                    if text(headers, "x-banyan-loopback") == "expired" {
                        LINK_EXPIRED
                    } else if self.sign_in.links(headers, None).is_empty() {
                        USE_LINK
                    } else {
                        WELCOME
                    }
                };
                self.serve_page(caller.ok_or_else(anonymous)?, request)
                    .await
            }
        }
    }

    async fn serve_page(
        &self,
        caller: Arc<Authenticated>,
        request: Request,
    ) -> Result<Response, Notice> {
        let (mut head, body) = request.into_parts();
        let is_citizen = caller.actor.citizen().is_some();
        let is_upload = text(&head.headers, "content-type").starts_with("multipart/form-data")
            && match is_citizen {
                // A page on which no file was chosen needs no permit.
                true => {
                    head.uri.path().starts_with(crate::portal::APPLICATIONS)
                        && body
                            .size_hint()
                            .upper()
                            .is_none_or(|it| it > FORM_BYTES_MAX as u64)
                }
                false => self.may_upload(&caller).await,
            };
        let limit = match (is_upload, is_citizen) {
            (false, _) => FORM_BYTES_MAX,
            (true, true) => CITIZEN_UPLOAD_BYTES_MAX,
            (true, false) => UPLOAD_BYTES_MAX,
        };
        if body.size_hint().lower() > limit as u64 {
            return Err(TOO_LARGE);
        }
        let permit = is_upload.then(|| {
            self.uploads[usize::from(is_citizen)]
                .take(&caller.actor.principal, self.service.clock.monotonic())
        });
        let _permit = permit.transpose().map_err(|_| BUSY)?;
        let body = self
            .service
            .bodies()
            .read(&caller.actor.principal, body, limit, BODY_TIMEOUT);
        let body = body.await.map_err(|error| match error.known_code() {
            Some(Code::MessageTooLarge) => TOO_LARGE,
            Some(Code::Overloaded) => BUSY,
            _ => TOO_SLOW,
        })?;
        let may_write = !matches!(head.method, Method::GET | Method::HEAD);
        if may_write {
            let checked = self
                .service
                .bodies()
                .check_overdraft(&caller.actor.principal);
            checked.map_err(|_| BUSY)?;
        }
        head.extensions.insert(Arc::clone(&caller));
        let request: Request = Request::from_parts(head, body.into());
        let response = self.pages.clone().oneshot(request).await.into_response();
        self.counted(&caller, may_write, response).await
    }

    /// Counts a page or a download against its caller until it has been sent.
    async fn counted(
        &self,
        caller: &Authenticated,
        may_write: bool,
        response: Response,
    ) -> Result<Response, Notice> {
        let (head, body) = response.into_parts();
        let bytes = to_bytes(body, usize::MAX).await.map_err(|_| UNAVAILABLE)?;
        let is_download = head.headers.contains_key(header::CONTENT_DISPOSITION);
        let effect = if may_write && !is_download {
            Effect::Writes
        } else {
            Effect::Reads
        };
        let budget = self.service.bodies();
        let memory = budget.respond(&caller.actor.principal, bytes.len(), effect);
        let bytes = carrying(bytes, memory.map_err(|_| BUSY)?);
        Ok(Response::from_parts(head, bytes.into()))
    }

    /// Other roles and suspended officers must not be able to hold the upload permits.
    async fn may_upload(&self, caller: &Arc<Authenticated>) -> bool {
        let check = self.service.call(
            &self.gate,
            Arc::clone(caller),
            None,
            Arrival::Direct,
            WhoAmIRequest {},
        );
        matches!(caller.actor.role, Role::Registrar { .. } | Role::Centre)
            && !Box::pin(check)
                .await
                .is_err_and(|detail| detail.known_code() == Some(Code::Suspended))
    }

    fn render(
        &self,
        Notice(status, key): Notice,
        headers: &HeaderMap,
        next: Option<&str>,
    ) -> Response {
        let about_the_request = [CROSS_SITE.1, TOO_LARGE.1, BUSY.1].contains(&key);
        let links = if about_the_request {
            Vec::new()
        } else {
            self.sign_in.links(headers, next)
        };
        (
            status,
            Html(crate::notice(headers, key, &links).into_string()),
        )
            .into_response()
    }
}

fn is_asset(request: &Request) -> bool {
    request.method() == Method::GET && request.uri().path().starts_with("/console/assets/")
}

/// The origin under which the browser reached this node.
fn origin(headers: &HeaderMap) -> String {
    format!("https://{}", text(headers, "host"))
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> &'a str {
    let value = headers
        .get(name)
        .and_then(|value| str::from_utf8(value.as_bytes()).ok());
    value.unwrap_or_default()
}
