//! The cluster's live status, drill plans and drill reports, for operators.

mod alerts;
mod drills;
mod forecast;
mod history;
mod status;

use axum::Router;

use crate::route::get;
use crate::{Console, Group, Link};

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(include_str!("messages.txt"), include_str!("advice.txt")),
    style: include_str!("style.css"),
    navigation: &[
        Link {
            label: "cluster.title",
            path: "/console/cluster",
            roles: &["operator"],
        },
        Link {
            label: "cluster.drills",
            path: "/console/cluster/drills",
            roles: &["operator"],
        },
        Link {
            label: "outbox.title",
            path: crate::outbox::PATH,
            roles: &["operator"],
        },
    ],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/cluster", get(status::show))
        .route("/console/cluster/drills", get(drills::show))
}
