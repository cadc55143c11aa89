//! ID cards: queues, files, the steps from application to delivery, and campaign progress.

mod campaign;
mod capture;
mod decision;
mod delivery;
pub(crate) mod file;
mod ground;
pub(crate) mod images;
mod matching;
mod preview;
mod queue;
mod review;
pub(crate) mod scan;
pub(crate) mod steps;

use axum::Router;

use crate::counter::OFFICES;
use crate::route::{get, get_post, post};
use crate::{Console, Group, Link};

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(
        include_str!("messages.txt"),
        include_str!("biometrics.txt"),
        include_str!("scan.txt")
    ),
    style: include_str!("style.css"),
    script: include_str!("script.js"),
    navigation: &[Link {
        label: "cards.nav",
        path: "/console/cards",
        roles: OFFICES,
    }],
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/cards", get(queue::show))
        .route("/console/cards/campaign", get(campaign::show))
        .route("/console/cards/matcher", get(matching::status))
        .route("/console/cards/reviews", get(queue::reviews))
        .route("/console/cards/{card}/review", get(review::show))
        .route(
            "/console/cards/{card}/delivery",
            get(delivery::show).merge(post(delivery::submit)),
        )
        .route("/console/cards/apply", get_post(steps::apply))
        .route("/console/cards/{card}", get(file::show))
        .route(
            "/console/cards/{card}/capture",
            get(capture::show).merge(post(capture::submit)),
        )
        .route("/console/cards/{card}/images", get(images::show))
        .route(
            "/console/cards/{card}/images/{position}",
            get(images::content),
        )
        .route("/console/cards/{card}/steps/{step}", get_post(steps::take))
}
