//! Turns an access token into an authenticated caller.

use std::fmt;
use std::path::Path;
use std::sync::Arc;

use banyan_domain::{Actor, NodeId, Role};
use banyan_service::pipeline::clock::SharedClock;
use banyan_service::pipeline::trust::speaks_for;
use banyan_service::{Authenticated, Service};
use banyan_wire::errors::Code;
use banyan_wire::v1::ErrorDetail;
use serde_json::Value;

use crate::provider::{FETCH_PAUSE, Signer};
use crate::{Provider, ProviderError, Realm, Settings, TokenError, token_use};

pub(crate) const TOKEN_BYTES_MAX: usize = 8 << 10;

/// The identity providers that a node trusts. Clones share their keys.
#[derive(Clone, Default)]
pub struct Providers(Arc<[Arc<Provider>]>);

impl fmt::Debug for Providers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list()
            .entries(self.0.iter().map(|it| it.settings()))
            .finish()
    }
}

impl Providers {
    /// Loads the keys cached in `directory`. The caller must run [`Provider::job`].
    ///
    /// # Errors
    /// A CA file or a client secret cannot be read.
    pub fn open(
        settings: &[Settings],
        directory: &Path,
        clock: &SharedClock,
    ) -> Result<Self, ProviderError> {
        let open = |settings| Provider::open(settings, directory, Arc::clone(clock)).map(Arc::new);
        settings
            .iter()
            .map(open)
            .collect::<Result<_, _>>()
            .map(Self)
    }

    pub fn all(&self) -> &[Arc<Provider>] {
        &self.0
    }

    /// Validates an access token with the provider that its issuer and audience name.
    ///
    /// # Errors
    /// The token is not valid, or its key cannot be fetched.
    pub async fn account(&self, token: &str) -> Result<Account, TokenError> {
        if token.len() > TOKEN_BYTES_MAX {
            return Err(TokenError::Malformed);
        }
        // These claims only select the provider, which then verifies them.
        let claims: Value = jsonwebtoken::dangerous::insecure_decode_claims(token)
            .map_err(|_| TokenError::Malformed)?;
        let audiences = token_use::audiences(&claims);
        let provider = self.0.iter().find(|provider| {
            let Settings {
                issuer, audience, ..
            } = provider.settings();
            claims["iss"] == *issuer && audiences.iter().any(|it| it == audience)
        });
        provider.ok_or(TokenError::OtherParty)?.account(token).await
    }
}

impl Provider {
    /// Validates an access token of this provider.
    ///
    /// # Errors
    /// As [`Providers::account`].
    pub async fn account(&self, token: &str) -> Result<Account, TokenError> {
        let claims = self.verify(token, &self.settings.audience).await?;
        let header = jsonwebtoken::decode_header(token).map_err(|_| TokenError::Malformed)?;
        token_use::check_access(
            &self.settings,
            &header.typ.unwrap_or_default(),
            &claims.values,
        )?;
        let subject = claims.values[&self.settings.claim]
            .as_str()
            .filter(|it| !it.is_empty());
        Ok(Account {
            realm: self.settings.realm,
            subject: subject.ok_or(TokenError::NoSubject)?.to_owned(),
            expires: claims.expires,
            token: token.to_owned(),
            signer: self.signer(&claims),
        })
    }

    /// Checks an account's token against the provider's current keys.
    pub async fn revalidate(&self, account: &Account) -> Result<(), TokenError> {
        let audience = &self.settings.audience;
        self.verify(&account.token, audience).await.map(drop)
    }
}

/// The holder of a valid access token.
#[derive(Clone)]
pub struct Account {
    realm: Realm,
    /// An officer's subject or a citizen's PIN.
    subject: String,
    expires: i64,
    token: String,
    signer: Signer,
}

impl Account {
    /// When the token expires, in seconds since 1970.
    pub fn expires(&self) -> i64 {
        self.expires
    }

    /// Looks up the holder's current role. Call this for every request.
    ///
    /// # Errors
    /// The token has expired, its key is withdrawn, or its holder is unknown or must not use the
    /// node `admitted_by`.
    pub fn caller(
        &self,
        service: &Service,
        admitted_by: NodeId,
    ) -> Result<Arc<Authenticated>, ErrorDetail> {
        if service.clock.now_ms() / 1000 >= self.expires {
            return Err(TokenError::NotValidNow.into());
        }
        if !self.signer.is_published() {
            return Err(TokenError::UnknownKey.into());
        }
        let (principal, role) = match self.realm {
            Realm::Officers => service.officer_by_subject(&self.subject)?,
            Realm::Citizens => service.citizen_by_pin(&self.subject)?,
        };
        let actor = Actor {
            principal,
            role,
            admitted_by,
            authentication: None,
        };
        // A node could replay a token, so officers must not get used to sending theirs to a node
        // that is trusted less than they are. Planners see no personal data.
        if !matches!(role, Role::Citizen | Role::Planner)
            && !speaks_for(service, service.units()?.list(), admitted_by, &actor)
        {
            let text = "a provincial node does not accept this officer's token; use a voter";
            return Err(ErrorDetail::new(Code::ForwarderNotTrusted, text));
        }
        Ok(Arc::new(Authenticated {
            actor,
            not_after: self.expires,
            certificate: [Authenticated::TOKEN_PREFIX, &self.token].concat().into(),
        }))
    }
}

/// The token in a forwarded credential, or `None` for a certificate.
pub fn forwarded_token(credential: &[u8]) -> Option<&str> {
    str::from_utf8(credential.strip_prefix(Authenticated::TOKEN_PREFIX.as_bytes())?).ok()
}

impl From<TokenError> for ErrorDetail {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Unavailable => {
                Self::new(Code::IdentityProviderUnavailable, error.to_string())
                    .with_retry_after(FETCH_PAUSE)
            }
            _ => Self::new(Code::AccessTokenInvalid, error.to_string()),
        }
    }
}
