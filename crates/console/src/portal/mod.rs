//! The citizen portal.

mod accesses;
mod answer;
mod application;
mod card;
mod consents;
mod corrections;
mod extras;
mod filing;
mod followers;
mod forms;
mod home;
mod own;
mod record;

use axum::Router;
use banyan_service::pipeline::CITIZEN_OFFICE as OFFICE;

use crate::route::{get, get_post};
use crate::{Console, Group, Link};

const CITIZENS: &[&str] = &["citizen"];
const HOME: &str = "/console/me/home";
/// Citizens can upload files only to pages under this path.
pub(crate) const APPLICATIONS: &str = "/console/me/applications";

pub(crate) const GROUP: Group = Group {
    routes,
    messages: concat!(
        include_str!("messages.txt"),
        include_str!("applications.txt")
    ),
    style: include_str!("style.css"),
    script: include_str!("script.js"),
    navigation: &[
        Link {
            label: "portal.home",
            path: HOME,
            roles: CITIZENS,
        },
        Link {
            label: "portal.applications",
            path: APPLICATIONS,
            roles: CITIZENS,
        },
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
            label: "consent.nav",
            path: consents::PATH,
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
    ],
};

fn routes() -> Router<Console> {
    Router::new()
        .route(HOME, get(home::show))
        .route(APPLICATIONS, get(home::list))
        .route(
            "/console/me/applications/new/{form}",
            get_post(forms::fill_in),
        )
        .route("/console/me/applications/{id}", get(application::show))
        .route(
            "/console/me/applications/{id}/file",
            get(application::download),
        )
        .route(
            "/console/me/applications/{id}/{action}",
            get_post(answer::give),
        )
        .route("/console/me", get(record::show))
        .route("/console/me/card", get(card::show))
        .route("/console/me/card/{card}/lost", get_post(card::report_lost))
        .route("/console/me/accesses", get(accesses::show))
        .route(consents::PATH, get_post(consents::show))
        .route("/console/me/consents/{id}", get(consents::reads))
        .route("/console/me/followers", get(followers::show))
        .route(
            "/console/me/followers/{action}",
            get_post(followers::change),
        )
        .route(
            "/console/me/corrections/new",
            get_post(corrections::request),
        )
}
