//! Assembles the page groups, the embedded assets and the error pages.

use std::sync::{Arc, LazyLock, OnceLock};

use axum::Router;
use axum::extract::{Path, Request, State};
use axum::http::{HeaderValue, StatusCode, header};
use axum::middleware::{self, Next};
use axum::response::{IntoResponse as _, Response};
use banyan_service::Service;
use banyan_service::pipeline::admission::Gate;
use maud::html;
use tokio::sync::Semaphore;

use crate::drafts::{self, Views};
use crate::group::{GROUPS, navigation};
use crate::i18n::Language;
use crate::page::Rendered;
use crate::route::{get, post};
use crate::{Failure, Page, failure, form, ui};

static STYLE: LazyLock<String> = LazyLock::new(|| GROUPS.iter().map(|group| group.style).collect());
static SCRIPT: LazyLock<String> =
    LazyLock::new(|| GROUPS.iter().map(|group| group.script).collect());

/// Part of every asset URL, so that an upgrade bypasses browser caches.
pub(crate) static ASSET_VERSION: LazyLock<String> = LazyLock::new(|| {
    let hash = blake3::Hasher::new()
        .update(STYLE.as_bytes())
        .update(SCRIPT.as_bytes())
        .finalize();
    hex::encode(&hash.as_bytes()[..6])
});

/// The state that handlers share. No POST depends on an earlier request to the same node.
#[derive(Clone)]
pub(crate) struct Console {
    pub(crate) service: Service,
    pub(crate) gate: Arc<Gate>,
    /// The views of officers, and those of citizens, who must not crowd them out.
    pub(crate) views: Arc<[Views; 2]>,
    pub(crate) disk: Arc<drafts::Disk>,
    /// A random name of this process.
    pub(crate) instance: Arc<OnceLock<String>>,
    /// Uploads are parsed one at a time, because a small workbook can unpack to 128 MiB.
    pub(crate) parser: Arc<Semaphore>,
    pub(crate) searches: Arc<crate::queue::Searches>,
}

/// Returns every page under `/console`. Except for assets, a request must carry its caller as an
/// `Arc<Authenticated>` extension.
pub fn pages(service: Service, gate: Arc<Gate>) -> Router {
    let console = Console {
        service,
        gate,
        views: Arc::default(),
        disk: Arc::default(),
        instance: Arc::default(),
        parser: Arc::new(Semaphore::new(1)),
        searches: Arc::default(),
    };
    let routes: Router = GROUPS
        .iter()
        .fold(Router::new(), |router, group| {
            router.merge((group.routes)())
        })
        .fallback(async || StatusCode::NOT_FOUND)
        .layer(middleware::from_fn_with_state(console.clone(), finish))
        .with_state(console.clone());
    // Outside the routes, because showing a view again changes the method.
    Router::new()
        .fallback_service(routes)
        .layer(middleware::from_fn_with_state(console, drafts::after_post))
        .layer(middleware::from_fn(remember_language))
}

/// The routes that all groups share.
pub(crate) fn shell() -> Router<Console> {
    Router::new()
        .route("/console", get(home))
        .route("/console/assets/{name}", get(asset))
        .route("/console/units/{province}", get(form::wards))
        .route("/console/find-person", post(form::find_person))
        .route("/console/drafts", post(drafts::restore))
        .route("/console/drafts/{id}", post(drafts::keep))
        .route("/console/drafts/{id}/discard", post(drafts::discard))
}

async fn home(page: Page) -> Response {
    match navigation(&page.actor().role).next() {
        Some(link) => ui::redirect(link.path),
        None => page.render(
            page.t("shell.name"),
            html! { p { (page.t("shell.no_pages")) } },
        ),
    }
}

async fn asset(Path(name): Path<String>) -> Response {
    let (media_type, body) = match name.as_str() {
        "console.css" => ("text/css; charset=utf-8", STYLE.as_str()),
        "console.js" => ("text/javascript; charset=utf-8", SCRIPT.as_str()),
        "logo.svg" => ("image/svg+xml", include_str!("shell/logo.svg")),
        _ => return StatusCode::NOT_FOUND.into_response(),
    };
    (
        [
            (header::CONTENT_TYPE, media_type),
            (header::CACHE_CONTROL, "max-age=3600"),
        ],
        body,
    )
        .into_response()
}

/// Renders failures. A suspended officer gets the refusal instead of any page, because menus and
/// empty forms make no call that would be refused.
async fn finish(State(console): State<Console>, request: Request, next: Next) -> Response {
    let (head, body) = request.into_parts();
    let page = Page::new(&console, &head);
    let mut response = next.run(Request::from_parts(head, body)).await;
    if let Some(page) = page {
        if response.status().is_success()
            && response.extensions().get::<Rendered>().is_some()
            && let Some(refusal) = page.service().account_refusal(page.actor())
        {
            response = Failure::from(refusal).into_response();
        }
        response = failure::render(&page, response);
    }
    response
}

async fn remember_language(request: Request, next: Next) -> Response {
    let chosen = Language::from_query(request.uri());
    let mut response = next.run(request).await;
    if let Some(Ok(cookie)) = chosen.map(|language| HeaderValue::try_from(language.cookie())) {
        response.headers_mut().append(header::SET_COOKIE, cookie);
    }
    response
}
