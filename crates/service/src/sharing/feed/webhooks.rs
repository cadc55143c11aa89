//! What a voter needs to send webhooks: a transport, and the key from which secrets derive.

use std::sync::Arc;

use banyan_wire::internal_v1::StoredSubscription;
use banyan_wire::v1::ErrorDetail;
use base64::prelude::{BASE64_STANDARD, Engine as _};
use futures::future::{BoxFuture, TryFutureExt as _};
use ring::hmac;

use super::update::refused;
use crate::Service;

/// A JSON request to a subscriber.
pub struct Post {
    pub url: String,
    pub headers: Vec<(&'static str, String)>,
    pub body: String,
}

/// Sends requests to the destinations that the operator allows. Errors hold no personal data.
pub trait Transport: Send + Sync {
    /// Checks a destination without contacting it.
    fn check(&self, url: &str) -> Result<(), &'static str>;

    /// Checks the destination and sends one request, within a time limit.
    fn post(&self, post: Post) -> BoxFuture<'_, Result<(), String>>;

    /// [`Self::post`], with what the subscriber's response says.
    fn deliver(&self, post: Post) -> BoxFuture<'_, Result<(), Failure>> {
        Box::pin(self.post(post).map_err(Failure::from))
    }
}

/// A request that was not acknowledged.
#[derive(Debug, Default)]
pub struct Failure {
    pub cause: String,
    /// The HTTP status, if there was a response.
    pub status: Option<u16>,
    pub retry_after: Option<std::time::Duration>,
}

impl From<String> for Failure {
    fn from(cause: String) -> Self {
        Self {
            cause,
            ..Self::default()
        }
    }
}

/// The `[webhooks]` settings of a voter.
pub struct Webhooks {
    pub transport: Box<dyn Transport>,
    /// The same on all voters. It is never replicated.
    pub key: [u8; 32],
}

impl Service {
    /// Lets this node accept subscriptions and deliver them while it leads.
    #[must_use]
    pub fn with_webhooks(mut self, webhooks: Option<Arc<Webhooks>>) -> Self {
        self.webhooks = webhooks;
        self
    }

    pub(super) fn webhooks(&self) -> Result<&Webhooks, ErrorDetail> {
        self.webhooks.as_deref().ok_or_else(|| {
            refused("the leader has no [webhooks] section, so no destination is allowed")
        })
    }
}

impl std::fmt::Debug for Webhooks {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Webhooks").finish_non_exhaustive()
    }
}

impl Webhooks {
    pub(super) fn key_check(&self) -> String {
        blake3::keyed_hash(&self.key, b"check").to_hex()[..16].to_owned()
    }

    pub(super) fn secret(&self, of: &StoredSubscription) -> Result<Secret, ErrorDetail> {
        if of.key_check != self.key_check() {
            return Err(refused(
                "the secret is from another webhooks.key_file; restore that key or rotate the secret",
            ));
        }
        Ok(self.derive(of, of.secret_version, of.secret_salt))
    }

    /// The secrets that sign: the current one and, for a while after a rotation, the previous one.
    pub(super) fn secrets(
        &self,
        of: &StoredSubscription,
        now_ms: i64,
    ) -> Result<Vec<Secret>, ErrorDetail> {
        let mut secrets = vec![self.secret(of)?];
        if now_ms < of.old_secret_until_ms {
            secrets.push(self.derive(of, of.secret_version - 1, of.old_secret_salt));
        }
        Ok(secrets)
    }

    fn derive(&self, of: &StoredSubscription, version: u32, salt: u64) -> Secret {
        let input = format!("secret {} {version} {salt}", of.name());
        Secret(
            blake3::keyed_hash(&self.key, input.as_bytes())
                .as_bytes()
                .to_vec(),
        )
    }

    /// The token that confirms a subscription: `ID.HASH`.
    pub(super) fn token(&self, of: &StoredSubscription) -> String {
        let input = format!("token {} {}", of.name(), of.salt);
        format!(
            "{}.{}",
            of.name().id,
            blake3::keyed_hash(&self.key, input.as_bytes())
        )
    }
}

/// A subscription's signing secret, in the format of Standard Webhooks.
pub(super) struct Secret(Vec<u8>);

impl Secret {
    pub(super) fn text(&self) -> String {
        format!("whsec_{}", BASE64_STANDARD.encode(&self.0))
    }

    pub(super) fn sign(&self, id: &str, seconds: i64, body: &str) -> String {
        let key = hmac::Key::new(hmac::HMAC_SHA256, &self.0);
        let tag = hmac::sign(&key, format!("{id}.{seconds}.{body}").as_bytes());
        format!("v1,{}", BASE64_STANDARD.encode(tag))
    }
}
