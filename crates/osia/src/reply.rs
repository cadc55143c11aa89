//! Successful responses.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use serde::Serialize;

pub(crate) type Reply = crate::error::Result<Response>;

pub(crate) fn json(value: &impl Serialize) -> Reply {
    json_text(serde_json::json!(value).to_string())
}

pub(crate) fn json_text(body: String) -> Reply {
    Ok(([(header::CONTENT_TYPE, "application/json")], body).into_response())
}

pub(crate) fn created() -> Reply {
    Ok(StatusCode::CREATED.into_response())
}

pub(crate) fn no_content() -> Reply {
    Ok(StatusCode::NO_CONTENT.into_response())
}
