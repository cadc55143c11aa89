//! A provider's signing keys, and the validation of a token against them.

use std::sync::Arc;

use banyan_io::expansion;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine as _};
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::jwk::Jwk;
use jsonwebtoken::{AlgorithmFamily, DecodingKey, Validation};
use serde::Deserialize as _;
use serde_json::Value;

const KEYS_MAX: usize = 32;
/// How far the provider's clock may be ahead, in seconds.
pub(crate) const CLOCK_SKEW: i64 = 60;
/// A single token cannot be revoked, so its remaining lifetime is limited. In seconds.
const LIFETIME_MAX: i64 = 24 * 3_600;

/// Why a token was not accepted. Never holds any part of the token.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    #[error("the token is not a signed JWT access token of at most 8 KiB")]
    Malformed,
    #[error("the token is from an issuer or for a party that is not configured")]
    OtherParty,
    #[error("the token's signing key is not published by the identity provider")]
    UnknownKey,
    #[error("the token's signature is wrong or its algorithm is not supported")]
    Signature,
    #[error("the token has expired or is not valid yet")]
    NotValidNow,
    #[error("the token must expire within 24 hours")]
    Lifetime,
    #[error("the token lacks the claim that identifies the user")]
    NoSubject,
    #[error("the token is bound to a client's key, which is not supported")]
    Bound,
    #[error("the token is not an access token; ID tokens are not accepted")]
    NotAccessToken,
    #[error("the token was issued to a client that is not configured")]
    OtherClient,
    #[error("the token's signing key is not cached and the identity provider is unavailable")]
    Unavailable,
}

/// The claims of a valid token.
pub(crate) struct Claims {
    pub(crate) values: Value,
    pub(crate) expires: i64,
    /// The key that signed the token.
    pub(crate) key: Arc<Jwk>,
}

/// Public keys, as published and decoded.
pub(crate) struct KeySet(Vec<(Arc<Jwk>, DecodingKey)>);

impl KeySet {
    /// Skips keys that are malformed, symmetric or not for signatures.
    pub(crate) fn new(published: &[Value]) -> Self {
        crate::crypto::install();
        let signing = published
            .iter()
            .filter(|key| key["use"].is_null() || key["use"] == "sig");
        let keys = signing.filter_map(|key| {
            let jwk = Jwk::deserialize(key).ok()?;
            let key = DecodingKey::from_jwk(&jwk).ok()?;
            (key.family() != AlgorithmFamily::Hmac).then_some((Arc::new(jwk), key))
        });
        Self(keys.take(KEYS_MAX).collect())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn contains(&self, key: &Jwk) -> bool {
        self.0.iter().any(|(it, _)| it.algorithm == key.algorithm)
    }

    /// `now` is in seconds since 1970.
    pub(crate) fn verify(
        &self,
        token: &str,
        issuer: &str,
        audience: &str,
        now: i64,
    ) -> Result<Claims, TokenError> {
        for part in token.split('.').take(2) {
            let json = BASE64_URL_SAFE_NO_PAD.decode(part).unwrap_or_default();
            expansion::check_json(&json, expansion::JSON_BYTES_MAX)
                .map_err(|_| TokenError::Malformed)?;
        }
        let header = jsonwebtoken::decode_header(token).map_err(|_| TokenError::Malformed)?;
        let mut validation = Validation::new(header.alg);
        validation.set_required_spec_claims(&["iss", "aud"]);
        validation.set_issuer(&[issuer]);
        validation.set_audience(&[audience]);
        // The library would read the system's clock instead of the node's.
        validation.validate_exp = false;
        let mut failure = TokenError::UnknownKey;
        for (jwk, key) in self
            .0
            .iter()
            .filter(|(it, _)| header.kid.is_none() || it.common.key_id == header.kid)
        {
            match jsonwebtoken::decode(token, key, &validation).map_err(|error| error.into_kind()) {
                Ok(token) => return check_claims(token.claims, Arc::clone(jwk), now),
                Err(ErrorKind::InvalidSignature) => failure = TokenError::Signature,
                Err(
                    ErrorKind::InvalidIssuer
                    | ErrorKind::InvalidAudience
                    | ErrorKind::MissingRequiredClaim(_),
                ) => return Err(TokenError::OtherParty),
                Err(_) => return Err(TokenError::Malformed),
            }
        }
        Err(failure)
    }
}

fn check_claims(values: Value, key: Arc<Jwk>, now: i64) -> Result<Claims, TokenError> {
    let time = |name: &str, default| match values.get(name) {
        Some(value) => value
            .as_f64()
            .map(|it| it as i64)
            .ok_or(TokenError::Malformed),
        None => Ok(default),
    };
    let expires = time("exp", i64::MAX)?;
    if expires <= now || time("nbf", now)? > now + CLOCK_SKEW {
        return Err(TokenError::NotValidNow);
    }
    if expires > now + LIFETIME_MAX + CLOCK_SKEW {
        return Err(TokenError::Lifetime);
    }
    if values.get("cnf").is_some() {
        return Err(TokenError::Bound);
    }
    Ok(Claims {
        values,
        expires,
        key,
    })
}

#[cfg(test)]
mod tests {
    use base64::prelude::BASE64_URL_SAFE_NO_PAD as BASE64;
    use ring::hmac;
    use ring::signature::{Ed25519KeyPair, KeyPair as _};
    use serde_json::json;

