//! Repeats a connection's latest refusal for overload while it still fits.
//!
//! A status is some 400 bytes of headers that are encoded three times over. HTTP/2 sends a repeated
//! header as one byte.

use std::sync::{Mutex, PoisonError};

use banyan_wire::errors::{self, Code};
use banyan_wire::v1::ErrorDetail;
use http::Response;
use tonic::body::Body;

#[derive(Default)]
pub(super) struct Refusals(Mutex<Option<(ErrorDetail, Response<()>)>>);

impl Refusals {
    /// The response to a request that was not admitted.
    pub(super) fn response(&self, detail: ErrorDetail) -> Response<Body> {
        if detail.code != Code::Overloaded.label() {
            return errors::to_status(&detail).into_http();
        }
        let mut latest = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        latest.take_if(|(sent, _)| !is_alike(sent, &detail));
        let (_, response) = latest.get_or_insert_with(|| {
            let mut response: Response<()> = errors::to_status(&detail).into_http();
            // tonic also puts the status here, and each repetition would copy it.
            *response.extensions_mut() = http::Extensions::new();
            (detail, response)
        });
        response.clone().map(|()| Body::empty())
    }
}

/// Whether two refusals differ only by the jitter of their retry hints, which is up to a half.
fn is_alike(one: &ErrorDetail, other: &ErrorDetail) -> bool {
    let shorter = one.retry_after_ms.min(other.retry_after_ms);
    one.message == other.message && one.retry_after_ms.abs_diff(other.retry_after_ms) <= shorter / 2
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_repeated_until_its_cause_or_hint_changes() {
        let refusals = Refusals::default();
        for (text, hint, sent) in [
            ("a", 20, 20),
            ("a", 30, 20),
            ("a", 40, 40),
            ("b", 41, 41),
            ("b", 20, 20),
        ] {
            let detail = |retry_after_ms| ErrorDetail {
                retry_after_ms,
                ..ErrorDetail::new(Code::Overloaded, text)
            };
            let response = refusals.response(detail(hint));
            let status = tonic::Status::from_header_map(response.headers()).unwrap();
            assert_eq!(errors::from_status(&status), Some(detail(sent)));
        }
    }
}
