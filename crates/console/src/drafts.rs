//! Drafts of forms, and the redirect after every POST.
//!
//! A node remembers what each user posted as a *view*, which the browser knows only by a random id.
//! A draft is the view of a form that is not saved yet. Only drafts are also stored on disk.

mod disk;
mod outdated;
mod redirect;
mod store;
mod visit;

use axum::Extension;
use axum::body::Bytes;
use axum::extract::Path;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use maud::{Html, html};

use crate::counter::moves;
use crate::{Input, Page, person, ui};
pub(crate) use disk::Disk;
pub(crate) use outdated::{require_current, stamp};
pub(crate) use redirect::after_post;
pub(crate) use store::Views;
use store::{DRAFT_DAYS, DRAFTS_MAX, Stage, View};
pub(crate) use visit::{Step, Visit};

/// The user's drafts, newest first.
pub(crate) async fn list(page: &Page) -> Html {
    let drafts = page.views().drafts(&owner(page), page.now_ms());
    let mut names = Vec::new();
    for draft in &drafts {
        names.push(Box::pin(subject(page, draft)).await.unwrap_or_default());
    }
    let rows = html! {
        @for (draft, name) in drafts.iter().zip(&names) {
            @let input = Input::parse(&draft.values);
            @let unconfirmed = input.checked("unconfirmed");
            @let step = if unconfirmed { Step::Review } else { Step::Edit };
            tr {
                th scope="row" {
                    a href=(visit::address(&draft.path, &draft.id, Some(step))) { (page.t(&draft.title)) }
                    @if unconfirmed { " " span.tag.warn { (page.t("draft.unconfirmed")) } }
                }
                td { (ui::join(" · ", [name.as_str(), &input.digits("pin"), input.get("document.number")])) }
                td { (ui::time(draft.changed_ms)) }
                td { (discard_button(page, draft)) }
            }
        }
    };
    let heads = ["draft.form", "draft.about", "draft.changed", "draft.action"];
    html! {
        @if !drafts.is_empty() {
            section id="drafts" {
                h2 { (page.t("draft.title")) " (" (drafts.len()) ")" }
                p.hint { (page.tf("draft.limits", &[&DRAFTS_MAX, &DRAFT_DAYS])) }
                (ui::table(page.t("draft.title"), &heads.map(|key| page.t(key)), rows))
            }
        }
    }
}

/// The name of the person whom a draft is about: as typed, or else from a logged read.
async fn subject(page: &Page, draft: &View) -> Option<String> {
    let (path, query) = draft.path.split_once('?').unwrap_or((&draft.path, ""));
    let input = Input::parse(format!("{query}&{}", draft.values));
    if input.checked("name") || page.actor().citizen().is_some() {
        return Some(input.get("name").to_owned());
    }
    let found = match Vec::from_iter(path.split('/').skip(2))[..] {
        ["counter", "divorce"] if input.checked("pin") => {
            page.relative(&input.digits("pin")).await.ok()?
        }
        _ if input.checked("pin") => page.holder(&input.digits("pin")).await,
        _ if outdated::predates_restore(page, &input) => None,
        ["counter", "moves", _] => {
            return moves::name_at(page, input.number("number"), "members[0]").await;
        }
        ["persons" | "scans", id, ..] | ["tasks", "requests", id, _] => {
            page.person(id.parse().ok()?).await.ok()
        }
        ["cards", id, ..] => crate::cards::file::holder(page, id.parse().ok()?).await,
        _ => None,
    };
    found.as_ref().map(person::name)
}

fn discard_button(page: &Page, draft: &View) -> Html {
    html! {
        form method="post" action={ "/console/drafts/" (draft.id) "/discard" } {
            button.link { (page.t("draft.discard")) }
        }
    }
}

/// Keeps a form while it is being typed. The query names the form.
pub(crate) async fn keep(page: Page, Path(id): Path<String>, body: Bytes) -> Response {
    let form = Input::parse(page.uri.query().unwrap_or_default());
    let view = View {
        id,
        owner: owner(&page),
        path: form.get("path").to_owned(),
        title: form.get("title").to_owned(),
        stage: Stage::Draft,
        values: visit::answers(&Input::parse(&body)),
        ..View::default()
    };
    let is_form = page.language.find(&view.title).is_some();
    match is_form
        .then(|| page.views().put(view, page.now_ms()))
        .flatten()
    {
        Some(kept) => (StatusCode::NO_CONTENT, Extension(kept)).into_response(),
        None => StatusCode::UNPROCESSABLE_ENTITY.into_response(),
    }
}

pub(crate) async fn discard(page: Page, Path(id): Path<String>) -> Response {
    let kept = replace_with_empty(&page, id);
    (kept.map(Extension), ui::redirect("/console")).into_response()
}

/// The empty view also replaces the copies on other nodes.
fn replace_with_empty(page: &Page, id: String) -> Option<View> {
    let view = View {
        id,
        owner: owner(page),
        path: "/console".to_owned(),
        ..View::default()
    };
    page.views().put(view, page.now_ms())
}

/// The address of the review of a draft, and its answers.
pub(crate) fn find(page: &Page, id: &str) -> Option<(String, Input)> {
    let drafts = page.views().drafts(&owner(page), page.now_ms());
    let draft = drafts.into_iter().find(|it| it.id == id)?;
    let address = visit::address(&draft.path, id, Some(Step::Review));
    Some((address, Input::parse(draft.values)))
}

/// Makes a draft for the user, unless they already have or had it. Returns its address.
pub(crate) fn prepare(
    page: &Page,
    id: &str,
    path: &str,
    title: &str,
    answers: &Input,
) -> Option<String> {
    let view = View {
        id: id.to_owned(),
        owner: owner(page),
        path: path.to_owned(),
        title: title.to_owned(),
        stage: Stage::Draft,
        values: visit::answers(answers),
        ..View::default()
    };
    if page.views().open(&view.owner, id, page.now_ms()).is_none() {
        page.views().put(view, page.now_ms());
    }
    find(page, id).map(|it| it.0)
}

/// Discards a draft that is no longer needed.
pub(crate) fn withdraw(page: &Page, id: &str) {
    if find(page, id).is_some() {
        replace_with_empty(page, id.to_owned());
    }
}

/// Discards the user's drafts of the form at an address, except the one that is being saved.
pub(crate) fn withdraw_all(page: &Page, path: &str) {
    let drafts = page.views().drafts(&owner(page), page.now_ms());
    for draft in drafts
        .into_iter()
        .filter(|it| it.path == path && it.id != page.visit.id())
    {
        replace_with_empty(page, draft.id);
    }
}

/// Takes the copies that `banyan console` brings from another node, one on each line.
pub(crate) async fn restore(page: Page, body: Bytes) -> StatusCode {
    let (lines, owner) = (body.split(|byte| *byte == b'\n'), owner(&page));
    let views = lines.filter_map(|line| serde_json::from_slice::<View>(line).ok());
    for view in views.filter(|view| view.owner == owner) {
        page.views().restore(view, page.now_ms());
    }
    StatusCode::NO_CONTENT
}

/// An officer who gets another role or area loses the views of the old one.
fn owner(page: &Page) -> String {
    let (principal, role) = (&page.actor().principal, &page.actor().role);
    let area = role.area();
    let area = area.as_ref().map_or("", |area| area.as_str());
    format!("{} {area} {}", role.word(), principal.as_str())
}
