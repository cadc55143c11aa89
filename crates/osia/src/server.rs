//! What all operations share: admission, scopes and limits.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::{self, HeaderValue, header};
use axum::response::{IntoResponse as _, Response};
use banyan_service::pipeline::admission::{Arrival, Gate};
use banyan_service::{Authenticated, CallContext, MESSAGE_BYTES_MAX, Service};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::ErrorDetail;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use bytes::Bytes;
use serde_json::Value;

use crate::error::{Error, Result};
use crate::reply::Reply;
use crate::request::{JSON_BYTES_MAX, Request};
use crate::routes::{self, Parameters, Route};

const BODY_TIMEOUT: Duration = Duration::from_secs(20);

/// The OSIA services of one node.
pub struct Osia {
    service: Service,
    gate: Arc<Gate>,
}

impl Osia {
    /// Shares the service and its admission limits with the other adapters.
    #[must_use]
    pub const fn new(service: Service, gate: Arc<Gate>) -> Self {
        Self { service, gate }
    }

    /// Serves a request. `caller` is the result of authenticating it.
    // Boxed and not inlined, so that this crate compiles the body and its callers do not.
    #[inline(never)]
    pub fn respond(
        &self,
        caller: Result<Arc<Authenticated>, ErrorDetail>,
        request: http::Request<Body>,
    ) -> Pin<Box<dyn Future<Output = Response> + Send + '_>> {
        Box::pin(async move {
            let path = request.uri().path();
            let found = routes::at(path).find(|(route, _)| request.method() == route.method);
            let name = found
                .as_ref()
                .map_or("unknown", |(route, _)| route.row.name);
            let refuse = |detail| Error::from(self.gate.refuse(name, detail));
            let mut response = match (caller, found) {
                (Err(detail), _) => refuse(detail).into_response(),
                (Ok(caller), Some((route, path))) => self
                    .call(caller, route, path, request)
                    .await
                    .into_response(),
                (Ok(_), None) => {
                    let error = refuse(ErrorDetail::new(Code::MethodUnknown, "no such operation"));
                    let allowed: Vec<_> = routes::at(path).map(|(route, _)| route.method).collect();
                    if allowed.is_empty() {
                        error.into_response()
                    } else {
                        (
                            [(header::ALLOW, allowed.join(", "))],
                            error.with_status(405),
                        )
                            .into_response()
                    }
                }
            };
            let headers = response.headers_mut();
            headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
            headers.insert(
                header::X_CONTENT_TYPE_OPTIONS,
                HeaderValue::from_static("nosniff"),
            );
            response
        })
    }

    async fn call(
        &self,
        caller: Arc<Authenticated>,
        route: &'static Route,
        path: Parameters,
        request: http::Request<Body>,
    ) -> Reply {
        let admitted = self
            .gate
            .admit(&route.row, Arc::clone(&caller), None, Arrival::Unread)?;
        let (head, body) = request.into_parts();
        let query = head.uri.query().unwrap_or_default();
        let query = form_urlencoded::parse(query.as_bytes())
            .into_owned()
            .collect();
        // Admission counts errors by their detail, which does not hold the status.
        let mut status = None;
        let failed = &mut status;
        let handler = |context: CallContext| async move {
            let (service, gate) = (self.service.clone(), Arc::clone(&self.gate));
            let request = Request {
                memory: service.bodies().open(&caller.actor.principal).into(),
                service,
                gate,
                caller,
                context,
                route,
                path,
                query,
                headers: head.headers,
                body: Bytes::new(),
                current_uin: Default::default(),
                digest: Default::default(),
            };
            let response = serve(request, body).await.map_err(|error| {
                *failed = Some(error.status);
                error.detail
            })?;
            let (head, body) = response.into_parts();
            let bytes = to_bytes(body, usize::MAX).await;
            bytes
                .map(|bytes| http::Response::from_parts(head, bytes))
                .map_err(|_| ErrorDetail::new(Code::NodeFault, "cannot write the response"))
        };
        let serving = admitted.respond(handler, |it: &http::Response<Bytes>| it.body().len());
        let (result, permits) = serving.await;
        let response = result.map_err(|detail| match status {
            Some(status) => Error { status, detail },
            None => detail.into(),
        })?;
        Ok(response.map(|bytes| Body::from(carrying(bytes, permits))))
    }
}

async fn serve(mut request: Request, body: Body) -> Reply {
    let bytes_max = match request.route.row.name {
        // Room for a phone photo and 13 prints in base64.
        "createCredentialRequest" | "updateCredentialRequest" => 4 * MESSAGE_BYTES_MAX,
        "verify" | "identify" => MESSAGE_BYTES_MAX,
        _ => JSON_BYTES_MAX,
    };
    let bodies = request.service.bodies();
    request.body = bodies
        .read(&request.actor().principal, body, bytes_max, BODY_TIMEOUT)
        .await?;
    // Some writes have no body, so a page on another site could send them with a client certificate.
    if request.headers.contains_key(header::ORIGIN)
        || request.headers.contains_key("sec-fetch-site")
    {
        return Err(Error::forbidden(
            "the OSIA services do not accept requests from browsers",
        ));
    }
    if let Some(token) = banyan_oidc::forwarded_token(&request.caller.certificate) {
        let scope = request.route.scope;
        if !has_scope(token, scope, &request.path) {
            return Err(request.refuse(format!("the token lacks the scope {scope}")));
        }
    }
    if !matches!(request.route.service, "notification" | "dataaccess") {
        request.required("transactionId")?;
    }
    request.check_headers()?;
    let reserve = || request.reserve("body", &request.body);
    request.over_body(reserve).await?;
    let mut response = (request.route.handler)(&request).await?;
    if let Some(Ok(uin)) = request.current_uin.get().map(HeaderValue::try_from) {
        response.headers_mut().insert("banyan-replaced-by", uin);
    }
    Ok(response)
}

/// Whether a token, which authentication has verified, grants a scope.
fn has_scope(token: &str, scope: &str, path: &[(String, String)]) -> bool {
    let scope = path.iter().fold(scope.to_owned(), |scope, (name, value)| {
        scope.replace(&format!("{{{name}}}"), value)
    });
    let payload = token
        .split('.')
        .nth(1)
        .and_then(|it| BASE64_URL_SAFE_NO_PAD.decode(it).ok());
    let claims: Value = serde_json::from_slice(&payload.unwrap_or_default()).unwrap_or_default();
    [&claims["scope"], &claims["scp"]]
        .into_iter()
        .any(|granted| match granted {
            Value::String(list) => list.split(' ').any(|it| it == scope),
            Value::Array(list) => list.iter().any(|it| *it == scope),
            _ => false,
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scope_must_be_granted_in_full() {
        for (claims, expected) in [
            (r#"{"scope": "openid id.tax.read"}"#, true),
            (r#"{"scp": ["id.tax.read"]}"#, true),
            (r#"{"scope": "id.read id.tax.reader id.{set}.read"}"#, false),
            ("{}", false),
        ] {
            let token = format!("a.{}.c", BASE64_URL_SAFE_NO_PAD.encode(claims));
            assert_eq!(
                has_scope(&token, "id.{set}.read", &[("set".into(), "tax".into())]),
                expected,
                "{claims}"
            );
        }
    }
}
