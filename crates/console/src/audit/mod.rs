//! The access log and the audit trail, for auditors and the centre.

mod log;
mod period;
mod pickers;
pub(crate) mod reads;
mod verify;
pub(crate) mod words;
mod writes;

use axum::Router;

use crate::route::get_post;
use crate::{Console, Group, Link};

const AUDITORS: &[&str] = &["auditor", "centre"];

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(include_str!("messages.txt"), include_str!("words.txt")),
    style: include_str!("style.css"),
    navigation: &[Link {
        label: "audit.title",
        path: "/console/audit",
        roles: AUDITORS,
    }],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route(log::READS, get_post(log::show))
        .route(log::CHANGES, get_post(log::show))
        .route(log::VERIFY, get_post(verify::show))
}
