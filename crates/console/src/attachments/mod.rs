//! Scans of supporting documents: each event's page, and the links to it.

mod event;
mod list;
mod transfer;

use axum::Router;
use banyan_wire::v1;
use maud::{Html, html};

use crate::route::{get, get_post, post};
use crate::{Console, Group, Page};
pub(crate) use list::{of, size};
pub(crate) use transfer::{TIMEOUT, file, require_leader};

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    style: include_str!("style.css"),
    script: include_str!("script.js"),
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/scans/{id}/{version}", get(event::show))
        .route("/console/scans/{id}/{version}/add", post(transfer::upload))
        .route(
            "/console/scans/{id}/{version}/file",
            get(transfer::download),
        )
        .route(
            "/console/scans/{id}/{version}/withdraw/{scan}",
            get_post(event::withdraw),
        )
}

fn path(person_id: u64, version: u32) -> String {
    format!("/console/scans/{person_id}/{version}")
}

/// Whether the cluster takes new scans.
fn are_taken(page: &Page) -> bool {
    page.service().has_level_three() && !page.service().lacks_image_store()
}

/// A link for the page that follows a saved form.
pub(crate) fn offer(page: &Page, accepted: &v1::Accepted) -> Html {
    let is_void = accepted
        .findings
        .iter()
        .any(|it| it.code == banyan_domain::FindingCode::RecordVoided.label());
    html! {
        @if accepted.person_id != 0 && !is_void && are_taken(page) {
            a.button.secondary.no-print href=(path(accepted.person_id, accepted.version)) { (page.t("scans.attach")) }
        }
    }
}
