//! "Sign in with Banyan": an agency's authorization request, and the page that asks the citizen.
//!
//! `session::authorize` signs the citizen in. See `docs/guides/portal.md`.

mod ask;
mod request;
pub(crate) mod scope;

use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};

use crate::i18n::Language;
use crate::route::{get, get_post};
use crate::{Console, Group, layout};
pub(crate) use ask::{Answered, Asking};
pub(crate) use request::Authorization;

pub(crate) const PATH: &str = "/console/authorize";
pub(crate) const ANSWER_PATH: &str = "/console/authorize/answer";

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("consent/messages.txt"),
    style: include_str!("consent/style.css"),
    script: include_str!("consent/script.js"),
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route(PATH, get(ask::respond))
        .route(ANSWER_PATH, get_post(ask::respond))
}

/// Says why the citizen cannot consent, and offers a new attempt and the way back.
pub(crate) fn stop(
    asked: &Authorization,
    status: StatusCode,
    title: &str,
    reason: Option<String>,
) -> Response {
    let language = asked.language;
    let actions = html! {
        a.button href=(asked.address()) { (language.t("consent.again")) }
        (asked.agency.link(language, &asked.declined()))
    };
    notice(language, status, title, reason, actions)
}

/// Without a `reason`, the text is the title's help.
fn notice(
    language: Language,
    status: StatusCode,
    title: &str,
    reason: Option<String>,
    actions: Html,
) -> Response {
    let help = language.find(&format!("{title}.help"));
    let body = html! {
        h1 { (language.t(title)) }
        @if let Some(text) = reason.as_deref().or(help) { p.lead { (text) } }
        .actions { (actions) }
    };
    (status, frame(language, title, None, body)).into_response()
}

/// A page without the portal's menu, since there is no session. `translation` is its address in the
/// other language.
fn frame(language: Language, title: &str, translation: Option<String>, body: Html) -> Response {
    let other = language.other();
    let header = html! {
        @if let Some(address) = translation {
            .account { a id="language" href=(address) lang=(other.tag()) { (other.t("shell.language")) } }
        }
    };
    let content = html! { main.container id="main" { .narrow { (body) } } };
    let document = layout::document(language, language.t(title), header, content);
    axum::response::Html(document.into_string()).into_response()
}
