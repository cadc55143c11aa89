//! The bank's OpenID Connect client: the code flow with PKCE, authenticated by its certificate.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use reqwest::{RequestBuilder, Url, header};
use ring::digest::{SHA256, digest};
use ring::signature::{ECDSA_P256_SHA256_FIXED, UnparsedPublicKey};
use serde::Deserialize;
use serde_json::Value;
use time::OffsetDateTime;

use super::{BANK, PURPOSE};

const TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Deserialize)]
struct Discovery {
    issuer: String,
    authorization_endpoint: String,
    token_endpoint: String,
    jwks_uri: String,
}

pub(super) struct Client {
    http: reqwest::Client,
    provider: Discovery,
    /// The provider's authorization endpoint, behind the citizen's proxy.
    authorize: Url,
    redirect_uri: String,
}

/// The PKCE verifier of one sign-in. The browser keeps it in a cookie, and the state and the nonce
/// are derived from it, so the bank stores nothing until the sign-in succeeds.
pub(super) struct Verifier<'a>(pub(super) &'a str);

impl Verifier<'_> {
    fn derive(&self, label: &str) -> String {
        BASE64.encode(digest(&SHA256, [label, self.0].concat().as_bytes()))
    }
}

impl Client {
    pub(super) async fn discover(
        account: &banyan_client::Context,
        node: &str,
        portal: &str,
        redirect_uri: String,
    ) -> Result<Self> {
        let http = banyan_io::https::client(account.tls_config(true)?)
            // Nodes close idle connections after 30 seconds.
            .pool_idle_timeout(Duration::from_secs(20))
            .timeout(TIMEOUT)
            .build()?;
        let published = json(http.get(format!("{node}/.well-known/openid-configuration"))).await;
        let published = published.context("discovery failed; the nodes need `consent.issuer`")?;
        let provider = Discovery::deserialize(published)?;
        let endpoint = Url::parse(&provider.authorization_endpoint)?;
        Ok(Self {
            http,
            authorize: Url::parse(portal)?.join(endpoint.path())?,
            provider,
            redirect_uri,
        })
    }

    pub(super) fn authorization_url(&self, verifier: &Verifier<'_>) -> Url {
        let mut url = self.authorize.clone();
        url.query_pairs_mut().extend_pairs([
            ("response_type", "code"),
            ("client_id", BANK),
            ("redirect_uri", &self.redirect_uri),
            ("scope", &format!("openid {PURPOSE}")),
            ("state", &verifier.derive("state")),
            ("nonce", &verifier.derive("nonce")),
            ("code_challenge", &verifier.derive("")),
            ("code_challenge_method", "S256"),
        ]);
        url
    }

    /// Checks the query with which the browser came back, and returns the ID token's claims.
    pub(super) async fn finish(&self, verifier: &Verifier<'_>, query: &str) -> Result<Value> {
        let parameters = BTreeMap::from_iter(form_urlencoded::parse(query.as_bytes()));
        let parameter = |name: &str| parameters.get(name).map(|value| &**value);
        ensure!(
            parameter("state") == Some(&verifier.derive("state")),
            "the response belongs to another sign-in"
        );
        ensure!(
            parameter("iss") == Some(&self.provider.issuer),
            "the response is from another issuer"
        );
        if let Some(error) = parameter("error") {
            bail!("Banyan answered {error}");
        }
        let form = form_urlencoded::Serializer::new(String::new())
            .extend_pairs([
                ("grant_type", "authorization_code"),
                ("client_id", BANK),
                ("code", parameter("code").context("there is no code")?),
                ("redirect_uri", &self.redirect_uri),
                ("code_verifier", verifier.0),
            ])
            .finish();
        let request = self.http.post(&self.provider.token_endpoint).body(form);
        let request = request.header(header::CONTENT_TYPE, "application/x-www-form-urlencoded");
        let tokens = json(request).await.context("the code was not accepted")?;
        // The signing key changes often, so a real bank would cache these only until a miss.
        let keys = json(self.http.get(&self.provider.jwks_uri)).await?;
        let claims = signed_claims(text(&tokens["id_token"]), &keys)?;
        let now = OffsetDateTime::now_utc().unix_timestamp();
        check_claims(&claims, &self.provider.issuer, verifier, now)?;
        Ok(claims)
    }
}

