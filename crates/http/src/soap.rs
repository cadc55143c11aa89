//! The QCVN 109 endpoint: SOAP over `QueryPerson`. See `docs/integrate/qcvn.md`.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::http::{Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_qcvn::soap::{self, Fault};
use banyan_qcvn::xml::BYTES_MAX;
use banyan_service::pipeline::admission::Arrival;
use banyan_service::pipeline::operation::Operation as _;
use banyan_service::{Authenticated, CallContext, Service};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::consistency::Level;
use banyan_wire::v1::{self, ErrorDetail};

use crate::{Api, BODY_TIMEOUT, PREFIX, header_text};

pub(crate) const PATH: &str = "/qcvn109";

pub(crate) async fn respond(api: &Api, caller: Arc<Authenticated>, request: Request) -> Response {
    if request.method() == Method::GET {
        let host = header_text(request.headers(), "host");
        return xml(soap::wsdl(&format!("https://{host}{PREFIX}{PATH}")));
    }
    call(api, caller, request).await.unwrap_or_else(|fault| {
        let seconds = fault.detail.retry_after_ms.div_ceil(1_000);
        let retry = (seconds > 0).then_some([(header::RETRY_AFTER, seconds)]);
        let status = match fault.detail.known_code() {
            Some(Code::MessageTooLarge) => StatusCode::PAYLOAD_TOO_LARGE,
            // SOAP 1.1 requires this status for a fault in a message that was processed.
            _ => StatusCode::INTERNAL_SERVER_ERROR,
        };
        (status, retry, xml(fault.to_xml())).into_response()
    })
}

fn xml(body: impl Into<Body>) -> Response {
    (
        [(header::CONTENT_TYPE, "text/xml; charset=utf-8")],
        body.into(),
    )
        .into_response()
}

async fn call(api: &Api, caller: Arc<Authenticated>, request: Request) -> Result<Response, Fault> {
    let row = v1::QueryPersonRequest::default().row();
    let admitted = api.gate.admit(row, caller, None, Arrival::Unread)?;
    // The gate counts the error code; the SOAP fault code has to pass beside it.
    let mut unreadable = None;
    let slot = &mut unreadable;
    let serve = |context: CallContext| async move {
        let request = read(&api.service, &context, request)
            .await
            .map_err(|fault| (*slot.insert(fault).detail).clone())?;
        let found = Box::pin(find(&api.service, context, &request.query)).await?;
        Ok(request.respond(found.as_ref()).into_bytes())
    };
    let (result, permits) = Box::pin(admitted.respond(serve, Vec::<u8>::capacity)).await;
    let bytes = result.map_err(|detail| unreadable.unwrap_or_else(|| detail.into()))?;
    Ok(xml(carrying(bytes, permits)))
}

async fn read(
    service: &Service,
    context: &CallContext,
    request: Request,
) -> Result<soap::Request, Fault> {
    let (head, body) = request.into_parts();
    let body = service
        .bodies()
        .read(&context.actor().principal, body, BYTES_MAX, BODY_TIMEOUT)
        .await?;
    let invalid = |text| ErrorDetail::new(Code::InvalidFields, text);
    // A form on another site cannot send this media type.
    let media_type = header_text(&head.headers, "content-type").split(';').next();
    if head.method != Method::POST
        || !media_type.is_some_and(|it| it.trim().eq_ignore_ascii_case("text/xml"))
    {
        return Err(invalid("SOAP 1.1 requests use POST and Content-Type: text/xml").into());
    }
    let level = match head.uri.query() {
        None | Some("wsdl") => Level::Linearizable(v1::Linearizable {}),
        Some(query) => {
            let bound = query
                .strip_prefix("max_staleness_ms=")
                .and_then(|it| it.parse().ok())
                .filter(|it| *it > 0);
            let max_staleness_ms = bound.ok_or_else(|| {
                invalid("the only URL parameter is max_staleness_ms, a positive number")
            })?;
            Level::Local(v1::Local { max_staleness_ms })
        }
    };
    let mut request = soap::Request::parse(&body)?;
    request.query.consistency = Some(v1::Consistency {
        level: Some(level),
        forward: false,
    });
    Ok(request)
}

/// Returns `None` if nobody matches. The service reports a forbidden query with the same code, but
/// that must not reach the agency as "this person does not exist".
async fn find(
    service: &Service,
    context: CallContext,
    query: &v1::QueryPersonRequest,
) -> Result<Option<v1::QueryPersonResponse>, ErrorDetail> {
    match Box::pin(query.clone().execute(service, context.clone())).await {
        Err(detail) if detail.known_code() == Some(Code::NotReleased) => {}
        result => return result.map(Some),
    }
    let caller = Box::pin(v1::WhoAmIRequest {}.execute(service, context)).await?;
    let entry = caller
        .purposes
        .into_iter()
        .find(|it| it.id == query.purpose && !it.suspended);
    let is_allowed = entry.and_then(|it| it.purpose).is_some_and(|it| {
        let covers = |field: &str| it.released.iter().chain(&it.verified).any(|it| it == field);
        (it.identity_required || covers("name") && covers("birth_date"))
            && (query.claimed.iter().all(|it| it.cmnd.is_empty()) || covers("cmnd"))
            && (query.claimed_life_status == 0 || covers("life_status"))
    });
    let text = "MaDVC is not a purpose of your organisation, or does not cover the given fields";
    is_allowed
        .then_some(None)
        .ok_or_else(|| ErrorDetail::new(Code::NotReleased, text))
}
