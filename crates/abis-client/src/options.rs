//! Where the ABIS is, and the credentials to use with it.

use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::Duration;

use banyan_io::{https, pem};
use reqwest::Url;
use reqwest::header::{AUTHORIZATION, HeaderMap, HeaderValue};
use rustls::ClientConfig;
use rustls::client::WebPkiServerVerifier;

use crate::SetupError;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Shorter than servers' idle timeouts, so that a request does not race with a close.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// The settings of a [`Client`](crate::Client). It reads the files again every minute.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The URL to which `/v1/...` is appended.
    pub url: String,
    /// The CA of the server's certificate. The default is the system's trust store.
    pub ca_file: Option<PathBuf>,
    /// Revocation lists for the server's certificate. The file need not exist yet.
    pub crl_file: Option<PathBuf>,
    /// A client certificate and its key.
    pub identity: Option<(PathBuf, PathBuf)>,
    /// A file that holds a bearer token.
    pub token_file: Option<PathBuf>,
    /// The limit for one request, including its response.
    pub timeout: Duration,
}

impl Options {
    /// Calls `banyan-abis` with the certificate directory of a voter.
    pub fn for_node(url: &str, tls_dir: &Path) -> Self {
        Self {
            url: url.into(),
            ca_file: Some(tls_dir.join("server-ca.pem")),
            crl_file: Some(tls_dir.join("crl.pem")),
            identity: Some((tls_dir.join("peer.pem"), tls_dir.join("peer.key"))),
            token_file: None,
            timeout: Duration::from_secs(30),
        }
    }

    /// Reads the files and returns an HTTP client that uses no proxy and follows no redirect.
    pub fn http_client(&self) -> Result<reqwest::Client, SetupError> {
        let mut headers = HeaderMap::new();
        if let Some(path) = &self.token_file {
            headers.insert(AUTHORIZATION, bearer(path)?);
        }
        https::client(self.tls()?)
            .default_headers(headers)
            .connect_timeout(CONNECT_TIMEOUT)
            .pool_idle_timeout(IDLE_TIMEOUT)
            .timeout(self.timeout)
            .build()
            .map_err(SetupError::tls)
    }

    fn tls(&self) -> Result<ClientConfig, SetupError> {
        let roots = match &self.ca_file {
            Some(path) => pem::roots(path)?,
            None => https::system_roots(),
        };
        let provider = banyan_io::tls::provider();
        let verifier = WebPkiServerVerifier::builder_with_provider(roots.into(), provider)
            .with_crls(self.crl_file.as_deref().map_or(Ok(Vec::new()), pem::crls)?)
            .allow_unknown_revocation_status()
            .build()
            .map_err(SetupError::tls)?;
        let builder = https::tls().with_webpki_verifier(verifier);
        let Some((certificate, key)) = &self.identity else {
            return Ok(builder.with_no_client_auth());
        };
        builder
            .with_client_auth_cert(pem::read(certificate)?, pem::read(key)?.remove(0))
            .map_err(SetupError::file(key))
    }
}

/// Parses the URL of an ABIS. The error is the rule that it breaks.
pub fn parse_url(text: &str) -> Result<Url, &'static str> {
    let url = Url::parse(text).map_err(|_| "must be a URL such as https://192.0.2.9:7800")?;
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
    let loopback = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
    if !matches!((url.scheme(), loopback), ("https", _) | ("http", true)) {
        return Err("must use https, or http on loopback");
    }
    if text.contains(['@', '?', '#']) {
        return Err("must not contain credentials, a query or a fragment");
    }
    Ok(url)
}

fn bearer(path: &Path) -> Result<HeaderValue, SetupError> {
    let text = std::fs::read_to_string(path).map_err(SetupError::file(path))?;
    let token = text.trim_start_matches('\u{feff}').trim();
    if token.is_empty() || !token.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(SetupError::file(path)(
            "it must hold one token and nothing else",
        ));
    }
    let mut value =
        HeaderValue::try_from(format!("Bearer {token}")).map_err(SetupError::file(path))?;
    value.set_sensitive(true);
    Ok(value)
}
