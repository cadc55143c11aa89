//! Sign-in with OpenID Connect, and the session that follows. Tokens never reach the browser.

use std::sync::Arc;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderName, header};
use axum::response::{AppendHeaders, IntoResponse as _, Redirect, Response};
use banyan_oidc::{Account, Grant, Provider, ProviderError, Providers, Realm, Secret, TokenError};
use banyan_service::{Authenticated, Service};
use banyan_wire::errors::{Code, Kind};
use tokio::sync::Mutex;

use super::store::Store;
use super::{BUSY, EXPIRED, FAILED, NOT_REGISTERED, Notice, OTHER_SITE, UNAVAILABLE, origin, text};

const SESSION_COOKIE: &str = "__Host-banyan-session";
const SIGN_IN_COOKIE: &str = "__Host-banyan-sign-in";
/// The page to return to after signing in, in hexadecimal.
const NEXT_COOKIE: &str = "__Host-banyan-next";
pub(super) const DELETE: &str = "; Max-Age=0";
/// A token is renewed this many seconds before it expires, so that it outlasts a forwarded call.
const RENEW_BEFORE: i64 = 30;

pub(super) struct SignIn {
    service: Service,
    realms: Vec<Sessions>,
}

/// Each provider has its own store, so citizens cannot crowd out officers.
struct Sessions {
    provider: Arc<Provider>,
    store: Store<Arc<Mutex<Tokens>>>,
}

pub(super) struct Tokens {
    account: Account,
    refresh_token: Option<String>,
}

impl SignIn {
    pub(super) fn new(service: Service, providers: &Providers, idle_timeout: Duration) -> Self {
        let offered = providers
            .all()
            .iter()
            .filter(|it| it.settings().client_id.is_some());
        let realms = offered.map(|provider| Sessions {
            provider: Arc::clone(provider),
            store: Store::new(idle_timeout),
        });
        Self {
            service,
            realms: realms.collect(),
        }
    }

    /// The message key and path of each sign-in button. `banyan console` has its own sign-in.
    pub(super) fn links(
        &self,
        headers: &HeaderMap,
        next: Option<&str>,
    ) -> Vec<(&'static str, String)> {
        let offered = self
            .realms
            .iter()
            .filter(|_| !headers.contains_key("x-banyan-loopback"));
        let links = offered.map(|it| match it.provider.settings().realm {
            Realm::Officers => ("session.officers", "/console/sign-in/officers"),
            Realm::Citizens => ("session.citizens", "/console/sign-in/citizens"),
        });
        let next = next.map(|it| String::from_iter(form_urlencoded::byte_serialize(it.as_bytes())));
        let query = next.map(|it| format!("?next={it}")).unwrap_or_default();
        links
            .map(|(label, path)| (label, format!("{path}{query}")))
            .collect()
    }

    pub(super) async fn begin(
        &self,
        realm: &str,
        headers: &HeaderMap,
        next: &str,
    ) -> Result<Response, Notice> {
        let (sessions, callback) = self.realm(realm, headers)?;
        let secret = Secret::generate().ok_or(UNAVAILABLE)?;
        let url = sessions
            .provider
            .authorization_url(&callback, &secret, &[])
            .await
            .map_err(failure)?;
        let cookies = [(SIGN_IN_COOKIE, secret.0), (NEXT_COOKIE, hex::encode(next))]
            .map(|(name, value)| set_cookie(name, &format!("{value}; Max-Age=600")));
        Ok((AppendHeaders(cookies), Redirect::to(&url)).into_response())
    }

    pub(super) async fn complete(
        &self,
        realm: &str,
        headers: &HeaderMap,
        query: &str,
    ) -> Result<Response, Notice> {
        let (Sessions { provider, store }, callback) = self.realm(realm, headers)?;
        let secret = cookie(headers, SIGN_IN_COOKIE).ok_or(FAILED)?;
        let grant = provider
            .redeem(&callback, &secret, query)
            .await
            .map_err(failure)?;
        let (owner, tokens) = self.accept(provider, &grant).await?;
        self.end_session(headers);
        let session = Secret::generate().ok_or(UNAVAILABLE)?;
        let tokens = Arc::new(Mutex::new(tokens));
        if !store.insert(
            &session,
            owner.actor.principal.as_str(),
            tokens,
            self.service.clock.monotonic(),
        ) {
            return Err(BUSY);
        }
        let cookies = [
            set_cookie(SESSION_COOKIE, &session.0),
            set_cookie(SIGN_IN_COOKIE, DELETE),
            set_cookie(NEXT_COOKIE, DELETE),
        ];
        let next = cookie(headers, NEXT_COOKIE)
            .and_then(|it| String::from_utf8(hex::decode(it.0).ok()?).ok())
            .filter(|it| crate::ui::is_console_path(it));
        Ok((
            AppendHeaders(cookies),
            Redirect::to(next.as_deref().unwrap_or("/console")),
        )
            .into_response())
    }

    pub(super) fn sign_out(&self, headers: &HeaderMap) -> Response {
        self.end_session(headers);
        (
            [set_cookie(SESSION_COOKIE, DELETE)],
            Redirect::to("/console/signed-out"),
        )
            .into_response()
    }

    /// The session's user with their current role, or `None` if there is no session cookie.
    pub(super) async fn caller(
        &self,
        headers: &HeaderMap,
    ) -> Result<Option<Arc<Authenticated>>, Notice> {
        let Some(session) = cookie(headers, SESSION_COOKIE) else {
            return Ok(None);
        };
        let (Sessions { provider, store }, tokens) = self.find(&session, headers)?;
        // Held during renewal, because a refresh token may be usable only once.
        let holder = self.holder(provider, &mut *tokens.lock().await).await;
        if matches!(holder, Err(EXPIRED)) {
            store.remove(&session);
        }
        holder.map(Some)
    }

