//! The authorization code flow with PKCE (RFC 7636), and token renewal.

use std::sync::Arc;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine as _};
use ring::digest::{SHA256, digest};
use ring::rand::SystemRandom;
use serde::Deserialize;
use url::{Url, form_urlencoded};

use crate::provider::{Cached, endpoint};
use crate::{Provider, ProviderError, TokenError, token_use, transport};

/// A random value that a browser keeps in a cookie.
///
/// During sign-in it is the PKCE verifier, and the state and nonce are derived from it, so a node
/// stores nothing for a sign-in that is never completed.
pub struct Secret(pub String);

impl Secret {
    /// Draws 256 bits. `None` if the operating system supplies none.
    pub fn generate() -> Option<Self> {
        let bytes = ring::rand::generate::<[u8; 32]>(&SystemRandom::new()).ok()?;
        Some(Self(BASE64.encode(bytes.expose())))
    }

    /// A hash of the secret that differs for each label.
    pub fn derive(&self, label: &str) -> String {
        BASE64.encode(digest(&SHA256, [label, &self.0].concat().as_bytes()))
    }
}

/// The response of a token endpoint. The access token has not been validated.
#[derive(Deserialize)]
pub struct Grant {
    pub access_token: String,
    pub refresh_token: Option<String>,
    id_token: Option<String>,
    /// From the verified ID token of a sign-in. A renewal has none.
    #[serde(skip)]
    pub acr: String,
    /// Its `auth_time`, in seconds since 1970.
    #[serde(skip)]
    pub auth_time: i64,
    /// The seconds between that time and the token's issue, both by the provider's clock.
    #[serde(skip)]
    pub auth_age: i64,
}

impl Provider {
    /// The URL to which a browser is sent to sign in. The provider may ignore `acr_values`.
    ///
    /// # Errors
    /// The provider's endpoints are not known.
    pub async fn authorization_url(
        &self,
        redirect_uri: &str,
        secret: &Secret,
        acr_values: &[&str],
    ) -> Result<String, ProviderError> {
        let mut url = endpoint(
            &self
                .discovered()
                .await?
                .published
                .discovery
                .authorization_endpoint,
        )?;
        url.query_pairs_mut()
            .extend_pairs(self.resource())
            .extend_pairs((!acr_values.is_empty()).then(|| ("acr_values", acr_values.join(" "))))
            .extend_pairs([
                ("client_id", self.client_id()),
                ("response_type", "code"),
                ("redirect_uri", redirect_uri),
                ("scope", &self.settings.scope),
                ("state", &self.state_of(secret)),
                ("nonce", &secret.derive("nonce")),
                ("code_challenge", &secret.derive("")),
                ("code_challenge_method", "S256"),
                // Otherwise the next person at a shared desk could undo a sign-out with one click.
                ("prompt", "login"),
                // A browser can drop both parameters, so `auth_time` is checked in the end.
                ("max_age", "0"),
            ]);
        Ok(url.into())
    }

    /// Checks the query with which the browser came back, and exchanges its code for tokens.
    ///
    /// # Errors
    /// This browser did not start the sign-in, or the provider refused it.
    pub async fn redeem(
        &self,
        redirect_uri: &str,
        secret: &Secret,
        query: &str,
    ) -> Result<Grant, ProviderError> {
        let parameter = |name: &str| {
            form_urlencoded::parse(query.as_bytes())
                .find_map(|(key, value)| (key == name).then(|| value.into_owned()))
        };
        if parameter("state") != Some(self.state_of(secret))
            || parameter("iss").is_some_and(|issuer| issuer != self.settings.issuer)
        {
            return Err(ProviderError::Invalid("it belongs to another sign-in"));
        }
        if let Some(error) = parameter("error") {
            transport::log_refusal(None, &error, parameter("error_description").as_deref());
        }
        let code = parameter("code").ok_or(ProviderError::Invalid(
            "the sign-in was refused or cancelled",
        ))?;
        let form = [
            ("grant_type", "authorization_code"),
            ("code", &code),
            ("redirect_uri", redirect_uri),
            ("code_verifier", &secret.0),
        ];
        let grant = self.request_tokens(&form).await?;
        let identity = self
            .verify(
                grant.id_token.as_deref().unwrap_or_default(),
                self.client_id(),
            )
            .await?;
        if identity.values["nonce"] != secret.derive("nonce") {
            return Err(ProviderError::Invalid(
                "the ID token belongs to another sign-in",
            ));
        }
        let access = self
            .verify(&grant.access_token, &self.settings.audience)
            .await?;
        token_use::check_identity(&self.settings, &identity.values, &access.values, self.now())
            .map_err(ProviderError::Invalid)?;
        let seconds = |claim: &str| identity.values[claim].as_f64().map(|time| time as i64);
        let auth_time = seconds("auth_time").unwrap_or_default();
        let issued = seconds("iat").unwrap_or_else(|| self.now());
        Ok(Grant {
            acr: identity.values["acr"]
                .as_str()
                .unwrap_or_default()
                .to_owned(),
            auth_time,
            auth_age: issued.saturating_sub(auth_time),
            ..grant
        })
    }

    /// Exchanges a refresh token for new tokens.
    ///
    /// # Errors
    /// The provider is unreachable or refuses.
    pub async fn renew(&self, refresh_token: &str) -> Result<Grant, ProviderError> {
        self.request_tokens(&[
            ("grant_type", "refresh_token"),
            ("refresh_token", refresh_token),
        ])
        .await
    }

    async fn request_tokens(&self, form: &[(&str, &str)]) -> Result<Grant, ProviderError> {
        let url = endpoint(&self.discovered().await?.published.discovery.token_endpoint)?;
        // Some providers refuse a client that names itself twice (RFC 6749, section 4.1.3).
        let client = self
            .client_secret
            .is_none()
            .then_some(("client_id", self.client_id()));
        let body = form_urlencoded::Serializer::new(String::new())
            .extend_pairs(self.resource().into_iter().chain(client))
            .extend_pairs(form)
            .finish();
        let mut request = self
            .http
            .post(url)
            .header("content-type", "application/x-www-form-urlencoded")
            .body(body);
        if let Some(secret) = &self.client_secret {
            // RFC 6749, section 2.3.1.
            let encode =
                |text: &str| String::from_iter(form_urlencoded::byte_serialize(text.as_bytes()));
            request = request.basic_auth(encode(self.client_id()), Some(encode(secret)));
        }
        transport::json(request).await
    }

    async fn discovered(&self) -> Result<Arc<Cached>, TokenError> {
        match self.cached() {
            Some(cached) => Ok(cached),
            None => self.fresh().await.ok_or(TokenError::Unavailable),
        }
    }

    fn resource(&self) -> Option<(&str, &str)> {
        let audience = self.settings.audience.as_str();
        (self.settings.request_resource && Url::parse(audience).is_ok())
            .then_some(("resource", audience))
    }

    fn client_id(&self) -> &str {
        self.settings.client_id.as_deref().unwrap_or_default()
    }

    /// A sign-in's `state`. It differs by realm, so one provider's code is never sent to the other.
    pub fn state_of(&self, secret: &Secret) -> String {
        secret.derive(self.settings.realm.name())
    }
}
