//! HTTP requests to an identity provider, limited in time and size.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_io::{expansion, https, pem};
use reqwest::{Client, RequestBuilder, StatusCode};
use serde::de::DeserializeOwned;

use crate::TokenError;

const TIMEOUT: Duration = Duration::from_secs(5);
const RESPONSE_BYTES_MAX: usize = 256 << 10;

/// Why a provider could not be set up or used. Never holds a secret.
#[derive(Debug, thiserror::Error)]
pub enum ProviderError {
    #[error("cannot read {0}: {1}")]
    File(PathBuf, String),
    #[error(transparent)]
    Authority(#[from] pem::FileError),
    #[error("cannot reach the identity provider: {0}")]
    Unreachable(String),
    #[error("the identity provider responded with {0}")]
    Status(StatusCode),
    #[error("invalid response from the identity provider: {0}")]
    Invalid(&'static str),
    #[error(transparent)]
    Token(TokenError),
}

impl From<TokenError> for ProviderError {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::NotAccessToken => Self::Invalid("its access token is not marked as one"),
            TokenError::OtherClient => Self::Invalid("its access token is for another client"),
            _ => Self::Token(error),
        }
    }
}

fn unreachable(error: impl Error) -> ProviderError {
    let causes = std::iter::successors(error.source(), |cause| (*cause).source());
    ProviderError::Unreachable(
        causes
            .last()
            .map_or_else(|| error.to_string(), ToString::to_string),
    )
}

/// A client that follows no redirect and uses no proxy. It trusts `ca_file`, or the system's CAs.
///
/// # Errors
/// The file holds no certificate.
#[expect(
    clippy::disallowed_methods,
    reason = "runs at the start, or on a `Resource`"
)]
pub fn http_client(ca_file: Option<&Path>, https: bool) -> Result<Client, ProviderError> {
    let mut roots = rustls::RootCertStore::empty();
    if let Some(path) = ca_file {
        roots = pem::roots(path)?;
    } else if https {
        roots = https::system_roots();
    }
    let tls = https::tls().with_root_certificates(roots);
    https::client(tls.with_no_client_auth())
        .https_only(https)
        .timeout(TIMEOUT)
        .build()
        .map_err(unreachable)
}

pub(crate) async fn json<T: DeserializeOwned>(request: RequestBuilder) -> Result<T, ProviderError> {
    let mut response = request.send().await.map_err(unreachable)?;
    let status = response.status();
    if !status.is_success() {
        let body = response.chunk().await.ok().flatten().unwrap_or_default();
        let body: serde_json::Value = parse(&body).unwrap_or_default();
        if let Some(error) = body["error"].as_str() {
            log_refusal(
                Some(status.as_u16()),
                error,
                body["error_description"].as_str(),
            );
        }
        return Err(ProviderError::Status(status));
    }
    let mut body = Vec::new();
    while let Some(chunk) = response.chunk().await.map_err(unreachable)? {
        body.extend_from_slice(&chunk);
        if body.len() > RESPONSE_BYTES_MAX {
            return Err(ProviderError::Invalid("it exceeds 256 KiB"));
        }
    }
    parse(&body)
}

/// Logs an error response of RFC 6749. A description can name the user, so only its words from a
/// fixed vocabulary are kept.
pub(crate) fn log_refusal(status: Option<u16>, error: &str, description: Option<&str>) {
    tracing::warn!(
        status,
        error = banyan_wire::text::member_name(error),
        error_description = description.map(masked),
        "the identity provider refused a request"
    );
}

/// The words of the protocol and of its usual errors. None is a Vietnamese name.
const VOCABULARY: &str = "access account active allowed already and audience authenticated \
    authentication authorization cancelled challenge client code configured consent credentials \
    denied disabled does enabled error expired failed for found grant id in inactive incorrect \
    invalid is issuer locked login match method mismatch missing no not of or parameter password \
    pkce policy redirect refresh refused registered request required resource response revoked \
    scope scopes secret server session state temporarily token type unauthorized unavailable \
    unknown unsupported uri used user valid verification verifier was";

fn masked(description: &str) -> String {
    let is_known = |word: &str| {
        VOCABULARY
            .split(' ')
            .any(|it| it.eq_ignore_ascii_case(word))
    };
    let words = description.split_whitespace().take(40).map(|it| {
        let word = it.trim_matches(['.', ',', ':', ';', '\'', '"']);
        if word.split('_').all(is_known) {
            word
        } else {
            "*"
        }
    });
    Vec::from_iter(words).join(" ")
}

fn parse<T: DeserializeOwned>(body: &[u8]) -> Result<T, ProviderError> {
    expansion::check_json(body, expansion::JSON_BYTES_MAX)
        .map_err(|_| ProviderError::Invalid("it has too many values"))?;
    // The parser's message could quote a token.
    serde_json::from_slice(body)
        .map_err(|_| ProviderError::Invalid("it is not JSON with the required fields"))
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_description_keeps_its_cause_and_names_nobody() {
        let text = "Invalid redirect_uri for user lan@example.vn (Lò Thị Lan, 040190012345).";
        assert_eq!(
            super::masked(text),
            "Invalid redirect_uri for user * * * * *"
        );
    }
}
