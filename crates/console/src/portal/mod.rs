//! The citizen portal.

mod accesses;
mod card;
mod corrections;
mod followers;
mod record;

use axum::Router;
use banyan_service::pipeline::CITIZEN_OFFICE as OFFICE;

use crate::route::{get, get_post};
use crate::{Console, Group, Link};

const CITIZENS: &[&str] = &["citizen"];

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    style: include_str!("style.css"),
    navigation: &[
        Link {
            label: "portal.record",
            path: "/console/me",
            roles: CITIZENS,
        },
        Link {
            label: "portal.card",
            path: "/console/me/card",
            roles: CITIZENS,
        },
        Link {
            label: "portal.accesses_nav",
            path: "/console/me/accesses",
            roles: CITIZENS,
        },
        Link {
            label: "portal.followers_nav",
            path: followers::PATH,
            roles: CITIZENS,
        },
        Link {
            label: "portal.corrections",
            path: "/console/me/corrections",
            roles: CITIZENS,
        },
    ],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/me", get(record::show))
        .route("/console/me/card", get(card::show))
        .route("/console/me/card/{card}/lost", get_post(card::report_lost))
        .route("/console/me/accesses", get(accesses::show))
        .route("/console/me/followers", get(followers::show))
        .route(
            "/console/me/followers/{action}",
            get_post(followers::change),
        )
        .route("/console/me/corrections", get(corrections::own))
        .route(
            "/console/me/corrections/new",
            get_post(corrections::request),
        )
}