async fn json(request: RequestBuilder) -> Result<Value> {
    let response = request.send().await?.error_for_status()?;
    Ok(serde_json::from_slice(&response.bytes().await?)?)
}

pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The payload of a token that one of the published keys has signed with ES256.
fn signed_claims(token: &str, keys: &Value) -> Result<Value> {
    let [header, payload, signature] = Vec::from_iter(token.split('.'))[..] else {
        bail!("the ID token is malformed");
    };
    let message = format!("{header}.{payload}");
    let header: Value = serde_json::from_slice(&BASE64.decode(header)?)?;
    ensure!(
        header["alg"] == "ES256",
        "the ID token has another algorithm"
    );
    let mut keys = keys["keys"].as_array().into_iter().flatten();
    let key = keys.find(|key| key["kid"] == header["kid"]);
    let key = key.context("the ID token's key is not published")?;
    // An uncompressed point: a tag, then both coordinates.
    let point = [
        vec![4],
        BASE64.decode(text(&key["x"]))?,
        BASE64.decode(text(&key["y"]))?,
    ];
    let key = UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point.concat());
    let verified = key.verify(message.as_bytes(), &BASE64.decode(signature)?);
    ensure!(verified.is_ok(), "the ID token's signature is wrong");
    Ok(serde_json::from_slice(&BASE64.decode(payload)?)?)
}

fn check_claims(claims: &Value, issuer: &str, verifier: &Verifier<'_>, now: i64) -> Result<()> {
    let nonce = verifier.derive("nonce");
    for (name, expected) in [("iss", issuer), ("aud", BANK), ("nonce", &nonce)] {
        ensure!(claims[name] == expected, "the ID token has another {name}");
    }
    ensure!(
        claims["exp"].as_i64() > Some(now),
        "the ID token has expired"
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use ring::rand::SystemRandom;
    use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING as SIGNING, EcdsaKeyPair, KeyPair as _};
    use serde_json::json;

    use super::*;

    #[test]
    fn a_token_cut_or_changed_at_any_position_is_refused() {
        let random = SystemRandom::new();
        let private = EcdsaKeyPair::generate_pkcs8(&SIGNING, &random).unwrap();
        let key = EcdsaKeyPair::from_pkcs8(&SIGNING, private.as_ref(), &random).unwrap();
        let (x, y) = key.public_key().as_ref()[1..].split_at(32);
        let keys = json!({"keys": [{"kid": "a", "x": BASE64.encode(x), "y": BASE64.encode(y)}]});
        let parts = [json!({"alg": "ES256", "kid": "a"}), json!({"sub": "an"})];
        let message = parts.map(|part| BASE64.encode(part.to_string())).join(".");
        let signature = BASE64.encode(key.sign(&random, message.as_bytes()).unwrap());
        let token = format!("{message}.{signature}");
        assert_eq!(signed_claims(&token, &keys).unwrap()["sub"], "an");
        for at in 0..token.len() {
            let changed = [&token[..at], "A", &token[at + 1..]].concat();
            assert!(
                changed == token || signed_claims(&changed, &keys).is_err(),
                "{at}"
            );
            assert!(signed_claims(&token[..at], &keys).is_err(), "{at}");
        }
    }

    #[test]
    fn each_claim_is_checked() {
        let verifier = Verifier("secret");
        let good =
            json!({"iss": "banyan", "aud": BANK, "nonce": verifier.derive("nonce"), "exp": 8});
        let is_valid = |claims: &Value, now| check_claims(claims, "banyan", &verifier, now).is_ok();
        assert!(is_valid(&good, 7) && !is_valid(&good, 8));
        for name in ["iss", "aud", "nonce", "exp"] {
            let mut claims = good.clone();
            claims[name] = "other".into();
            assert!(!is_valid(&claims, 7), "{name}");
        }
    }
}
