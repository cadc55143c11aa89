//! The token endpoint: authenticates the client and redeems its code.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse as _, Response};
use banyan_service::pipeline::admission::Arrival;
use banyan_service::pipeline::operation::Operation as _;
use banyan_service::{Authenticated, CallContext};
use banyan_wire::errors::Code;
use banyan_wire::unsent::carrying;
use banyan_wire::v1::{ErrorDetail, RedeemCodeRequest};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use ring::rand::{SecureRandom as _, SystemRandom};
use serde_json::json;

use super::form::{Form, invalid};
use super::refusal::{Kind, Refusal};
use super::{Endpoints, assertion, json};

/// The method in the metrics of a request that is refused before it becomes a call.
const NAME: &str = "oidc_token";
const MEDIA_TYPE: &str = "application/x-www-form-urlencoded";
const BODY_BYTES_MAX: usize = 16 << 10;
const BODY_TIMEOUT: Duration = Duration::from_secs(10);

impl Endpoints {
    pub(super) async fn token(
        &self,
        certified: Option<Arc<Authenticated>>,
        request: Request,
    ) -> Result<Response, Refusal> {
        if request.method() != Method::POST {
            let refusal = Refusal::from(self.gate.refuse(NAME, invalid("use POST"))).respond();
            let allow = [(header::ALLOW, "POST")];
            return Ok((StatusCode::METHOD_NOT_ALLOWED, allow, refusal).into_response());
        }
        let challenge = challenge(&request);
        let (caller, redeem) = match self.read(certified, request).await {
            Ok(call) => call,
            Err(Refusal { kind, detail }) => {
                let detail = self.gate.refuse(NAME, detail);
                let challenge = challenge.filter(|_| kind == Kind::InvalidClient);
                let challenge = challenge.map(|value| [(header::WWW_AUTHENTICATE, value)]);
                return Ok((challenge, Refusal { kind, detail }.respond()).into_response());
            }
        };
        // OAuth demands an access token. Nothing accepts this one.
        let access_token = BASE64_URL_SAFE_NO_PAD.encode(random::<32>()?);
        let admitted = self
            .gate
            .admit(redeem.row(), caller, None, Arrival::Direct)?;
        let serve = |context: CallContext| async move {
            let redeemed = Box::pin(redeem.execute(&self.service, context)).await?;
            let tokens = json!({
                "access_token": access_token,
                "token_type": "Bearer",
                "scope": format!("openid {}", redeemed.purpose),
                "id_token": redeemed.id_token,
            });
            Ok(tokens.to_string())
        };
        let (result, permits) = Box::pin(admitted.respond(serve, String::capacity)).await;
        Ok(json(carrying(result?, permits)))
    }

    /// The client and its call.
    async fn read(
        &self,
        certified: Option<Arc<Authenticated>>,
        request: Request,
    ) -> Result<(Arc<Authenticated>, RedeemCodeRequest), Refusal> {
        let (head, body) = request.into_parts();
        check_head(&head)?;
        let sender = certified
            .as_ref()
            .map_or(&self.anonymous, |caller| &caller.actor.principal);
        let body = self
            .service
            .bodies()
            .read(sender, body, BODY_BYTES_MAX, BODY_TIMEOUT);
        let form = Form::parse(&body.await?)?;
        if form.required("grant_type")? != "authorization_code" {
            return Err(Refusal {
                kind: Kind::UnsupportedGrantType,
                detail: invalid("grant_type must be authorization_code"),
            });
        }
        // The key is never the client's, so a request that is sent again is a second use.
        let key = uuid::Builder::from_random_bytes(random()?).into_uuid();
        let mut redeem = RedeemCodeRequest {
            idempotency_key: key.as_bytes().to_vec().into(),
            code: form.required("code")?.to_owned(),
            redirect_uri: form.required("redirect_uri")?.to_owned(),
            code_verifier: form.required("code_verifier")?.to_owned(),
            ..RedeemCodeRequest::default()
        };
        let caller = self.authenticate(certified, &head, &form, &mut redeem)?;
        Ok((caller, redeem))
    }

    /// The pipeline then refuses a suspended account, and any role but an agency's.
    fn authenticate(
        &self,
        certified: Option<Arc<Authenticated>>,
        head: &Parts,
        form: &Form,
        redeem: &mut RedeemCodeRequest,
    ) -> Result<Arc<Authenticated>, ErrorDetail> {
        let unknown = |text| ErrorDetail::new(Code::IdentityMissing, text);
        let has_secret =
            head.headers.contains_key(header::AUTHORIZATION) || form.get("client_secret").is_some();
        let has_assertion = form
            .get("client_assertion")
            .or(form.get("client_assertion_type"))
            .is_some();
        let (caller, client_id) = match (certified, has_assertion, has_secret) {
            (Some(caller), false, false) => (caller, Some(form.required("client_id")?)),
            (None, true, false) => {
                if form.required("client_assertion_type")? != assertion::TYPE {
                    return Err(unknown("the client assertion's type is not jwt-bearer"));
                }
                let (signed, node) = (form.required("client_assertion")?, self.service.facts.id);
                let caller = assertion::authenticate(&self.service, signed, node, redeem)?;
                (caller, form.get("client_id"))
            }
            (None, false, _) => {
                return Err(unknown(
                    "the client must use its certificate or private_key_jwt",
                ));
            }
            _ => return Err(invalid("the client must authenticate in only one way")),
        };
        if client_id.is_some_and(|id| id != caller.actor.principal.as_str()) {
            return Err(unknown("client_id is not the authenticated client"));
        }
        Ok(caller)
    }
}

fn check_head(head: &Parts) -> Result<(), ErrorDetail> {
    if head.uri.query().is_some() {
        return Err(invalid("parameters belong in the body, not in the URL"));
    }
    let content_type = head.headers.get(header::CONTENT_TYPE);
    let media_type = content_type.and_then(|value| value.to_str().ok()?.split(';').next());
    if !media_type.is_some_and(|given| given.trim().eq_ignore_ascii_case(MEDIA_TYPE)) {
        return Err(invalid(format!("Content-Type must be {MEDIA_TYPE}")));
    }
    Ok(())
}

/// RFC 6749 demands a challenge in the scheme of a refused `Authorization` header.
fn challenge(request: &Request) -> Option<HeaderValue> {
    let given = request
        .headers()
        .get(header::AUTHORIZATION)?
        .to_str()
        .ok()?;
    let scheme = ["Basic", "Bearer"].into_iter().find(|scheme| {
        given
            .split(' ')
            .next()
            .is_some_and(|first| first.eq_ignore_ascii_case(scheme))
    })?;
    format!("{scheme} realm=\"banyan\"").try_into().ok()
}

fn random<const BYTES: usize>() -> Result<[u8; BYTES], ErrorDetail> {
    let mut bytes = [0; BYTES];
    match SystemRandom::new().fill(&mut bytes) {
        Ok(()) => Ok(bytes),
        Err(_) => Err(ErrorDetail::new(
            Code::NodeFault,
            "the system gives no random bytes",
        )),
    }
}
