//! Authenticates a request by its bearer token or, without one, by its connection's certificate.

use std::sync::Arc;

use banyan_oidc::{Account, Providers};
use banyan_service::{Authenticated, Service};
use banyan_wire::v1::ErrorDetail;
use http::HeaderMap;

use super::acceptor::Peer;
use super::authority::IdentityFault;
use super::gate::identity_detail;

/// What is needed to accept tokens.
pub(crate) struct Tokens {
    pub(crate) providers: Providers,
    pub(crate) service: Service,
}

/// The verified credential of a request, or of a stream of calls.
#[derive(Clone)]
pub(super) enum Credential {
    Certificate(Arc<Authenticated>),
    Token(Account, Arc<Tokens>),
}

impl Credential {
    /// An invalid token is an error even with a certificate, which may have more rights. A node
    /// without identity providers ignores tokens.
    pub(super) async fn of(
        tokens: Option<&Arc<Tokens>>,
        peer: Option<&Peer>,
        headers: &HeaderMap,
    ) -> Result<Self, ErrorDetail> {
        if let Some(tokens) = tokens.filter(|it| !it.providers.all().is_empty())
            && let Some(token) = bearer_token(headers)
        {
            let account = Box::pin(tokens.providers.account(token)).await?;
            return Ok(Self::Token(account, Arc::clone(tokens)));
        }
        let peer = peer.map_or(Err(IdentityFault::Missing), |peer| peer.0.clone());
        peer.map(Self::Certificate).map_err(identity_detail)
    }

    /// The caller of one call. A token holder's role may change between calls.
    pub(super) fn caller(&self) -> Result<Arc<Authenticated>, ErrorDetail> {
        match self {
            Self::Certificate(caller) => Ok(Arc::clone(caller)),
            Self::Token(account, tokens) => {
                account.caller(&tokens.service, tokens.service.facts.id)
            }
        }
    }
}

fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let value = headers.get(http::header::AUTHORIZATION)?.as_bytes();
    let (scheme, token) = value.split_at_checked("Bearer".len())?;
    scheme
        .eq_ignore_ascii_case(b"Bearer")
        .then(|| str::from_utf8(token).unwrap_or_default().trim())
}
