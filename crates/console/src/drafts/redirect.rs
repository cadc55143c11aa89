//! Turns every page that answers a POST into a redirect, and serves the address that it leads to.
//!
//! The first GET receives the page that the POST produced. Later ones run the handler again on the
//! kept input, so they are authorised, logged, current and in the chosen language.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use axum::body::{Body, to_bytes};
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, Uri, header};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use banyan_wire::v1::WhoAmIRequest;
use maud::html;

use super::store::{Held, MINUTE_MS, Stage, View, is_id};
use super::visit::encode;
use super::{Step, Visit, disk, outdated, owner};
use crate::input::FORM_BYTES_MAX;
use crate::page::Rendered;
use crate::{Console, Input, Page, ui};

/// Names the node process to which `banyan console` last gave its copies of the views.
const STORE_HEADER: &str = "x-banyan-store";
/// A changed view for `banyan console` to keep: `draft` or `page`, its id, and the view.
const COPY_HEADER: &str = "x-banyan-view";

pub(crate) async fn after_post(
    State(console): State<Console>,
    request: Request,
    next: Next,
) -> Response {
    let (head, body) = request.into_parts();
    let Some(page) = Page::new(&console, &head) else {
        return next.run(Request::from_parts(head, body)).await;
    };
    let store = console.instance.get_or_init(|| page.new_key());
    let mirrored = head.headers.get(STORE_HEADER).map(|it| it == store);
    if mirrored == Some(false) {
        return (
            StatusCode::PRECONDITION_FAILED,
            [(STORE_HEADER, store.as_str())],
        )
            .into_response();
    }
    disk::load(&console).await;
    let mut response = Box::pin(serve(page, head, body, next)).await;
    disk::save(&console).await;
    if let Some(view) = response.extensions_mut().remove::<View>()
        && mirrored.is_some()
        && let Ok(json) = serde_json::to_string(&view)
    {
        let kind = if view.stage == Stage::Draft {
            "draft"
        } else {
            "page"
        };
        if let Ok(copy) = HeaderValue::try_from(format!("{kind} {} {json}", view.id)) {
            response.headers_mut().insert(COPY_HEADER, copy);
        }
    }
    response
}

async fn serve(mut page: Page, mut head: Parts, mut body: Body, next: Next) -> Response {
    let query = Input::parse(head.uri.query().unwrap_or_default());
    let visit = Arc::new(visit(&page, &head, query.get("view")));
    page.visit = Arc::clone(&visit);
    let has = |name: header::HeaderName, part: &str| {
        let value = head.headers.get(name).and_then(|it| it.to_str().ok());
        value.is_some_and(|it| it.contains(part))
    };
    let is_upload = has(header::CONTENT_TYPE, "multipart/");
    let is_navigation = has(header::ACCEPT, "text/html");
    let mut posted = None;
    let mut values = Input::parse(visit.found.as_ref().map_or("", |it| &it.values));
    if visit.posted && !is_upload {
        let Ok(bytes) = to_bytes(body, FORM_BYTES_MAX).await else {
            return StatusCode::PAYLOAD_TOO_LARGE.into_response();
        };
        posted = Some(encode(form_urlencoded::parse(&bytes)));
        values = Input::parse(&bytes);
        body = bytes.into();
    } else if let Some(view) = visit.found.as_ref().filter(|_| !visit.posted) {
        if let Some(response) = held(&page, view).await {
            return response;
        }
        let step = match (view.stage, query.get("at")) {
            (Stage::Opened | Stage::Posted, _) => "",
            (Stage::Saved, _) if is_queued(view) => {
                return already_saved(&page, view, view.result.as_deref());
            }
            (Stage::Saved, "saved") => "&step=confirm",
            // Only the registry knows whether the entry has survived.
            (Stage::Saved, _) if outdated::predates_restore(&page, &values) => "&step=confirm",
            (Stage::Saved, _) => return already_saved(&page, view, view.result.as_deref()),
            (Stage::Draft, "review" | "saved") => "&step=review",
            (Stage::Draft, "check") => "&step=check",
            (Stage::Draft, at) if at.parse::<u8>().is_ok() => &format!("&step=edit&page={at}"),
            (Stage::Draft, _) => "&step=edit&page=0",
        };
        if visit.is_replay() {
            head.method = Method::POST;
            body = format!("{}{step}", view.values).into();
        }
    }
    if visit.asked.is_some()
        && let Ok(uri) = without(&head.uri, &["view", "at"]).parse()
    {
        head.uri = uri;
    }
    head.extensions.insert(Arc::clone(&visit));
    let is_outdated = outdated::predates_restore(&page, &values);
    let shows_saved = !visit.posted && visit.saved_ms().is_some();
    let mut response =
        if is_outdated && !shows_saved && outdated::has_numbered_subject(&visit.path, &values) {
            outdated::notice(&page, StatusCode::CONFLICT, "draft.restored")
        } else {
            next.run(Request::from_parts(head, body)).await
        };
    if response.status() == StatusCode::NOT_FOUND && outdated::is_form(&values) {
        response = outdated::notice(&page, StatusCode::NOT_FOUND, "draft.gone");
    }
    let is_saved = visit.step() == Some(Step::Saved) && response.status().as_u16() < 400;
    match &visit.found {
        _ if shows_saved && !is_saved && is_outdated => {
            outdated::notice(&page, StatusCode::CONFLICT, "draft.undone")
        }
        // This node lags, or the form no longer fits the record.
        Some(view) if shows_saved && !is_saved => already_saved(&page, view, None),
        // A script reads the response to its upload.
        _ if is_upload && !is_navigation => response,
        _ => remember(&page, posted, is_saved, response).await,
    }
}

