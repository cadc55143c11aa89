//! One identity provider: discovery, key rotation and the key cache on disk.
//!
//! Only [`Provider::job`] fetches keys. Requests just wake it, so tokens with invented key
//! ids can neither flood the provider nor cancel a fetch.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use banyan_service::cluster::jobs::{Job, Outcome, Placement};
use banyan_service::pipeline::clock::SharedClock;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::{Notify, Semaphore, watch};
use tokio::time::{sleep, timeout};

use crate::keys::{Claims, KeySet};
use crate::{ProviderError, Settings, TokenError, parse_endpoint, transport};

/// The shortest pause between two fetches.
pub(crate) const FETCH_PAUSE: Duration = Duration::from_secs(1);
const WAIT_MAX: Duration = Duration::from_secs(4);
const WAITERS_MAX: usize = 256;
/// How long keys are trusted without the provider's confirmation, in seconds.
const CACHE_AGE_MAX: i64 = 7 * 86_400;

/// The fields of the discovery document that are used.
#[derive(Serialize, Deserialize)]
pub(crate) struct Discovery {
    issuer: String,
    jwks_uri: String,
    #[serde(default)]
    pub(crate) authorization_endpoint: String,
    #[serde(default)]
    pub(crate) token_endpoint: String,
}

/// The result of one fetch, and the format of the cache file.
#[derive(Serialize, Deserialize)]
pub(crate) struct Published {
    pub(crate) discovery: Discovery,
    keys: Vec<Value>,
    fetched: i64,
}

pub(crate) struct Cached {
    pub(crate) published: Published,
    keys: KeySet,
}

impl Cached {
    fn new(published: Published) -> Arc<Self> {
        Arc::new(Self {
            keys: KeySet::new(&published.keys),
            published,
        })
    }
}

#[derive(Default)]
struct State {
    cached: Option<Arc<Cached>>,
    /// When the last finished fetch began.
    attempted: Option<Instant>,
    failed: bool,
}

/// The key that signed a token.
#[derive(Clone)]
pub(crate) struct Signer {
    key: Arc<jsonwebtoken::jwk::Jwk>,
    state: watch::Receiver<State>,
}

impl Signer {
    /// Whether the keys that were last fetched still include it.
    pub(crate) fn is_published(&self) -> bool {
        let state = self.state.borrow();
        state
            .cached
            .as_ref()
            .is_some_and(|it| it.keys.contains(&self.key))
    }
}

/// An identity provider and its last known keys.
pub struct Provider {
    pub(crate) settings: Settings,
    pub(crate) http: reqwest::Client,
    pub(crate) client_secret: Option<String>,
    clock: SharedClock,
    cache_file: PathBuf,
    state: watch::Sender<State>,
    wanted: Notify,
    waiters: Semaphore,
}

