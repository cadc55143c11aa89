//! OpenID Connect: access token validation and the authorization code flow at identity providers,
//! and in [`issuer`], Banyan's own endpoints for agencies.
//!
//! A token proves only who the caller is. The role comes from the replicated directory.

mod callers;
mod crypto;
mod flow;
pub mod issuer;
mod keys;
mod provider;
mod settings;
mod token_use;
mod transport;

pub use callers::{Account, Providers, forwarded_token};
pub use flow::{Grant, Secret};
pub use keys::TokenError;
pub use provider::Provider;
pub use settings::{Realm, Settings, parse_endpoint};
pub use transport::{ProviderError, http_client};