fn visit(page: &Page, head: &Parts, id: &str) -> Visit {
    let path = without(&head.uri, &["view", "at", "lang"]);
    let asked = is_id(id).then(|| id.to_owned());
    let found = asked
        .as_ref()
        .and_then(|id| page.views().open(&owner(page), id, page.now_ms()));
    Visit {
        found: found.filter(|view| view.path == path),
        fresh_id: page.new_key(),
        posted: head.method == Method::POST,
        path,
        asked,
        ..Visit::default()
    }
}

async fn held(page: &Page, view: &View) -> Option<Response> {
    let held = view.held.as_ref()?;
    let is_due = held.address == without(&page.uri, &[]) && page.now_ms() < held.until_ms;
    // The officer may have been suspended since.
    (is_due && (!held.stays || page.call(WhoAmIRequest {}).await.is_ok()))
        .then(|| held.response.clone().into_response())
}

/// Stores the view. `posted` is the body of a POST that is no upload.
async fn remember(
    page: &Page,
    posted: Option<String>,
    is_saved: bool,
    mut response: Response,
) -> Response {
    let (visit, now_ms) = (&page.visit, page.now_ms());
    let form = visit.progress().clone();
    let redirects = response.extensions().get::<Rendered>().is_some()
        && (visit.posted || form.is_some() && visit.found.is_none());
    let mut view = View {
        id: visit.id().to_owned(),
        owner: owner(page),
        path: visit.path.clone(),
        title: form.as_ref().map(|it| it.title.clone()).unwrap_or_default(),
        refusal: form
            .as_ref()
            .map(|it| it.refusal.clone())
            .unwrap_or_default(),
        ..View::default()
    };
    (view.stage, view.values) = match (form, posted) {
        (Some(form), _) if is_saved => (Stage::Saved, form.values),
        (Some(form), _) if form.step != Step::New => (Stage::Draft, form.values),
        _ if !redirects => return response,
        (_, Some(values)) if !visit.wrote.load(Ordering::Relaxed) => (Stage::Posted, values),
        _ => (Stage::Opened, String::new()),
    };
    // Showing a draft must not overwrite what was typed in the meantime.
    if visit.is_replay()
        && visit
            .found
            .as_ref()
            .is_some_and(|it| it.stage == view.stage)
    {
        return response;
    }
    let address = visit.address();
    let location = response.headers().get(header::LOCATION);
    let location = location.and_then(|it| it.to_str().ok());
    view.result = is_saved.then(|| location.unwrap_or(&address).to_owned());
    if redirects {
        let (head, body) = response.into_parts();
        let bytes = to_bytes(body, usize::MAX).await.unwrap_or_default();
        let stays = visit.posted && view.stage == Stage::Opened;
        view.held = Some(Held {
            address: address.clone(),
            response: (head.status, head.headers.clone(), bytes.clone()),
            until_ms: now_ms + MINUTE_MS * if stays { 30 } else { 1 },
            stays,
        });
        response = Response::from_parts(head, bytes.into());
    }
    // Input that is too large to keep gets its page directly.
    if let Some(kept) = page.views().put(view, now_ms) {
        if redirects {
            response = ui::redirect(&address);
        }
        response.extensions_mut().insert(kept);
    }
    response
}

fn is_queued(view: &View) -> bool {
    view.result
        .as_ref()
        .is_some_and(|it| it.starts_with(crate::outbox::PATH))
}

fn already_saved(page: &Page, view: &View, result: Option<&str>) -> Response {
    let [title, text] = if is_queued(view) {
        ["outbox.done", "outbox.done_at"]
    } else {
        ["draft.done", "draft.done_at"]
    };
    let body = html! {
        p.caption { (page.t(&view.title)) }
        h1 { (page.t(title)) }
        p.lead { (page.tf(text, &[&ui::time(view.changed_ms)])) }
        .actions {
            @if let Some(result) = result { a.button href=(result) { (page.t("draft.result")) } }
            a.button.secondary href="/console" { (page.t("failure.home")) }
        }
    };
    page.render_bare(page.t(title), body)
}

/// The path and query, without the named parameters.
fn without(uri: &Uri, names: &[&str]) -> String {
    let pairs = uri.query().unwrap_or_default().split('&');
    let kept = pairs.filter(|pair| !names.contains(&pair.split('=').next().unwrap_or_default()));
    ui::join("?", [uri.path(), &ui::join("&", kept)])
}