    /// The user who has just signed in, and their tokens.
    pub(super) async fn accept(
        &self,
        provider: &Provider,
        grant: &Grant,
    ) -> Result<(Arc<Authenticated>, Tokens), Notice> {
        let account = provider.account(&grant.access_token).await;
        let tokens = Tokens {
            account: account.map_err(failure)?,
            refresh_token: grant.refresh_token.clone(),
        };
        Ok((self.resolve(&tokens.account)?, tokens))
    }

    /// The user of some tokens, which are renewed if they are about to expire.
    pub(super) async fn holder(
        &self,
        provider: &Provider,
        tokens: &mut Tokens,
    ) -> Result<Arc<Authenticated>, Notice> {
        let remaining = tokens.account.expires() - self.service.clock.now_ms() / 1000;
        if remaining <= RENEW_BEFORE {
            match tokens.renew(provider).await {
                Err(error) if !is_transient(&error) => return Err(EXPIRED),
                Err(error) if remaining <= 0 => return Err(failure(error)),
                _ => {}
            }
        }
        // The provider may have withdrawn the token's signing key.
        match provider.revalidate(&tokens.account).await {
            Ok(()) => self.resolve(&tokens.account),
            Err(TokenError::Unavailable) => Err(UNAVAILABLE),
            Err(_) => Err(EXPIRED),
        }
    }

    /// The citizens' provider and its redirect URI, if a browser can sign in there.
    pub(super) fn citizens(&self, headers: &HeaderMap) -> Option<(&Provider, String)> {
        let (sessions, callback) = self.realm(Realm::Citizens.name(), headers).ok()?;
        (!headers.contains_key("x-banyan-loopback")).then_some((&*sessions.provider, callback))
    }

    /// The time until the session ends, or `None` if there is no session cookie.
    pub(super) async fn remaining(&self, headers: &HeaderMap) -> Result<Option<Duration>, Notice> {
        let Some(session) = cookie(headers, SESSION_COOKIE) else {
            return Ok(None);
        };
        let (Sessions { store, .. }, tokens) = self.find(&session, headers)?;
        let (tokens, clock) = (tokens.lock().await, &self.service.clock);
        let mut left = store
            .remaining(&session, clock.monotonic())
            .ok_or(EXPIRED)?;
        if tokens.refresh_token.is_none() {
            let seconds = u64::try_from(tokens.account.expires() - clock.now_ms() / 1000);
            left = left.min(Duration::from_secs(seconds.or(Err(EXPIRED))?));
        }
        Ok(Some(left))
    }

    fn find(
        &self,
        session: &Secret,
        headers: &HeaderMap,
    ) -> Result<(&Sessions, Arc<Mutex<Tokens>>), Notice> {
        let is_activity = !headers.contains_key("x-banyan-poll");
        let now = self.service.clock.monotonic();
        let mut realms = self.realms.iter();
        let found = realms.find_map(|it| Some((it, it.store.get(session, is_activity, now)?)));
        found.ok_or(EXPIRED)
    }

    fn resolve(&self, account: &Account) -> Result<Arc<Authenticated>, Notice> {
        account
            .caller(&self.service, self.service.facts.id)
            .map_err(|detail| match detail.known_code() {
                Some(Code::AccessTokenInvalid) => EXPIRED,
                Some(Code::ForwarderNotTrusted) => OTHER_SITE,
                Some(code) if matches!(code.kind(), Kind::Unavailable | Kind::Fault) => UNAVAILABLE,
                _ => NOT_REGISTERED,
            })
    }

    fn end_session(&self, headers: &HeaderMap) {
        if let Some(session) = cookie(headers, SESSION_COOKIE) {
            self.realms.iter().for_each(|it| it.store.remove(&session));
        }
    }

    /// A realm and its redirect URI. The provider accepts only registered URIs, whatever `Host` says.
    fn realm(&self, name: &str, headers: &HeaderMap) -> Result<(&Sessions, String), Notice> {
        let found = self
            .realms
            .iter()
            .find(|it| it.provider.settings().realm.name() == name);
        Ok((
            found.ok_or(FAILED)?,
            format!("{}/console/callback/{name}", origin(headers)),
        ))
    }
}

impl Tokens {
    async fn renew(&mut self, provider: &Provider) -> Result<(), ProviderError> {
        if let Some(refresh_token) = &self.refresh_token {
            let grant = provider.renew(refresh_token).await?;
            self.refresh_token = grant.refresh_token.or(self.refresh_token.take());
            self.account = provider.account(&grant.access_token).await?;
        }
        Ok(())
    }
}

fn is_transient(error: &ProviderError) -> bool {
    match error {
        ProviderError::Unreachable(_) | ProviderError::Token(TokenError::Unavailable) => true,
        ProviderError::Status(status) => status.is_server_error() || *status == 429,
        _ => false,
    }
}

pub(super) fn failure(error: impl Into<ProviderError>) -> Notice {
    let error = error.into();
    tracing::warn!(%error, "console sign-in failed");
    if is_transient(&error) {
        UNAVAILABLE
    } else {
        FAILED
    }
}

pub(super) fn cookie(headers: &HeaderMap, name: &str) -> Option<Secret> {
    let mut pairs = text(headers, "cookie").split(';');
    let value = pairs.find_map(|pair| pair.trim().strip_prefix(name)?.strip_prefix('='))?;
    Some(Secret(value.to_owned()))
}

/// `Lax`, because `Strict` would withhold the cookies on the way back from the provider.
pub(super) fn set_cookie(name: &str, value: &str) -> (HeaderName, String) {
    (
        header::SET_COOKIE,
        format!("{name}={value}; Path=/; Secure; HttpOnly; SameSite=Lax"),
    )
}
