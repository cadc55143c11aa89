//! The sign-in for an authorization request. It serves that one request, and opens no session.
//!
//! Until the citizen has signed in, the request is only in their browser's cookie.

use std::sync::Arc;
use std::time::Duration;

use axum::body::to_bytes;
use axum::extract::Request;
use axum::http::{HeaderMap, Method, StatusCode, Uri};
use axum::response::{IntoResponse as _, Redirect, Response};
use banyan_oidc::Secret;
use banyan_service::Authenticated;
use banyan_service::sharing::consent::CERTIFICATE;
use tokio::sync::Mutex;

use super::sign_in::{DELETE, Tokens, cookie, failure, set_cookie};
use super::store::Store;
use super::{
    BUSY, Console, EXPIRED, FAILED, LINK_EXPIRED, Notice, TOO_LARGE, TOO_SLOW, UNAVAILABLE,
    USE_LINK, text,
};
use crate::Input;
use crate::consent::{self, Answered, Asking, Authorization};
use crate::i18n::Language;

/// `RANDOM.MILLISECONDS.QUERY` while the citizen signs in, and afterwards a key of the store.
const COOKIE: &str = "__Host-banyan-authorize";
/// How long a citizen has to sign in, and then to answer.
const PATIENCE: Duration = Duration::from_secs(600);
const BODY_BYTES_MAX: usize = 8 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);
/// Providers state times in whole seconds.
const ROUNDING_MS: i64 = 2000;

const TOO_WEAK: Notice = Notice(StatusCode::FORBIDDEN, "consent.too_weak");
const NOT_OFFERED: Notice = Notice(StatusCode::FORBIDDEN, "consent.not_offered");
const TOO_LATE: Notice = Notice(StatusCode::FORBIDDEN, "consent.too_late");

pub(super) struct Authorizations {
    /// Goes into the `state` of each sign-in, so that nobody can alter the cookie.
    key: Option<Secret>,
    signed_in: Store<Arc<Mutex<SignedIn>>>,
}

impl Authorizations {
    pub(super) fn new() -> Self {
        Self {
            key: Secret::generate(),
            signed_in: Store::new(PATIENCE),
        }
    }

    fn secret_of(&self, cookie: &str) -> Option<Secret> {
        Some(Secret(self.key.as_ref()?.derive(cookie)))
    }
}

struct SignedIn {
    /// The only request that this sign-in serves.
    query: String,
    tokens: Tokens,
    acr: String,
    time_ms: i64,
    /// Where the answer has sent the browser. A second click leads there too.
    answer: Option<String>,
}

/// A sign-in that this process has begun.
pub(super) struct Begun {
    secret: Secret,
    time_ms: i64,
    query: String,
}

impl Console {
    /// An agency's page may post the request. That carries no cookies, so it becomes a GET.
    pub(super) async fn authorize_by_post(&self, request: Request) -> Result<Response, Notice> {
        if self.service.issuer().is_none() {
            return Ok(StatusCode::NOT_FOUND.into_response());
        }
        let body = to_bytes(request.into_body(), BODY_BYTES_MAX);
        let body = tokio::time::timeout(BODY_TIMEOUT, body).await;
        let body = body.or(Err(TOO_SLOW))?.or(Err(TOO_LARGE))?;
        let query = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(form_urlencoded::parse(&body))
            .finish();
        Ok(Redirect::to(&format!("{}?{query}", consent::PATH)).into_response())
    }

    /// Serves the consent page or takes its answer, once the citizen has signed in for it.
    pub(super) async fn authorize(
        &self,
        direct: Option<Arc<Authenticated>>,
        headers: &HeaderMap,
        mut request: Request,
    ) -> Result<Response, Notice> {
        let has_certificate = direct.as_ref().is_some_and(|caller| {
            let is_token = caller
                .certificate
                .starts_with(Authenticated::TOKEN_PREFIX.as_bytes());
            caller.actor.citizen().is_some() && !is_token
        });
        let query = request.uri().query().unwrap_or_default();
        let language = Authorization::language(query, Language::of(headers, request.uri()));
        let asked = match Authorization::read(&self.service, query, language) {
            Ok(asked) => asked,
            Err(refusal) => return Ok(refusal.respond(language, has_certificate)),
        };
        match direct {
            Some(citizen) if has_certificate && asked.accepts(CERTIFICATE) => {
                let asking = Asking::new(asked, CERTIFICATE, self.service.clock.now_ms());
                request.extensions_mut().insert(asking);
                return self.serve_page(citizen, request).await;
            }
            None if text(headers, "x-banyan-loopback") == "expired" => return Err(LINK_EXPIRED),
            None if headers.contains_key("x-banyan-loopback") => return Err(USE_LINK),
            _ => {}
        }
        let Some((provider, _)) = self.sign_in.citizens(headers) else {
            return Ok(stop(&asked, NOT_OFFERED));
        };
        let (is_answer, clock) = (request.method() == Method::POST, &self.service.clock);
        let store = &self.authorizations.signed_in;
        let found =
            cookie(headers, COOKIE).and_then(|key| store.get(&key, false, clock.monotonic()));
        if let Some(found) = found {
            // Held until the page is served, so that two answers cannot both count.
            let mut signed_in = found.lock().await;
            let is_recent = clock.now_ms() - signed_in.time_ms < PATIENCE.as_millis() as i64;
            match signed_in.answer.clone() {
                _ if signed_in.query != asked.query => {}
                Some(address) if is_answer => return Ok(Redirect::to(&address).into_response()),
                None if is_recent && asked.accepts(&signed_in.acr) => {
                    let citizen = match self.sign_in.holder(provider, &mut signed_in.tokens).await {
                        Ok(citizen) => citizen,
                        Err(EXPIRED) => {
                            signed_in.answer = Some(asked.declined());
                            return Ok(stop(&asked, TOO_LATE));
                        }
                        Err(notice) => return Ok(stop(&asked, notice)),
                    };
                    let asking = Asking::new(asked, &signed_in.acr, signed_in.time_ms);
                    request.extensions_mut().insert(asking);
                    let mut response = self.serve_page(citizen, request).await?;
                    let answered = response.extensions_mut().remove::<Answered>();
                    signed_in.answer = answered.map(|Answered(address)| address);
                    return Ok(response);
                }
                _ => {}
            }
        }
        if is_answer {
            return Ok(stop(&asked, TOO_LATE));
        }
        let begun = self.begin(&asked, headers).await;
        Ok(begun.unwrap_or_else(|notice| stop(&asked, notice)))
    }

