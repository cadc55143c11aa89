//! The counter: search, records, registration forms and task queues.

mod civil_status;
mod correction;
mod decisions;
pub(crate) mod duplicates;
pub(crate) mod entered;
mod events;
pub(crate) mod family;
pub(crate) mod guests;
mod history;
pub(crate) mod households;
pub(crate) mod jobs;
mod kinship;
pub(crate) mod moves;
pub(crate) mod newborn;
mod parent_bars;
mod past;
pub(crate) mod person_form;
pub(crate) mod queued;
mod record;
mod referral;
mod registration;
mod relatives;
pub(crate) mod requests;
mod residence;
pub(crate) mod reversal;
pub(crate) mod saved;
pub(crate) mod search;
pub(crate) mod short_stays;
mod source_document;
mod subject;
pub(crate) mod tasks;
mod tenants;

use axum::Router;

use crate::route::{get, get_post, post};
use crate::{Console, Group, Link};
pub(crate) use correction::linked_name;

pub(crate) const OFFICES: &[&str] = &["registrar", "centre"];

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(
        include_str!("counter/messages.txt"),
        include_str!("counter/civil.txt"),
        include_str!("counter/households/messages.txt"),
        include_str!("counter/reversal.txt"),
        include_str!("counter/moves/messages.txt")
    ),
    style: include_str!("counter/style.css"),
    script: concat!(include_str!("counter/search.js"),),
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
    ],
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/counter", get_post(search::show))
        .route("/console/counter/{event}", get_post(events::form))
        .route("/console/counter/moves", get(moves::list))
        .route("/console/counter/moves/view", get(moves::show))
        .route("/console/counter/moves/{step}", get_post(moves::answer))
        .route("/console/persons/{id}", get(record::show))
        .route("/console/persons/{id}/history", get(history::show))
        .route(
            "/console/persons/{id}/revert/{version}/{action}",
            get_post(reversal::form),
        )
        .route(
            "/console/persons/{id}/document/{version}",
            get_post(source_document::form),
        )
        .route("/console/persons/{id}/duplicate", get(duplicates::compare))
        .route("/console/persons/{id}/correct", get_post(correction::form))
        .route(
            "/console/tasks",
            get(tasks::list).merge(post(tasks::posted)),
        )
        .route("/console/persons/{id}/past", get(past::show))
        .route("/console/tasks/requests", get(tasks::requests))
        .route(
            "/console/tasks/requests/{id}/{number}",
            get_post(requests::resolve),
        )
}
