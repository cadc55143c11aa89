//! The population map: a choropleth of the provinces, with tables down to wards and CSV export.

mod boundaries;
mod choropleth;
mod indicator;
mod page;
mod pyramid;

use axum::Router;
pub use boundaries::{Boundaries, BoundariesError};

use crate::route::get;
use crate::{Console, Group, Link};

const PATH: &str = "/console/map";

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    style: include_str!("style.css"),
    navigation: &[
        Link {
            label: "map.nav",
            path: PATH,
            roles: &["registrar", "centre", "planner"],
        },
        // Offices find this among their reports. It comes second, so that a planner starts on the map.
        Link {
            label: "report.applications",
            path: "/console/reports/applications",
            roles: &["planner"],
        },
    ],
    ..Group::EMPTY
};

fn routes() -> Router<Console> {
    Router::new()
        .route(PATH, get(page::show))
        .route("/console/map/csv/{table}", get(page::export))
}