impl Provider {
    /// Reads the configured files and the cache. Does not contact the provider.
    #[expect(
        clippy::disallowed_methods,
        reason = "runs at the start, or on a `Resource`"
    )]
    pub(crate) fn open(
        settings: &Settings,
        directory: &Path,
        clock: SharedClock,
    ) -> Result<Self, ProviderError> {
        let issuer = parse_endpoint(&settings.issuer).map_err(ProviderError::Invalid)?;
        let secret = settings.client_secret_file.as_ref().map(|path| {
            fs::read_to_string(path)
                .map_err(|error| ProviderError::File(path.clone(), error.to_string()))
        });
        let cache_file = directory.join(format!("oidc-{}.json", settings.realm.name()));
        // The first fetch replaces a cache that is missing, damaged or from another issuer.
        let cached =
            serde_json::from_slice::<Published>(&fs::read(&cache_file).unwrap_or_default())
                .ok()
                .filter(|published| published.discovery.issuer == settings.issuer)
                .map(Cached::new);
        Ok(Self {
            http: transport::http_client(settings.ca_file.as_deref(), issuer.scheme() == "https")?,
            client_secret: secret.transpose()?.map(|text| text.trim().to_owned()),
            settings: settings.clone(),
            clock,
            cache_file,
            state: watch::Sender::new(State {
                cached,
                ..State::default()
            }),
            wanted: Notify::new(),
            waiters: Semaphore::new(WAITERS_MAX),
        })
    }

    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The job that fetches the keys periodically, and when a token names an unknown one.
    #[must_use]
    pub fn job(self: &Arc<Self>) -> Job {
        let name = format!("sign-in-keys-{}", self.settings.realm.name());
        let (this, waker, period) = (
            Arc::clone(self),
            Arc::clone(self),
            self.settings.key_refresh,
        );
        Job::new(
            name,
            Placement::EveryNode,
            period,
            move || Arc::clone(&this),
            |this, _| Box::pin(async { this.refresh().await.map(|()| Outcome::Done) }),
        )
        .first_after(Duration::ZERO)
        .woken_by(move || Box::pin(Arc::clone(&waker).keys_wanted()))
    }

    async fn keys_wanted(self: Arc<Self>) {
        sleep(FETCH_PAUSE).await;
        self.wanted.notified().await;
    }

    async fn refresh(self: &Arc<Self>) -> Result<(), String> {
        let attempted = Some(self.clock.monotonic());
        let fetched = self.fetch().await;
        let mut result = fetched.as_ref().map(drop).map_err(ToString::to_string);
        if let Ok(cached) = &fetched {
            let (this, cached) = (Arc::clone(self), Arc::clone(cached));
            let saving = tokio::task::spawn_blocking(move || this.save(&cached.published));
            if let Ok(Err(error)) = saving.await {
                result = Err(format!("cannot cache the token signing keys: {error}"));
            }
        }
        // An empty set still replaces the old one: the provider may have withdrawn every key.
        if fetched.as_ref().is_ok_and(|it| it.keys.is_empty()) {
            result = Err("the provider publishes no usable signing key".into());
        }
        self.state.send_modify(|state| {
            *state = State {
                attempted,
                failed: fetched.is_err(),
                cached: fetched.ok().or(state.cached.take()),
            };
        });
        result
    }

    pub(crate) async fn verify(&self, token: &str, audience: &str) -> Result<Claims, TokenError> {
        let verify = |cached: Arc<Cached>| {
            cached
                .keys
                .verify(token, &self.settings.issuer, audience, self.now())
        };
        match self.cached().map(verify) {
            None | Some(Err(TokenError::UnknownKey)) => {
                verify(self.fresh().await.ok_or(TokenError::Unavailable)?)
            }
            Some(result) => result,
        }
    }

    pub(crate) fn signer(&self, claims: &Claims) -> Signer {
        Signer {
            key: Arc::clone(&claims.key),
            state: self.state.subscribe(),
        }
    }

    pub(crate) fn cached(&self) -> Option<Arc<Cached>> {
        let cached = self.state.borrow().cached.clone();
        cached.filter(|cached| cached.published.fetched >= self.now() - CACHE_AGE_MAX)
    }

    /// Waits for the result of a fetch that begins after this call.
    pub(crate) async fn fresh(&self) -> Option<Arc<Cached>> {
        let _permit = self.waiters.try_acquire().ok()?;
        let (asked, mut state) = (Some(self.clock.monotonic()), self.state.subscribe());
        self.wanted.notify_one();
        let state = timeout(WAIT_MAX, state.wait_for(|state| state.attempted >= asked))
            .await
            .ok()?
            .ok()?;
        state.cached.clone().filter(|_| !state.failed)
    }

    async fn fetch(&self) -> Result<Arc<Cached>, ProviderError> {
        #[derive(Deserialize)]
        struct Jwks {
            keys: Vec<Value>,
        }
        let issuer = &self.settings.issuer;
        let url = format!(
            "{}/.well-known/openid-configuration",
            issuer.trim_end_matches('/')
        );
        let discovery: Discovery = transport::json(self.http.get(url)).await?;
        if discovery.issuer != *issuer {
            return Err(ProviderError::Invalid(
                "its issuer differs from the configured one",
            ));
        }
        let Jwks { keys } = transport::json(self.http.get(endpoint(&discovery.jwks_uri)?)).await?;
        Ok(Cached::new(Published {
            discovery,
            keys,
            fetched: self.now(),
        }))
    }

    fn save(&self, published: &Published) -> io::Result<()> {
        banyan_io::durable::replace(&self.cache_file, &serde_json::to_vec(published)?)
    }

    pub(crate) fn now(&self) -> i64 {
        self.clock.now_ms() / 1000
    }
}

pub(crate) fn endpoint(text: &str) -> Result<url::Url, ProviderError> {
    parse_endpoint(text).map_err(|_| ProviderError::Invalid("an endpoint is not an https URL"))
}
