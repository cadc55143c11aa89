//! Client authentication with `private_key_jwt` (RFC 7523). An assertion is good only for
//! redeeming a code.

use std::sync::Arc;

use banyan_domain::{Actor, NodeId, Principal, Role};
use banyan_service::{Authenticated, Service};
use banyan_wire::errors::Code;
use banyan_wire::v1::{ErrorDetail, RedeemCodeRequest};
use serde_json::Value;

use super::TOKEN;
use crate::callers::TOKEN_BYTES_MAX;
use crate::keys::{CLOCK_SKEW, KeySet};
use crate::{TokenError, forwarded_token, token_use};

pub(super) const TYPE: &str = "urn:ietf:params:oauth:client-assertion-type:jwt-bearer";
/// Follows the prefix of a forwarded token. No JWT has a space.
const MARKER: &str = "client_assertion ";
/// In seconds. Authlib signs for this long by default.
const LIFETIME_MAX: i64 = 3_600;
const ID_BYTES_MAX: usize = 256;

/// The assertion in a forwarded credential, if it is one.
pub fn forwarded(credential: &[u8]) -> Option<&str> {
    forwarded_token(credential)?.strip_prefix(MARKER)
}

/// Verifies an assertion, and returns its client as the caller of `request`. The request gets the
/// assertion's id and expiry, with which the leader refuses a replay.
///
/// # Errors
/// The assertion is not valid, or its client cannot be read.
pub fn authenticate(
    service: &Service,
    assertion: &str,
    admitted_by: NodeId,
    request: &mut RedeemCodeRequest,
) -> Result<Arc<Authenticated>, ErrorDetail> {
    let issuer = service.issuer().ok_or_else(|| {
        let text = "this node has no consent.issuer";
        ErrorDetail::new(Code::ConsentRefused, text).because("consent.no_issuer", &[])
    })?;
    let unverified = Unverified::parse(assertion, issuer)?;
    // An unknown client has no keys, so the refusal does not tell which clients exist.
    let client = service.client(unverified.client.as_str())?;
    let keys = client.map(|client| client.keys).unwrap_or_default();
    let expires = unverified.verify(&keys, service.clock.now_ms() / 1000)?;
    request.assertion_id = unverified.id;
    request.assertion_expires_ms = expires * 1000;
    Ok(Arc::new(Authenticated {
        actor: Actor {
            principal: unverified.client,
            role: Role::Agency,
            admitted_by,
            authentication: None,
        },
        not_after: expires,
        certificate: [Authenticated::TOKEN_PREFIX, MARKER, assertion]
            .concat()
            .into(),
    }))
}

/// The access log counts failures by this text, so it is fixed.
fn refused(text: &'static str) -> ErrorDetail {
    ErrorDetail::new(Code::AccessTokenInvalid, text)
}

struct Unverified<'a> {
    assertion: &'a str,
    client: Principal,
    audience: String,
    id: String,
}

impl<'a> Unverified<'a> {
    fn parse(assertion: &'a str, issuer: &str) -> Result<Self, ErrorDetail> {
        let claims: Value = Some(assertion)
            .filter(|text| text.len() <= TOKEN_BYTES_MAX)
            .and_then(|text| jsonwebtoken::dangerous::insecure_decode_claims(text).ok())
            .ok_or_else(|| refused("the client assertion is not a JWT of at most 8 KiB"))?;
        let client = claims["iss"]
            .as_str()
            .filter(|client| claims["sub"] == *client)
            .and_then(|client| Principal::new(client).ok())
            .ok_or_else(|| refused("the client assertion's iss and sub must be the client id"))?;
        // With a second audience, that party could use the assertion here.
        let audience = match token_use::audiences(&claims) {
            [Value::String(only)] if matches!(only.strip_prefix(issuer), Some("" | TOKEN)) => only,
            _ => {
                return Err(refused(
                    "the client assertion's aud must be the issuer alone",
                ));
            }
        };
        let id = claims["jti"]
            .as_str()
            .filter(|id| (1..=ID_BYTES_MAX).contains(&id.len()))
            .ok_or_else(|| refused("the client assertion needs a jti of at most 256 bytes"))?;
        Ok(Self {
            assertion,
            client,
            audience: audience.clone(),
            id: id.to_owned(),
        })
    }

    /// Returns the expiry. Times are in seconds since 1970.
    fn verify(&self, keys: &[String], now: i64) -> Result<i64, ErrorDetail> {
        let keys = Vec::from_iter(keys.iter().filter_map(|key| serde_json::from_str(key).ok()));
        let keys = KeySet::new(&keys);
        match keys.verify(self.assertion, self.client.as_str(), &self.audience, now) {
            Ok(claims) if claims.expires <= now + LIFETIME_MAX + CLOCK_SKEW => Ok(claims.expires),
            Ok(_) | Err(TokenError::Lifetime) => {
                Err(refused("the client assertion must expire within an hour"))
            }
            Err(TokenError::NotValidNow) => Err(refused(
                "the client assertion has expired or is not valid yet",
            )),
            Err(_) => Err(refused(
                "no key of an active client verifies the client assertion",
            )),
        }
    }
}
