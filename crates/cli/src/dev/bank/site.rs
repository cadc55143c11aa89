//! The bank's pages. It remembers one customer: the last one who signed in.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use axum::Router;
use axum::extract::{RawQuery, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::{get, post};
use banyan_wire::errors::Code;
use banyan_wire::json::directory::Released;
use banyan_wire::v1;
use maud::{DOCTYPE, Html, html};
use serde_json::Value;

use super::PURPOSE;
use super::sign_in::{Client, Verifier, text};
use crate::console::link::secret;
use crate::sharing::directory::latest;
use crate::shell::session::Session;

pub(super) const CALLBACK: &str = "/callback";
const CONSENTS: &str = "/console/me/consents";
const STYLE: &str = "max-width: 44rem; margin: 2rem auto; padding: 1rem; \
                     font: 1.125rem/1.5 sans-serif; overflow-wrap: anywhere";

struct Site {
    client: Client,
    registry: Session,
    portal: String,
    /// The cookie's name, with `=`. It holds a sign-in's verifier, and then the session's key.
    cookie: String,
    /// The hash of the session's key, and the claims of the ID token.
    customer: Mutex<Option<(blake3::Hash, Value)>>,
}

pub(super) fn router(client: Client, registry: Session, portal: String, port: u16) -> Router {
    let site = Site {
        client,
        registry,
        portal,
        // Browsers share cookies between ports.
        cookie: format!("example-bank-{port}="),
        customer: Mutex::default(),
    };
    Router::new()
        .route("/", get(home))
        .route("/sign-in", get(sign_in))
        .route(CALLBACK, get(callback))
        .route("/query", post(query))
        .with_state(Arc::new(site))
}

impl Site {
    fn cookie<'a>(&self, headers: &'a HeaderMap) -> Option<&'a str> {
        let mut cookies = headers.get(header::COOKIE)?.to_str().ok()?.split(';');
        cookies.find_map(|pair| pair.trim().strip_prefix(&self.cookie))
    }

    fn redirect(&self, cookie: &str, to: &str) -> Response {
        let cookie = format!("{}{cookie}; Path=/; HttpOnly; SameSite=Lax", self.cookie);
        ([(header::SET_COOKIE, cookie)], Redirect::to(to)).into_response()
    }

    fn customer(&self) -> MutexGuard<'_, Option<(blake3::Hash, Value)>> {
        self.customer.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn claims(&self, headers: &HeaderMap) -> Option<Value> {
        let (key, claims) = self.customer().clone()?;
        (key == blake3::hash(self.cookie(headers)?.as_bytes())).then_some(claims)
    }

    fn next_steps(&self) -> Html {
        html! {
            form method="post" action="/query" { button { "Query the registry again" } }
            p {
                a href={ (self.portal) (CONSENTS) } target="_blank" { "Your consents" }
                " opens the citizen portal in a new tab. Withdraw this one there, then query again."
            }
        }
    }
}

async fn home(State(site): State<Arc<Site>>, headers: HeaderMap) -> Response {
    let content = html! {
        @if let Some(claims) = site.claims(&headers) {
            h2 { "Welcome, " (text(&claims["verified_claims"]["claims"]["name"])) }
            (site.next_steps())
            p { "The bank has verified Banyan's signature on this ID token:" }
            (listing(&claims))
        } @else {
            p { "To open an account, prove who you are. Banyan shows what the bank will get." }
        }
    };
    page(StatusCode::OK, &content)
}

async fn sign_in(State(site): State<Arc<Site>>) -> Response {
    let verifier = secret();
    let url = site.client.authorization_url(&Verifier(&verifier));
    site.redirect(&verifier, url.as_str())
}

async fn callback(
    State(site): State<Arc<Site>>,
    headers: HeaderMap,
    RawQuery(query): RawQuery,
) -> Response {
    let query = query.unwrap_or_default();
    let finished = match site.cookie(&headers) {
        Some(verifier) => Box::pin(site.client.finish(&Verifier(verifier), &query)).await,
        None => Err(anyhow::anyhow!("this browser has not started a sign-in")),
    };
    match finished {
        Ok(claims) => {
            let key = secret();
            *site.customer() = Some((blake3::hash(key.as_bytes()), claims));
            site.redirect(&key, "/")
        }
        Err(error) => {
            let content = html! { h2 { "You are not signed in" } p { (format!("{error:#}")) } };
            page(StatusCode::UNAUTHORIZED, &content)
        }
    }
}

/// Reads the customer under their consent, as a bank does when it reviews an account.
async fn query(State(site): State<Arc<Site>>, headers: HeaderMap) -> Response {
    let Some(claims) = site.claims(&headers) else {
        return Redirect::to("/").into_response();
    };
    let claim = |name: &str| text(&claims["verified_claims"]["claims"][name]).to_owned();
    let name = v1::PersonName {
        family: claim("family_name"),
        middle: claim("middle_name"),
        given: claim("given_name"),
    };
    let request = v1::QueryPersonRequest {
        purpose: PURPOSE.into(),
        pin: claim("pin"),
        name: Some(name).filter(|name| !name.given.is_empty()),
        birth_date: banyan_wire::text::date(&claim("birthdate")).ok(),
        consistency: Some(latest()),
        ..Default::default()
    };
    let (status, outcome) = match site.registry.client.query_person(None, request).await {
        Ok(found) => {
            let released = serde_json::json!(Released::of(found.answer));
            (
                StatusCode::OK,
                html! { h2 { "The registry answered" } (listing(&released)) },
            )
        }
        Err(error) if error.code() == Some(Code::NotReleased) => {
            let help = "Without a live consent, the bank gets the answer for an unknown person:";
            let outcome = html! { h2 { "The registry refused" } p { (help) } p { (error) } };
            (StatusCode::FORBIDDEN, outcome)
        }
        Err(error) => (
            StatusCode::BAD_GATEWAY,
            html! { h2 { "The query failed" } p { (error) } },
        ),
    };
    page(status, &html! { (outcome) (site.next_steps()) })
}

fn listing(value: &Value) -> Html {
    html! { pre style="font-size: .875rem; white-space: pre-wrap" { (format!("{value:#}")) } }
}

fn page(status: StatusCode, content: &Html) -> Response {
    let page = html! {
        (DOCTYPE)
        html lang="en" {
            meta charset="utf-8";
            meta name="viewport" content="width=device-width, initial-scale=1";
            title { "Example Bank" }
            main style=(STYLE) {
                h1 { "Example Bank" }
                (content)
                p { a href="/sign-in" { "Sign in with Banyan" } }
            }
        }
    };
    let policy = "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'";
    let headers = [
        (header::CACHE_CONTROL, "no-store"),
        (header::CONTENT_SECURITY_POLICY, policy),
        // The callback's address holds the code.
        (header::REFERRER_POLICY, "no-referrer"),
    ];
    (status, headers, axum::response::Html(page.into_string())).into_response()
}
