//! Errors as OAuth error responses (RFC 6749, section 5.2).

use axum::http::{StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use serde_json::json;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    InvalidRequest,
    InvalidClient,
    InvalidGrant,
    UnsupportedGrantType,
    TemporarilyUnavailable,
}

impl Kind {
    fn of(detail: &ErrorDetail) -> Self {
        let code = detail.known_code().unwrap_or(Code::NodeFault);
        let cause = detail.causes.first().map(|cause| cause.reason.as_str());
        match (code, code.row().http, cause) {
            (_, _, Some("consent.unknown_client" | "consent.assertion_used"))
            | (Code::Suspended | Code::NotAuthorised, ..)
            | (_, 401, _) => Self::InvalidClient,
            (_, _, Some("consent.no_issuer"))
            | (Code::FeatureNotEnabled, ..)
            | (_, 429 | 500.., _) => Self::TemporarilyUnavailable,
            (_, 400 | 413, _) => Self::InvalidRequest,
            _ => Self::InvalidGrant,
        }
    }
}

pub(super) struct Refusal {
    pub(super) kind: Kind,
    pub(super) detail: ErrorDetail,
}

impl From<ErrorDetail> for Refusal {
    fn from(detail: ErrorDetail) -> Self {
        Self {
            kind: Kind::of(&detail),
            detail,
        }
    }
}

impl Refusal {
    pub(super) fn respond(self) -> Response {
        let Self { kind, detail } = self;
        let (status, error) = match kind {
            Kind::InvalidRequest => (StatusCode::BAD_REQUEST, "invalid_request"),
            Kind::InvalidClient => (StatusCode::UNAUTHORIZED, "invalid_client"),
            Kind::InvalidGrant => (StatusCode::BAD_REQUEST, "invalid_grant"),
            Kind::UnsupportedGrantType => (StatusCode::BAD_REQUEST, "unsupported_grant_type"),
            Kind::TemporarilyUnavailable => {
                (StatusCode::SERVICE_UNAVAILABLE, "temporarily_unavailable")
            }
        };
        // The message of a fault describes the cluster, and the caller may be anybody.
        let is_fault = kind == Kind::TemporarilyUnavailable;
        let text = if is_fault {
            &detail.name
        } else {
            &detail.message
        };
        let mut description = format!("{} {text}", detail.code);
        description.retain(|character| matches!(character, ' ' | '!' | '#'..='[' | ']'..='~'));
        let seconds = detail.retry_after_ms.div_ceil(1_000).max(1);
        let retry = is_fault.then_some([(header::RETRY_AFTER, seconds)]);
        let body = json!({"error": error, "error_description": description});
        (status, retry, super::json(body.to_string())).into_response()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fault_of_the_cluster_is_not_blamed_on_the_client() {
        for detail in [
            ErrorDetail::new(Code::NoLeader, ""),
            ErrorDetail::new(Code::Overloaded, ""),
            ErrorDetail::new(Code::OutcomeUnknown, ""),
            ErrorDetail::new(Code::JournalFull, ""),
            ErrorDetail::new(Code::StorageFault, ""),
            ErrorDetail::new(Code::ConsentRefused, "").because("consent.no_issuer", &[]),
            ErrorDetail::default(),
        ] {
            let response = Refusal::from(detail).respond();
            assert_eq!(response.status(), 503);
            assert_eq!(response.headers()["retry-after"], "1");
        }
    }
}