    use super::*;

    const NOW: i64 = 1_800_000_000;

    fn key() -> Ed25519KeyPair {
        Ed25519KeyPair::from_seed_unchecked(&[7; 32]).unwrap()
    }

    fn token(algorithm: &str, id: &str, (claim, value): (&str, Value)) -> String {
        let mut claims = json!({"iss": "provider", "aud": "banyan", "exp": NOW + 1});
        claims[claim] = value;
        claims
            .as_object_mut()
            .unwrap()
            .retain(|_, value| !value.is_null());
        let message = [json!({"alg": algorithm, "kid": id}), claims]
            .map(|part| BASE64.encode(part.to_string()))
            .join(".");
        let secret = hmac::Key::new(hmac::HMAC_SHA256, key().public_key().as_ref());
        let signature = match algorithm {
            "none" => String::new(),
            "HS256" => BASE64.encode(hmac::sign(&secret, message.as_bytes())),
            _ => BASE64.encode(key().sign(message.as_bytes())),
        };
        format!("{message}.{signature}")
    }

    fn refusal(token: &str) -> Option<TokenError> {
        let public = BASE64.encode(key().public_key());
        let keys = KeySet::new(&[
            json!("malformed"),
            json!({"kid": "good", "kty": "OKP", "crv": "Ed25519", "x": public}),
            json!({"kid": "encrypts", "kty": "OKP", "crv": "Ed25519", "x": public, "use": "enc"}),
            json!({"kid": "shared", "kty": "oct", "k": public}),
        ]);
        keys.verify(token, "provider", "banyan", NOW).err()
    }

    #[test]
    fn a_key_is_withdrawn_even_if_another_takes_its_id() {
        let published = |byte: u8| {
            let x = BASE64.encode([byte; 32]);
            KeySet::new(&[json!({"kty": "OKP", "crv": "Ed25519", "kid": "a", "x": x})])
        };
        let signer = Arc::clone(&published(1).0[0].0);
        assert!(published(1).contains(&signer));
        assert!(!published(2).contains(&signer) && !KeySet::new(&[]).contains(&signer));
    }

    #[test]
    fn each_claim_is_checked() {
        for (claim, value, expected) in [
            ("aud", json!(["tax", "banyan"]), None),
            ("aud", json!("tax"), Some(TokenError::OtherParty)),
            ("aud", Value::Null, Some(TokenError::OtherParty)),
            ("iss", json!("other"), Some(TokenError::OtherParty)),
            ("exp", json!(NOW), Some(TokenError::NotValidNow)),
            ("exp", json!("never"), Some(TokenError::Malformed)),
            (
                "exp",
                json!(NOW + 2 * LIFETIME_MAX),
                Some(TokenError::Lifetime),
            ),
            ("exp", Value::Null, Some(TokenError::Lifetime)),
            ("nbf", json!(NOW + CLOCK_SKEW), None),
            (
                "nbf",
                json!(NOW + CLOCK_SKEW + 1),
                Some(TokenError::NotValidNow),
            ),
            ("cnf", json!({"jkt": "x"}), Some(TokenError::Bound)),
        ] {
            let token = token("EdDSA", "good", (claim, value.clone()));
            assert_eq!(refusal(&token), expected, "{claim} = {value}");
        }
    }

    #[test]
    fn only_a_public_signing_key_with_its_own_algorithm_verifies() {
        for (algorithm, id, expected) in [
            ("none", "good", TokenError::Malformed),
            ("HS256", "good", TokenError::Signature),
            ("ES256", "good", TokenError::Signature),
            ("HS256", "shared", TokenError::UnknownKey),
            ("EdDSA", "encrypts", TokenError::UnknownKey),
        ] {
            let token = token(algorithm, id, ("sub", json!("an")));
            assert_eq!(refusal(&token), Some(expected), "{algorithm} {id}");
        }
    }

    #[test]
    fn a_token_cut_or_changed_at_any_position_is_refused() {
        let good = token("EdDSA", "good", ("sub", json!("an")));
        assert_eq!(refusal(&good), None);
        for at in 0..good.len() {
            assert!(refusal(&good[..at]).is_some(), "cut at {at}");
            for other in ["A", ".", "ệ"] {
                let changed = [&good[..at], other, &good[at + 1..]].concat();
                assert!(
                    changed == good || refusal(&changed).is_some(),
                    "{other} at {at}"
                );
            }
        }
    }
}
