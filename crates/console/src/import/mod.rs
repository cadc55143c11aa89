//! Importing a file of forms or updating from one, and listing and undoing both.

mod batch;
mod columns;
mod list;
mod referrals;
mod start;
mod undo;
mod upload;
mod workbooks;

use axum::Router;
use maud::Html;

use crate::counter::OFFICES;
use crate::route::{get, get_post, post};
use crate::{Console, Group, Link, Page, ui};
pub(crate) use columns::label as column_label;
pub(crate) use referrals::tab as referrals_tab;

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    script: include_str!("script.js"),
    navigation: &[
        Link {
            label: "import.nav",
            path: "/console/import",
            roles: OFFICES,
        },
        Link {
            label: "referral.nav",
            path: referrals::PATH,
            roles: &["centre"],
        },
    ],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/import", get(start::show).merge(post(batch::step)))
        .route("/console/import/update", get(start::update))
        .route("/console/import/template", get(workbooks::template))
        .route("/console/import/list", get(list::imports))
        .route("/console/import/{id}", get(list::records))
        .route("/console/import/{id}/{step}", get_post(undo::form))
        .route(referrals::PATH, get(referrals::list))
        .route("/console/referrals/{id}", get(referrals::show))
        .route(
            "/console/referrals/{id}/{step}",
            get_post(referrals::decide),
        )
}

fn path(id: impl std::fmt::Display) -> String {
    format!("/console/import/{id}")
}

fn tabs(page: &Page) -> Html {
    let tabs = [
        ("import.new", "/console/import"),
        ("import.update", "/console/import/update"),
        ("import.list", "/console/import/list"),
        ("referral.nav", referrals::PATH),
    ];
    ui::page_tabs(page, "import.nav", &tabs)
}
