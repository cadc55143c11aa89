//! Issued documents: downloads for offices and citizens, and verification for everybody.

mod issue;
pub(crate) mod public;
mod unprintable;
mod verify;

use axum::Router;
use banyan_document::{Kind, words};
pub(crate) use issue::{button, for_command, for_person, pdf};
pub(crate) use verify::{is_code, scanned};

use crate::i18n::Language;
use crate::route::{get, get_post};
use crate::{Console, Group, Link};

pub(crate) const GROUP: Group = Group {
    routes,
    messages: include_str!("messages.txt"),
    style: include_str!("style.css"),
    script: include_str!("script.js"),
    navigation: &[
        Link {
            label: "documents.title",
            path: "/console/me/documents",
            roles: &["citizen"],
        },
        Link {
            label: "documents.verify",
            path: "/console/verify",
            roles: &["registrar", "centre", "agency"],
        },
    ],
};

fn routes() -> Router<Console> {
    Router::new()
        .route("/console/documents/{person}/{kind}", get(issue::download))
        .route("/console/documents/keys.json", get(verify::keys))
        .route("/console/me/documents", get(issue::own))
        .route("/console/verify", get_post(verify::show))
}

/// The title of a kind of document.
pub(crate) fn title(language: Language, kind: &str) -> Option<&'static str> {
    wording(language).find(Kind::find(kind)?.name)
}

pub(crate) const fn wording(language: Language) -> words::Language {
    match language {
        Language::English => words::Language::English,
        Language::Vietnamese => words::Language::Vietnamese,
    }
}
