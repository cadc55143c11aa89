//! The settings of one identity provider.

use std::path::PathBuf;
use std::time::Duration;

use url::{Host, Url};

/// The users that a provider vouches for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Realm {
    Officers,
    Citizens,
}

impl Realm {
    /// The name in configuration keys, URLs and logs.
    pub fn name(self) -> &'static str {
        match self {
            Self::Officers => "officers",
            Self::Citizens => "citizens",
        }
    }
}

/// One `[oidc.*]` section of a node's configuration; see `docs/operate/sign-in.md`.
#[derive(Debug, Clone)]
pub struct Settings {
    pub realm: Realm,
    pub issuer: String,
    pub audience: String,
    /// The claim that holds an officer's subject or a citizen's PIN.
    pub claim: String,
    /// Without it, the console does not offer this provider.
    pub client_id: Option<String>,
    pub client_secret_file: Option<PathBuf>,
    pub scope: String,
    /// Replaces the system's CAs.
    pub ca_file: Option<PathBuf>,
    pub key_refresh: Duration,
    /// Access tokens must have the `typ` header of RFC 9068.
    pub require_typ: bool,
    /// The provider gives access tokens and ID tokens one audience, the client id.
    pub shared_audience: bool,
    /// An audience that is a URI is requested as the `resource` (RFC 8707).
    pub request_resource: bool,
    /// The clients whose access tokens are accepted; empty for all.
    pub clients: Vec<String>,
}

/// Parses the URL of an issuer or one of its endpoints.
///
/// # Errors
/// The rule that the URL breaks.
pub fn parse_endpoint(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text).map_err(|_| "must be a URL")?;
    let loopback = match url.host() {
        Some(Host::Ipv4(address)) => address.is_loopback(),
        Some(Host::Ipv6(address)) => address.is_loopback(),
        host => host == Some(Host::Domain("localhost")),
    };
    if !matches!((url.scheme(), loopback), ("https", _) | ("http", true)) {
        return Err("must use https, or http on loopback");
    }
    if url.authority().contains('@') || url.fragment().is_some() {
        return Err("must not contain credentials or a fragment");
    }
    Ok(url)
}
