//! The verification page for visitors without an account.

use std::time::Duration;

use axum::extract::Request;
use axum::http::header::{CONTENT_TYPE, RETRY_AFTER};
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use banyan_service::Service;
use banyan_wire::errors::Code;
use maud::{Html, html};

use super::verify::{KEY_SET_TYPE, form, verdict};
use crate::i18n::Language;
use crate::layout;

pub(crate) const PATH: &str = "/verify";
const KEYS_PATH: &str = "/verify/keys.json";
/// The longest code, URL-encoded.
const BODY_BYTES_MAX: usize = 16 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

/// A status and the key of its message.
type Refusal = (StatusCode, &'static str);
const UNAVAILABLE: Refusal = (StatusCode::SERVICE_UNAVAILABLE, "documents.unavailable");

/// Ignores cookies and certificates, so every visitor sees the same.
pub(crate) async fn respond(service: &Service, request: Request) -> Response {
    if !service.has_public_page() {
        return StatusCode::NOT_FOUND.into_response();
    }
    let language = Language::of(request.headers(), request.uri());
    let result = if request.uri().path() == KEYS_PATH {
        match service.document_keys().await {
            Ok(keys) => return ([(CONTENT_TYPE, KEY_SET_TYPE)], keys).into_response(),
            Err(_) => Err(UNAVAILABLE),
        }
    } else if request.method() == Method::POST {
        check(service, language, request).await
    } else {
        Ok(html! { p.lead { (language.t("documents.public_lead")) } })
    };
    match result {
        Ok(result) => page(language, &result).into_response(),
        Err((status, key)) => {
            let notice = html! { .notice.warn role="alert" { (language.t(key)) } };
            let retry = (status == StatusCode::TOO_MANY_REQUESTS).then_some([(RETRY_AFTER, "60")]);
            (status, retry, page(language, &notice)).into_response()
        }
    }
}

async fn check(service: &Service, language: Language, request: Request) -> Result<Html, Refusal> {
    let body = axum::body::to_bytes(request.into_body(), BODY_BYTES_MAX);
    let body = tokio::time::timeout(BODY_TIMEOUT, body)
        .await
        .map_err(|_| (StatusCode::REQUEST_TIMEOUT, UNAVAILABLE.1))?
        .map_err(|_| (StatusCode::PAYLOAD_TOO_LARGE, "documents.invalid.malformed"))?;
    let code = form_urlencoded::parse(&body)
        .find(|it| it.0 == "code")
        .unwrap_or_default()
        .1;
    match service.verify_in_public(&code).await {
        Ok(response) => Ok(verdict(language, &response)),
        Err(detail) if detail.known_code() == Some(Code::Overloaded) => {
            Err((StatusCode::TOO_MANY_REQUESTS, "documents.busy"))
        }
        Err(_) => Err(UNAVAILABLE),
    }
}

fn page(language: Language, result: &Html) -> axum::response::Html<String> {
    let other = language.other();
    let header = html! {
        .account { a id="language" href={ "?lang=" (other.tag()) } lang=(other.tag()) { (other.t("shell.language")) } }
    };
    let title = language.t("documents.verify");
    let content = html! {
        main.container id="main" {
            .narrow {
                h1 { (title) }
                div id="public-result" data-waiting=(language.t("documents.waiting")) data-failed=(language.t(UNAVAILABLE.1)) { (result) }
                (form(language, KEYS_PATH, false))
                p.hint { (language.t("documents.logged")) }
            }
        }
    };
    axum::response::Html(layout::document(language, title, header, content).into_string())
}
