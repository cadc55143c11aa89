//! The JSON form of what a history says about mistakes.

use schemars::JsonSchema;
use serde::Serialize;

use crate::v1;

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Revision {
    /// The earlier event that this version takes back or gives another date.
    #[serde(skip_serializing_if = "Option::is_none")]
    amends: Option<Amendment>,
    /// The open request.
    #[serde(skip_serializing_if = "Option::is_none")]
    request: Option<Amendment>,
    /// The version that made the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    requested: Option<u32>,
    /// The PIN by which the command named a merged person, if it is not the record's own.
    #[serde(skip_serializing_if = "String::is_empty")]
    entered_under: String,
    /// The record's import was undone, so the same person may be registered under its PIN again.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    releases_pin: bool,
    /// The update from a list whose correction, or whose undo, made this version.
    #[serde(skip_serializing_if = "String::is_empty")]
    update_id: String,
    /// The earlier version whose source document is rightly this version's.
    #[serde(skip_serializing_if = "Option::is_none")]
    corrects_document: Option<u32>,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Amendment {
    /// The version that the event made.
    version: u32,
    /// The event's right date. Left out if it is taken back.
    #[serde(skip_serializing_if = "Option::is_none")]
    date: Option<String>,
}

impl Revision {
    pub(super) fn of(revision: &v1::Revision) -> Self {
        Self {
            amends: revision.amends.map(Amendment::of),
            request: revision.request.map(Amendment::of),
            requested: revision.request.map(|_| revision.requested),
            entered_under: revision.entered_under.clone(),
            releases_pin: revision.releases_pin,
            update_id: revision.update_id.clone(),
            corrects_document: Some(revision.corrects_document).filter(|it| *it != 0),
        }
    }
}

impl Amendment {
    pub(super) fn of(amendment: v1::Amendment) -> Self {
        Self {
            version: amendment.version,
            date: amendment.date.as_ref().map(super::date),
        }
    }
}
