//! Lists of persons and reports on a unit, for wards, provinces and the centre.

mod applications;
mod columns;
mod duplicates;
mod figures;
mod frame;
mod lists;
mod scan;

use axum::Router;

use crate::route::{get, get_post};
use crate::{Console, Group, Link};

const OFFICES: &[&str] = &["registrar", "centre"];

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    style: include_str!("style.css"),
    navigation: &[
        Link {
            label: "report.lists",
            path: "/console/lists",
            roles: OFFICES,
        },
        Link {
            label: "report.reports",
            path: "/console/reports",
            roles: OFFICES,
        },
    ],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route(
            "/console/lists",
            get(async || crate::ui::redirect("/console/lists/residents")),
        )
        .route("/console/lists/{name}", get_post(lists::show))
        .route("/console/lists/household/{person}", get(lists::household))
        .route("/console/reports", get_post(figures::monthly))
        .route(
            "/console/reports/applications",
            get_post(applications::show),
        )
        .route("/console/reports/quality", get_post(figures::quality))
        .route("/console/reports/duplicates", get_post(duplicates::show))
}
