//! Errors as RFC 9457 problem details.

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_wire::errors::Code;
use banyan_wire::v1::{Cause, ErrorDetail};
use schemars::JsonSchema;
use serde::Serialize;

pub(crate) const MEDIA_TYPE: &str = "application/problem+json";

#[derive(Serialize, JsonSchema)]
pub(crate) struct Problem {
    r#type: String,
    /// The name of the code, such as INVALID_FIELDS.
    title: String,
    status: u16,
    detail: String,
    /// For example BNY-0101. `banyan explain CODE` describes it.
    code: String,
    faults: Vec<Fault>,
    /// One for each broken rule.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    causes: Vec<Cause>,
    /// The write may have taken effect. Repeat it with the same key to find out.
    outcome_unknown: bool,
}

#[derive(Serialize, JsonSchema)]
struct Fault {
    field: String,
    message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    cause: Option<Cause>,
}

impl Problem {
    pub(crate) fn of(detail: &ErrorDetail) -> Self {
        let faults = detail.faults.iter().cloned();
        Self {
            r#type: format!("urn:banyan:error:{}", detail.code),
            title: detail.name.clone(),
            status: status(detail).as_u16(),
            detail: detail.message.clone(),
            code: detail.code.clone(),
            faults: faults
                .map(|it| Fault {
                    field: it.field,
                    message: it.message,
                    cause: it.cause,
                })
                .collect(),
            causes: detail.causes.clone(),
            outcome_unknown: detail.outcome_unknown,
        }
    }
}

fn status(detail: &ErrorDetail) -> StatusCode {
    let code = detail.known_code().unwrap_or(Code::NodeFault);
    StatusCode::from_u16(code.row().http).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR)
}

pub(crate) fn respond(detail: &ErrorDetail) -> Response {
    respond_with(status(detail), detail)
}

pub(crate) fn respond_with(status: StatusCode, detail: &ErrorDetail) -> Response {
    let body = serde_json::json!(Problem {
        status: status.as_u16(),
        ..Problem::of(detail)
    });
    let seconds = detail
        .retry_after_ms
        .div_ceil(1_000)
        .max(u64::from(status == StatusCode::SERVICE_UNAVAILABLE));
    let retry = (seconds > 0).then_some([(header::RETRY_AFTER, seconds)]);
    (
        status,
        [(header::CONTENT_TYPE, MEDIA_TYPE)],
        retry,
        body.to_string(),
    )
        .into_response()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_retry_hint_is_rounded_up_to_seconds() {
        let response = respond(
            &ErrorDetail::new(Code::Overloaded, "busy")
                .with_retry_after(Duration::from_millis(1_001)),
        );
        assert_eq!(response.status(), 429);
        assert_eq!(response.headers()["retry-after"], "2");
    }
}
