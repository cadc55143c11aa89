//! The counter: search, records, registration forms, task queues and file import.

mod civil_status;
mod correction;
pub(crate) mod duplicates;
mod events;
mod history;
mod import;
mod person_form;
mod record;
mod requests;
mod residence;
mod search;
mod tasks;
mod upload;

use axum::Router;
use axum::routing::get;

use crate::{Console, Group, Link};

pub(crate) const OFFICES: &[&str] = &["registrar", "centre"];

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("counter/messages.txt"),
    style: include_str!("counter/style.css"),
    script: concat!(
        include_str!("counter/search.js"),
        include_str!("counter/import.js")
    ),
    navigation: &[
        Link {
            label: "counter.title",
            path: "/console/counter",
            roles: OFFICES,
        },
        Link {
            label: "tasks.title",
            path: "/console/tasks",
            roles: OFFICES,
        },
        Link {
            label: "import.nav",
            path: "/console/import",
            roles: OFFICES,
        },
    ],
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/counter", get(search::show).post(search::show))
        .route(
            "/console/counter/{event}",
            get(events::form).post(events::form),
        )
        .route("/console/persons/{id}", get(record::show))
        .route("/console/persons/{id}/history", get(history::show))
        .route("/console/persons/{id}/duplicate", get(duplicates::compare))
        .route(
            "/console/persons/{id}/correct",
            get(correction::form).post(correction::form),
        )
        .route("/console/tasks", get(tasks::list).post(tasks::list))
        .route("/console/tasks/requests", get(requests::list))
        .route(
            "/console/tasks/requests/{id}/{number}",
            get(requests::resolve).post(requests::resolve),
        )
        .route("/console/import", get(import::show).post(import::step))
}
