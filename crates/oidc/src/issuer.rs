//! "Sign in with Banyan": discovery, keys and the token endpoint. The portal serves the
//! authorization endpoint. See `docs/integrate/sign-in-with-banyan.md`.

pub mod assertion;
mod discovery;
mod form;
mod refusal;
mod token;

use std::pin::Pin;
use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_domain::Principal;
use banyan_service::pipeline::admission::Gate;
use banyan_service::{Authenticated, Service};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::ErrorDetail;
use url::Url;

use refusal::Refusal;

pub const DISCOVERY: &str = "/.well-known/openid-configuration";
pub const KEYS: &str = "/oidc/keys";
pub const TOKEN: &str = "/oidc/token";
/// The paths that [`Endpoints`] serves.
pub const PATHS: [&str; 3] = [DISCOVERY, KEYS, TOKEN];

/// The issuer identifier for an HTTPS origin, in its canonical spelling.
pub fn parse(text: &str) -> Option<String> {
    let url = Url::parse(text)
        .ok()
        .filter(|url| url.scheme() == "https")?;
    let origin = url.origin().ascii_serialization();
    (url.as_str().strip_suffix('/') == Some(&origin)).then_some(origin)
}

/// The endpoints of one node.
pub struct Endpoints {
    service: Service,
    gate: Arc<Gate>,
    /// Callers who have not authenticated share the limits of one principal.
    anonymous: Principal,
}

impl Endpoints {
    /// Shares the service and its admission limits with the other adapters.
    pub fn new(service: Service, gate: Arc<Gate>) -> Self {
        Self {
            service,
            gate,
            anonymous: Principal::new("anonymous caller").expect("it is short and ASCII"),
        }
    }

    /// Serves a request for one of [`PATHS`]. `certified` is the holder of the connection's
    /// certificate.
    // Boxed and not inlined, so that this crate compiles the body and its callers do not.
    #[inline(never)]
    pub fn respond(
        &self,
        certified: Option<Arc<Authenticated>>,
        request: Request,
    ) -> Pin<Box<dyn Future<Output = Response> + Send + '_>> {
        Box::pin(async move {
            let result = match (self.service.issuer(), request.uri().path()) {
                (Some(issuer), DISCOVERY) => {
                    let document = async { Ok(discovery::document(issuer).to_string()) };
                    self.publish("oidc_discovery", document).await
                }
                (Some(_), KEYS) => {
                    let keys = Box::pin(self.service.id_token_keys());
                    self.publish("oidc_keys", keys).await
                }
                (Some(_), TOKEN) => self.token(certified, request).await,
                _ => Ok(StatusCode::NOT_FOUND.into_response()),
            };
            let mut response = result.unwrap_or_else(Refusal::respond);
            for (name, value) in [
                (header::CACHE_CONTROL, "no-store"),
                (header::PRAGMA, "no-cache"),
                (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
            ] {
                response
                    .headers_mut()
                    .insert(name, HeaderValue::from_static(value));
            }
            response
        })
    }

    /// Serves a public document. `name` is its method in the metrics.
    async fn publish(
        &self,
        name: &'static str,
        document: impl Future<Output = Result<String, ErrorDetail>>,
    ) -> Result<Response, Refusal> {
        let Gate {
            clock,
            metrics,
            places,
            ..
        } = &*self.gate;
        let begun = clock.monotonic();
        let place = places.take(&self.anonymous, begun).map_err(|retry_after| {
            let text = "node or caller concurrency limit reached";
            ErrorDetail::new(Code::Overloaded, text).with_retry_after(retry_after)
        });
        let refuse = |detail| self.gate.refuse(name, detail);
        let place = place.map_err(refuse)?;
        let body = carrying(document.await.map_err(refuse)?, place);
        metrics.request_answered(
            name,
            "OK",
            clock.monotonic().saturating_duration_since(begun),
        );
        Ok(json(body))
    }
}

fn json(body: impl Into<Body>) -> Response {
    ([(header::CONTENT_TYPE, "application/json")], body.into()).into_response()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_issuer_is_an_https_origin() {
        for (text, expected) in [
            ("https://ID.example:443/", Some("https://id.example")),
            ("https://[::1]:7601", Some("https://[::1]:7601")),
            ("http://127.0.0.1", None),
            ("id.example", None),
            ("https://id.example/banyan/", None),
            ("https://id.example?a", None),
            ("https://id.example#a", None),
            ("https://user@id.example", None),
        ] {
            assert_eq!(parse(text).as_deref(), expected, "{text}");
        }
    }
}