    async fn begin(&self, asked: &Authorization, headers: &HeaderMap) -> Result<Response, Notice> {
        let levels = asked.assurance.iter().map(String::as_str);
        let levels = Vec::from_iter(levels.filter(|level| *level != CERTIFICATE));
        let offered = self
            .sign_in
            .citizens(headers)
            .filter(|_| !levels.is_empty());
        let (provider, callback) = offered.ok_or(NOT_OFFERED)?;
        let Secret(random) = Secret::generate().ok_or(UNAVAILABLE)?;
        let (now_ms, query) = (self.service.clock.now_ms(), asked.query_in(asked.language));
        let value = format!("{random}.{now_ms}.{query}");
        let secret = self.authorizations.secret_of(&value).ok_or(UNAVAILABLE)?;
        let url = provider
            .authorization_url(&callback, &secret, &levels)
            .await;
        let url = url.map_err(failure)?;
        if let Some(earlier) = cookie(headers, COOKIE) {
            self.authorizations.signed_in.remove(&earlier);
        }
        Ok(redirect_with_cookie(&url, &value))
    }

    /// The sign-in to which a callback belongs, unless that is the portal's.
    pub(super) fn begun(&self, headers: &HeaderMap, callback: &Uri) -> Option<Begun> {
        let (provider, _) = self.sign_in.citizens(headers)?;
        let Secret(value) = cookie(headers, COOKIE)?;
        let secret = self.authorizations.secret_of(&value)?;
        let (time_ms, query) = value.split_once('.')?.1.split_once('.')?;
        let is_meant = Input::parse(callback.query()?).get("state") == provider.state_of(&secret);
        is_meant.then_some(Begun {
            secret,
            time_ms: time_ms.parse().ok()?,
            query: query.to_owned(),
        })
    }

    /// Takes the provider's answer, and leads back to the request.
    pub(super) async fn resume(&self, begun: Begun, headers: &HeaderMap, uri: &Uri) -> Response {
        let language = Authorization::language(&begun.query, Language::of(headers, uri));
        let refused = match Authorization::read(&self.service, &begun.query, language) {
            Ok(asked) => match self.complete(&begun, &asked, headers, uri).await {
                Ok(Secret(key)) => return redirect_with_cookie(&asked.address(), &key),
                Err(notice) => {
                    self.gate.authentication_failed("sign_in.console");
                    stop(&asked, notice)
                }
            },
            Err(refusal) => refusal.respond(language, false),
        };
        ([set_cookie(COOKIE, DELETE)], refused).into_response()
    }

    async fn complete(
        &self,
        begun: &Begun,
        asked: &Authorization,
        headers: &HeaderMap,
        uri: &Uri,
    ) -> Result<Secret, Notice> {
        let (provider, callback) = self.sign_in.citizens(headers).ok_or(FAILED)?;
        let grant = provider.redeem(&callback, &begun.secret, uri.query().unwrap_or_default());
        let grant = grant.await.map_err(failure)?;
        let clock = &self.service.clock;
        let elapsed_ms = clock.now_ms() - begun.time_ms;
        // The next user of a computer can remove `prompt=login`, and arrive with an earlier sign-in.
        let is_earlier = grant.auth_age.saturating_mul(1000) > elapsed_ms + ROUNDING_MS;
        if is_earlier || elapsed_ms > PATIENCE.as_millis() as i64 {
            return Err(TOO_LATE);
        }
        if grant.acr == CERTIFICATE || !asked.accepts(&grant.acr) {
            return Err(TOO_WEAK);
        }
        let (citizen, tokens) = self.sign_in.accept(provider, &grant).await?;
        let signed_in = Arc::new(Mutex::new(SignedIn {
            query: asked.query.clone(),
            tokens,
            acr: grant.acr,
            time_ms: grant.auth_time.saturating_mul(1000).min(clock.now_ms()),
            answer: None,
        }));
        let key = Secret::generate().ok_or(UNAVAILABLE)?;
        let (store, owner) = (&self.authorizations.signed_in, &citizen.actor.principal);
        let is_stored = store.insert(&key, owner.as_str(), signed_in, clock.monotonic());
        is_stored.then_some(key).ok_or(BUSY)
    }
}

fn stop(asked: &Authorization, Notice(status, key): Notice) -> Response {
    consent::stop(asked, status, key, None)
}

fn redirect_with_cookie(address: &str, value: &str) -> Response {
    let cookie = set_cookie(COOKIE, &format!("{value}; Max-Age={}", PATIENCE.as_secs()));
    ([cookie], Redirect::to(address)).into_response()
}
